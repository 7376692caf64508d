package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import io.sierra.tools.remote.VerbatimOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Imports the deadlines (scheduled events) of a file, after all its events are stored, because a
 * later line may cancel a deadline. A deadline is set only if its stream still ends with the event
 * that the line names, whatever version that event has in this store. Otherwise the line is
 * rejected, unless the file cancels the deadline or the store has had it before.
 */
public final class DeadlineImporter implements AutoCloseable {
    /** The {@code after_event_id} of a deadline whose stream has no events. */
    public static final UUID NO_EVENT = new UUID(0, 0);

    static final String MISPLACED =
            "the deadline cannot be set, because its stream ends with another event than in the"
                    + " source, or was erased or deleted in this store";

    private final ImportJob job;
    private final ReconnectingClient link;
    private final DiskBackedQueue deferred = new DiskBackedQueue();

    /** By stream hash, the line of each deadline that no later line of its stream follows. */
    private final Long2LongHashMap finalLines = new Long2LongHashMap(-1);

    /** The reasons, by line number, of the lines to skip as bad. */
    private final Map<Long, String> rejected = new HashMap<>();

    private long total;
    private long imported;
    private long canceled;

    DeadlineImporter(ImportJob job) {
        this.job = job;
        this.link = job.link();
    }

    /** Defers the line and returns true if it is a deadline. Must see all lines in order. */
    boolean defer(ImportBatch.Item item) throws IOException {
        if (!item.event().isDeadline()) {
            if (!finalLines.isEmpty()) {
                finalLines.remove(item.event().streamHash());
            }
            return false;
        }
        finalLines.put(item.event().streamHash(), item.location().lineNumber());
        deferred.add(item);
        total++;
        return true;
    }

    /** Marks a line to be reported as bad instead of imported. */
    void reject(ImportFileReader.Location location, String reason) {
        rejected.put(location.lineNumber(), reason);
    }

    /** Returns the deadlines that the store does not remember, as pending, canceled or fired. */
    List<ImportBatch.Item> unknownAmong(List<ImportBatch.Item> items) throws IOException {
        List<List<Object>> probes = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            probes.add(commandOf(item.event(), ExistingEventIdProbe.IMPOSSIBLE_VERSION));
            probes.add(item.event().lookup());
        }
        Iterator<RespValue> replies = link.callAll(probes, ImportBatch.rejections()).iterator();
        List<ImportBatch.Item> unknown = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            boolean hasRecord = isStored(replies.next());
            boolean hasFired =
                    replies.next() instanceof RespValue.Dictionary event
                            && event.text("stream_id").equals(item.event().stream());
            if (!hasRecord && !hasFired) {
                unknown.add(item);
            }
        }
        return unknown;
    }

    /** IDCONFLICT: the store has this deadline, but as a duration or with another version. */
    private static boolean isStored(RespValue reply) {
        return !(reply instanceof RespValue.Failed error)
                || error.code().equals(ImportBatch.ID_CONFLICT);
    }

    /** Returns true if the stream, with this last event, is in the state that the line requires. */
    boolean fits(ImportBatch.Item item, RespValue.@Nullable Dictionary last, StreamBounds bounds)
            throws IOException {
        EventLine line = item.event();
        ImportTombstoneIndex tombstones = job.prescan().tombstones();
        if (NO_EVENT.equals(line.afterEventId())) {
            // The source may have removed the events that an earlier copy has stored here.
            return !tombstones.erasesAfter(item.location(), line)
                    && (!bounds.exists()
                            || (tombstones.trimsBefore(item.location(), line)
                                    && (last == null || job.options().keepsDeleted())));
        }
        // Erasing the last event cancels a deadline, unless the deadline is newer.
        return last != null
                && UUID.fromString(last.text("event_id")).equals(line.afterEventId())
                && (!last.text("event_name").equals(Tombstone.ERASED_NAME)
                        || tombstones.endsErasedBefore(item.location(), line));
    }

    void applyAll(BiConsumer<ImportBatch.Item, String> onRejected) throws IOException {
        while (deferred.size() > 0) {
            apply(deferred.takeBatch(), onRejected);
        }
    }

    private void apply(
            List<ImportBatch.Item> items, BiConsumer<ImportBatch.Item, String> onRejected)
            throws IOException {
        List<StreamRef> streams = items.stream().map(item -> item.event().streamRef()).toList();
        // The versions come first, so that ELATER fails if a client appends after the scans.
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, link);
        Map<StreamRef, RespValue.Dictionary> lastEvents = StreamRef.lastEvents(streams, link);
        List<ImportBatch.Item> sent = new ArrayList<>();
        List<ImportBatch.Item> misplaced = new ArrayList<>();
        List<List<Object>> commands = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            StreamRef stream = item.event().streamRef();
            StreamBounds versions = Objects.requireNonNull(bounds.get(stream));
            String reason = rejected.get(item.location().lineNumber());
            if (reason != null) {
                onRejected.accept(item, reason);
            } else if (fits(item, lastEvents.get(stream), versions)) {
                sent.add(item);
                commands.add(
                        commandOf(item.event(), versions.exists() ? versions.last() : "empty"));
            } else {
                misplaced.add(item);
            }
        }
        Iterator<RespValue> replies = link.callAll(commands, ImportBatch.rejections()).iterator();
        for (ImportBatch.Item item : sent) {
            RespValue reply = replies.next();
            if (isStored(reply)) {
                imported++;
            } else if (ImportBatch.isVersionConflict(reply)) {
                misplaced.add(item);
            } else if (reply instanceof RespValue.Failed error) {
                onRejected.accept(item, error.message());
            }
        }
        canceled += misplaced.size();
        misplaced.removeIf(this::isCanceledByFile);
        for (ImportBatch.Item item : unknownAmong(misplaced)) {
            canceled--;
            onRejected.accept(item, MISPLACED + "; to import the file without it, add --skip-bad");
        }
    }

    /** Returns true if a later line of the file has an event, a deadline or an erasure. */
    private boolean isCanceledByFile(ImportBatch.Item item) {
        return finalLines.get(item.event().streamHash()) != item.location().lineNumber()
                || job.prescan().tombstones().erasesAfter(item.location(), item.event());
    }

    private static List<Object> commandOf(EventLine line, Object version) {
        List<Object> command =
                new ArrayList<>(List.of("ELATER", String.valueOf(line.timestampMillis())));
        VerbatimOption.addEvent(command, line.streamId(), line.name(), line.payload());
        command.addAll(List.of("EXPECTED_VERSION", version, "METADATA", line.metadata()));
        ImportBatch.addOption(command, "EVENT_ID", line.eventId());
        ImportBatch.addOption(command, "PARTITION_KEY", line.partitionKey());
        return command;
    }

    void report() {
        if (imported > 0) {
            job.log().warn("imported %,d deadlines".formatted(imported));
        }
        if (canceled > 0) {
            job.log()
                    .warn(
                            "skipped %,d deadlines: a later line cancels them, or this store has had them before"
                                    .formatted(canceled));
        }
        job.log().warn(total - imported - canceled, "deadlines were not imported");
    }

    @Override
    public void close() throws IOException {
        deferred.close();
    }
}
