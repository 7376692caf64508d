package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.read.StreamTrimOperation;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.imports.StreamErasurePlan.Suspects;
import io.sierra.tools.imports.VersionSet.Range;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Turns the erasure plans of an import into {@code EERASE} commands: those that the import runs,
 * and those that it only suggests. Knows what the server erases along with a stream's events.
 */
final class ErasureCommands {
    private final ReconnectingClient link;
    private final PartitionKeyRule keyRule;
    private final Map<StreamRef, List<Range>> ranges = new HashMap<>();

    /** For each range of suspects, a line with the commands to read and to erase them. */
    private final Map<StreamRef, List<String>> suspects = new HashMap<>();

    /** The consumers whose newest checkpoint is to be erased, which the server never does. */
    private final List<StreamRef> currentCheckpoints = new ArrayList<>();

    ErasureCommands(ReconnectingClient link, PartitionKeyRule keyRule) {
        this.link = link;
        this.keyRule = keyRule;
    }

    void add(StreamRef stream, StreamBounds bounds, StreamErasurePlan plan, List<Suspects> found)
            throws IOException {
        List<Range> proven = plan.rangesToErase(bounds.first());
        if (proven.isEmpty() && found.isEmpty()) {
            return;
        }
        if (stream.name().startsWith(Deadline.PREFIX)) {
            Range some =
                    proven.isEmpty()
                            ? found.getFirst().versions().getFirst()
                            : plan.readable().ranges().getFirst();
            if (isDeadlineRecord(stream, some.first())) {
                addDeadline(stream, bounds.last(), plan, found);
                return;
            }
        }
        if (!CheckpointStreamNaming.isCheckpointStream(stream.name())) {
            put(stream, proven, describe(stream, found));
            return;
        }
        // An import translates checkpoints, so a copy has only others than the erased ones.
        put(stream, proven, List.of());
        if (plan.readable().contains(bounds.last())) {
            currentCheckpoints.add(stream);
        }
    }

    private void put(StreamRef stream, List<Range> proven, List<String> found) {
        if (!proven.isEmpty()) {
            ranges.computeIfAbsent(stream, _ -> new ArrayList<>()).addAll(proven);
        }
        if (!found.isEmpty()) {
            suspects.computeIfAbsent(stream, _ -> new ArrayList<>()).addAll(found);
        }
    }

    private boolean isDeadlineRecord(StreamRef stream, long version) throws IOException {
        for (RespValue.Dictionary event : stream.firstPage(version, version, link)) {
            if (Deadline.isStoredRecord(event.bytes("event_name"), event.bytes("metadata"))) {
                return true;
            }
        }
        return false;
    }

    /**
     * The server erases deadlines with the events of their stream, so only a stream without events
     * needs a command, and only if it has no newer deadline.
     */
    private void addDeadline(
            StreamRef records, long lastRecord, StreamErasurePlan plan, List<Suspects> found)
            throws IOException {
        StreamRef owner =
                new StreamRef(
                        records.name().substring(Deadline.PREFIX.length()), records.partitionKey());
        StreamBounds bounds = StreamBounds.of(owner, link);
        if (bounds.hasLiveEvents()) {
            return;
        }
        long last = Math.max(0, bounds.last());
        Range end = new Range(last, last);
        Range record = new Range(lastRecord, lastRecord);
        put(
                owner,
                plan.readable().contains(lastRecord) ? List.of(end) : List.of(),
                found.stream()
                        .filter(next -> next.versions().getLast().contains(lastRecord))
                        .map(next ->
                                describe(next.erasure(), records, record, commandOf(owner, end)))
                        .toList());
    }

    /** Returns true if a command erases this event. */
    boolean erases(StreamRef stream, long version) {
        return ranges.getOrDefault(stream, List.of()).stream()
                .anyMatch(range -> range.contains(version));
    }

    List<StreamRef> currentCheckpoints() {
        return currentCheckpoints;
    }

    /** Returns the streams that have erased events with contents. */
    Set<StreamRef> streams() {
        return ranges.keySet();
    }

    /** Lists the commands for each range of suspects, one per line; empty if there are none. */
    String describeSuspects() {
        Set<String> lines = new TreeSet<>();
        suspects.forEach((stream, found) -> {
            // Every erasure includes all snapshots of its stream.
            if (!StreamRef.isSnapshotStream(stream.name()) || !ranges.containsKey(stream.base())) {
                lines.addAll(found);
            }
        });
        return RedisCliCommand.list(lines);
    }

    private List<String> describe(StreamRef stream, List<Suspects> found) {
        // The placeholders make the user choose the versions after reading the events.
        List<Object> template = withKey(stream).command("EERASE", "VERSION", "VERSION");
        List<String> lines = new ArrayList<>();
        for (Suspects next : found) {
            for (Range range : next.versions()) {
                lines.add(describe(next.erasure(), stream, range, template));
            }
        }
        return lines;
    }

    private String describe(
            ErasureLine erasure, StreamRef stream, Range range, List<Object> eraseCommand) {
        return "%s, for the source's versions %d to %s: read with %s; erase with %s"
                .formatted(
                        erasure.location(),
                        erasure.versions().first(),
                        erasure.coversLostEvents() ? "+" : erasure.versions().last(),
                        RedisCliCommand.of(
                                withKey(stream).command("ESCAN", range.first(), range.last())),
                        RedisCliCommand.of(eraseCommand));
    }

    private List<Object> commandOf(StreamRef stream, Range range) {
        return withKey(stream).command("EERASE", range.first(), range.last());
    }

    /** Passes even a default key, because without it the server considers other keys too. */
    private StreamRef withKey(StreamRef stream) {
        return new StreamRef(stream.name(), stream.keyBy(keyRule).toUuid());
    }

    /** Runs all commands, and then throws if any has failed. */
    void run() throws IOException {
        List<StreamRef> streams = new ArrayList<>(ranges.keySet());
        // Snapshots come first, because they prevent the erasure of a part of a trimmed stream.
        streams.sort(
                Comparator.comparing(
                                (StreamRef stream) -> !StreamRef.isSnapshotStream(stream.name()))
                        .thenComparing(StreamRef::name));
        StringBuilder failures = new StringBuilder();
        for (StreamRef stream : streams) {
            for (Range range : Objects.requireNonNull(ranges.get(stream))) {
                List<Object> command = commandOf(stream, range);
                if (link.call(command, ImportBatch.rejections()) instanceof RespValue.Failed error
                        && !error.message().contains(StreamTrimOperation.CHECKPOINT_STAYS)) {
                    failures.append(
                            "%n  %s: %s"
                                    .formatted(
                                            RedisCliCommand.of(command),
                                            ControlCharacters.escape(error.message())));
                }
            }
        }
        if (!failures.isEmpty()) {
            throw new CommandFailedException(
                    "no events were imported, and all erasures were applied except these. Remove"
                            + " the cause, and repeat the import:"
                            + failures);
        }
    }
}
