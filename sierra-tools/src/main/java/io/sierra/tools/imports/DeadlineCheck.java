package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Before anything is stored, finds the deadlines of a file that the target store has never had and
 * cannot take, and those that it may have had and canceled.
 */
final class DeadlineCheck {
    private static final int MAX_LISTED = 20;

    private record Problem(ImportFileReader.Location location, String reason) {}

    /** A deadline that the store has had, and the version of the event that it follows. */
    private record Known(ImportFileReader.Location location, long version) {}

    private final ImportJob job;
    private final ReconnectingClient link;
    private final DeadlineImporter importer;

    /** By stream. A later line of the stream cancels or replaces the deadline, and its problem. */
    private final Map<StreamRef, Problem> problems = new HashMap<>();

    /** By stream, the deadlines that {@code --erase} may cancel although the source has them. */
    private final Map<StreamRef, Known> endangered = new HashMap<>();

    DeadlineCheck(ImportJob job, DeadlineImporter importer) {
        this.job = job;
        this.link = job.link();
        this.importer = importer;
    }

    void compare(List<ImportBatch.Item> batch) throws IOException {
        Map<StreamRef, ImportBatch.Item> deadlines = new HashMap<>();
        for (ImportBatch.Item item : batch) {
            if (item.event().isDeadline()
                    || !deadlines.isEmpty()
                    || !problems.isEmpty()
                    || !endangered.isEmpty()) {
                StreamRef stream = item.event().streamRef();
                problems.remove(stream);
                endangered.remove(stream);
                deadlines.compute(stream, (_, _) -> item.event().isDeadline() ? item : null);
            }
        }
        Map<StreamRef, RespValue.Dictionary> lastEvents =
                StreamRef.lastEvents(List.copyOf(deadlines.keySet()), link);
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(deadlines.keySet(), link);
        List<ImportBatch.Item> settable = new ArrayList<>();
        for (ImportBatch.Item item : importer.unknownAmong(List.copyOf(deadlines.values()))) {
            EventLine line = item.event();
            StreamRef stream = line.streamRef();
            deadlines.remove(stream);
            StreamBounds versions = Objects.requireNonNull(bounds.get(stream));
            if (importer.fits(item, lastEvents.get(stream), versions)) {
                settable.add(item);
            } else if (versions.exists()
                    && !job.prescan().tombstones().erasesAfter(item.location(), line)
                    && !awaitsItsEvent(line)) {
                problems.put(stream, new Problem(item.location(), DeadlineImporter.MISPLACED));
            }
        }
        if (job.options().erases()) {
            for (ImportBatch.Item known : deadlines.values()) {
                addIfEndangered(known, lastEvents.get(known.event().streamRef()));
            }
        }
        if (!job.options().appendsOlder()) {
            findForgotten(settable);
        }
    }

    /** Erasing the last event cancels a deadline, and the server takes its id only once. */
    private void addIfEndangered(ImportBatch.Item item, RespValue.@Nullable Dictionary last)
            throws IOException {
        EventLine line = item.event();
        ImportTombstoneIndex tombstones = job.prescan().tombstones();
        boolean followsErasure =
                tombstones.endsErasedBefore(item.location(), line)
                        || (tombstones.erasesFrom(line.streamRef())
                                && !tombstones.erasesAfter(item.location(), line));
        if (followsErasure
                && last != null
                && !last.text("event_name").equals(Tombstone.ERASED_NAME)
                && UUID.fromString(last.text("event_id")).equals(line.afterEventId())) {
            endangered.put(
                    line.streamRef(), new Known(item.location(), last.number("stream_version")));
        }
    }

    /** Returns true if the deadline follows an event that the import has yet to append. */
    private boolean awaitsItsEvent(EventLine line) throws IOException {
        return !DeadlineImporter.NO_EVENT.equals(line.afterEventId())
                && link.call(List.of("EGET", String.valueOf(line.afterEventId())))
                        instanceof RespValue.Null;
    }

    /**
     * The server forgets a deadline when it removes the records of finished deadlines. Canceling or
     * replacing a deadline leaves two records, and deleting a stream without events leaves one.
     */
    private void findForgotten(List<ImportBatch.Item> items) throws IOException {
        List<List<Object>> reads = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            EventLine line = item.event();
            UUID key = line.keyBy(job.keyRule()).toUuid();
            reads.add(new StreamRef(Deadline.PREFIX + line.stream(), key).command("ESLIFE"));
        }
        Iterator<RespValue> replies = link.callAll(reads, "NOPERM", "INVALIDARG").iterator();
        for (ImportBatch.Item item : items) {
            boolean hasEvents = !DeadlineImporter.NO_EVENT.equals(item.event().afterEventId());
            if (replies.next() instanceof RespValue.Dictionary records
                    && records.get("last_version") instanceof RespValue.Int(long last)
                    && last >= (hasEvents ? 1 : 0)
                    && !records.get("first_version").equals(new RespValue.Int(0))) {
                problems.put(
                        item.event().streamRef(),
                        new Problem(
                                item.location(),
                                "the deadline may have been imported before, and canceled in this"
                                        + " store; to set it anyway, add --append-older"));
            }
        }
    }

    /** Returns a message for each reason not to import the file. Call after the last line. */
    List<String> rejections(ErasureImporter erasures) {
        endangered.forEach((stream, known) -> {
            if (erasures.erases(stream, known.version())) {
                problems.put(
                        stream,
                        new Problem(
                                known.location(),
                                "erasing the stream's last event cancels the deadline in this"
                                        + " store, and its id cannot be used again"));
            }
        });
        if (job.options().skipsBad()) {
            problems.values().forEach(problem -> importer.reject(problem.location, problem.reason));
            return List.of();
        }
        if (problems.isEmpty()) {
            return List.of();
        }
        String lines =
                problems.entrySet().stream()
                        .map(entry ->
                                "%n  %s (%s): %s"
                                        .formatted(
                                                ControlCharacters.escape(entry.getKey().name()),
                                                entry.getValue().location,
                                                entry.getValue().reason))
                        .sorted()
                        .limit(MAX_LISTED)
                        .collect(Collectors.joining());
        return List.of(
                "%,d deadlines cannot be imported:%s%nTo import the file without them, add --skip-bad. Then set those that you need with ELATER"
                        .formatted(problems.size(), lines));
    }
}
