package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.imports.VersionSet.Range;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the events of one stream in the target store that an import file shows as erased.
 *
 * <p>An event is identified by its id. The file lacks the ids of events that the source had trimmed
 * or lost, and all ids if a release before 0.11.0 exported only tombstones. Such an event is
 * identified by its version if a later event has the same id and version in both stores, or else,
 * in a restored store, by its partition, sequence, version and time together. In any other store,
 * these can match by coincidence. Any other event that may be meant is a <em>suspect</em>, which
 * only the user can judge.
 */
final class StreamErasurePlan {
    /** An event of the target store. */
    record Event(
            UUID id, long version, long partition, long sequence, long millis, boolean isErased) {
        static Event of(RespValue.Dictionary reply) throws IOException {
            return new Event(
                    UUID.fromString(reply.text("event_id")),
                    reply.number("stream_version"),
                    reply.number("partition_id"),
                    reply.number("partition_sequence"),
                    reply.number("timestamp"),
                    reply.text("event_name").equals(Tombstone.ERASED_NAME));
        }
    }

    /** The versions of the readable events that a tombstone may or may not mean. */
    record Suspects(ErasureLine erasure, List<Range> versions) {}

    private final StreamRef stream;
    private final RestoreProbe restore;
    private final List<ErasureLine> erasures = new ArrayList<>();

    /** The source versions of the events whose ids the file has. */
    private final VersionSet identified = new VersionSet();

    /** The target versions of these events: those that the source has erased, and the others. */
    private final VersionSet erased = new VersionSet();

    private final VersionSet kept = new VersionSet();

    /** The versions in {@link #erased} that still have their contents. */
    private final VersionSet readable = new VersionSet();

    /** For the first event of each run in these sets, the target version by source version. */
    private final NavigableMap<Long, Long> runStarts = new TreeMap<>();

    private boolean isRenumbered;

    StreamErasurePlan(StreamRef stream, RestoreProbe restore) {
        this.restore = restore;
        this.stream = stream;
    }

    void add(ErasureLine erasure) {
        if (erasures.stream().noneMatch(other -> other.stored().equals(erasure.stored()))) {
            erasures.add(erasure);
        }
    }

    /**
     * Takes an event whose id the file has.
     *
     * @param stored the event with that id in the target store, if there is one
     */
    void identify(long sourceVersion, boolean isErased, @Nullable Event stored) {
        if (sourceVersion >= 0) {
            identified.add(sourceVersion);
        }
        if (stored == null) {
            return;
        }
        if (sourceVersion >= 0) {
            isRenumbered |= sourceVersion != stored.version();
            if (!(isErased ? erased : kept).contains(stored.version() - 1)
                    || !identified.contains(sourceVersion - 1)) {
                runStarts.put(sourceVersion, stored.version());
            }
        }
        if (isErased) {
            erase(stored);
        } else {
            kept.add(stored.version());
        }
    }

    private void erase(Event event) {
        erased.add(event.version());
        if (!event.isErased()) {
            readable.add(event.version());
        }
    }

    /** Searches the stream for the erased events without known ids. Call after the last line. */
    List<Suspects> resolve(boolean includesLost, ReconnectingClient link) throws IOException {
        List<Suspects> suspects = new ArrayList<>();
        List<ErasureLine> unproven = new ArrayList<>();
        for (ErasureLine erasure : erasures) {
            if (!identifyByPosition(erasure, link)) {
                unproven.add(erasure);
            }
        }
        for (ErasureLine erasure : erasures) {
            VersionSet versions = new VersionSet();
            if (unproven.contains(erasure)) {
                long last = lastUnidentified(erasure);
                Range range =
                        hasSameVersions()
                                ? new Range(erasure.versions().first(), last)
                                : new Range(0, successorOf(last));
                addSuspects(erasure, range, versions, link);
            }
            if (includesLost && erasure.coversLostEvents()) {
                long first = isRenumbered ? 0 : erasure.lostFrom();
                Range range = new Range(first, successorOf(erasure.versions().last()));
                addSuspects(erasure, range, versions, link);
            }
            if (!versions.isEmpty()) {
                suspects.add(new Suspects(erasure, versions.ranges()));
            }
        }
        return suspects;
    }

    /** Returns true if an id proves that both stores number the stream alike. */
    private boolean hasSameVersions() {
        return !isRenumbered && !runStarts.isEmpty();
    }

    /** Returns the target version of the next identified event, or the highest possible one. */
    private long successorOf(long sourceVersion) {
        Map.Entry<Long, Long> successor = runStarts.higherEntry(sourceVersion);
        return successor == null ? Long.MAX_VALUE : successor.getValue();
    }

    private long lastUnidentified(ErasureLine erasure) {
        return identified.lastMissing(erasure.versions().last());
    }

    /** Returns false if the stream may have events of the erasure that remain unidentified. */
    private boolean identifyByPosition(ErasureLine erasure, ReconnectingClient link)
            throws IOException {
        Range range = new Range(erasure.versions().first(), lastUnidentified(erasure));
        if (range.last() < range.first()) {
            return true;
        }
        if (isRenumbered) {
            return false;
        }
        if (runStarts.higherKey(range.last()) != null) {
            forEachOther(
                    range,
                    link,
                    event -> {
                        // After a data loss, a newer event can have a version in the range.
                        if (!identified.contains(event.version()) && !erasure.precedes(event)) {
                            erase(event);
                        }
                    });
            return true;
        }
        boolean isRestored = restore.isRestored();
        VersionSet unexplained = new VersionSet();
        forEachOther(
                new Range(0, range.last()),
                link,
                event -> {
                    if (identified.contains(event.version()) || erasure.precedes(event)) {
                        return;
                    }
                    if (!isRestored || !erasure.fitsPositionOf(event)) {
                        unexplained.add(event.version());
                    } else if (range.contains(event.version())) {
                        erase(event);
                    }
                });
        // An earlier event with the same id and version also shows that the versions are the same.
        return runStarts.isEmpty()
                ? isRestored && unexplained.isEmpty()
                : !unexplained.intersects(range);
    }

    /** Adds the readable events in a range that are not newer than the erasure. */
    private void addSuspects(
            ErasureLine erasure, Range range, VersionSet suspects, ReconnectingClient link)
            throws IOException {
        forEachOther(
                range,
                link,
                event -> {
                    if (!event.isErased()
                            && !erased.contains(event.version())
                            && !erasure.precedes(event)) {
                        suspects.add(event.version());
                    }
                });
    }

    /** Searches the whole stream for the events with these ids. */
    Map<UUID, Event> find(Set<UUID> ids, ReconnectingClient link) throws IOException {
        Map<UUID, Event> found = new HashMap<>();
        forEach(
                new Range(0, Long.MAX_VALUE),
                link,
                event -> {
                    if (ids.contains(event.id())) {
                        found.put(event.id(), event);
                    }
                });
        return found;
    }

    /** Visits the target's events in a range, except those that the source has kept. */
    private void forEachOther(Range range, ReconnectingClient link, Consumer<Event> action)
            throws IOException {
        forEach(
                range,
                link,
                event -> {
                    if (!kept.contains(event.version())) {
                        action.accept(event);
                    }
                });
    }

    private void forEach(Range range, ReconnectingClient link, Consumer<Event> action)
            throws IOException {
        long next = range.first();
        boolean hasMore = true;
        while (hasMore && next <= range.last()) {
            Object last = range.last() == Long.MAX_VALUE ? "+" : range.last();
            RespValue page = link.call(stream.command("ESCAN", next, last, "PREVIEW", 0));
            for (RespValue.Dictionary reply : StreamRef.eventsOf(page)) {
                Event event = Event.of(reply);
                next = event.version() + 1;
                action.accept(event);
            }
            hasMore = StreamRef.hasMore(page);
        }
    }

    /** Returns the versions of the erased events that are still readable in the target store. */
    VersionSet readable() {
        return readable;
    }

    /** Returns the number of the target's events that the file shows as erased. */
    long erasedEvents() {
        return erased.size();
    }

    /**
     * Returns the ranges to erase. The server erases only the whole of a trimmed stream with
     * snapshots, so a range includes the trimmed start if an erasure in the file does.
     */
    List<Range> rangesToErase(long firstRemaining) {
        boolean includesStart = erasures.stream().anyMatch(line -> line.versions().first() == 0);
        return erased.ranges().stream()
                .filter(readable::intersects)
                .map(range ->
                        includesStart && range.first() == firstRemaining
                                ? new Range(0, range.last())
                                : range)
                .toList();
    }
}
