package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import io.sierra.tools.remote.VerbatimOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Imports the deadlines (scheduled events) of a file, after all its events are stored, because a
 * later line may cancel a deadline. A deadline is set only if its stream still ends with the event
 * that the line names, whatever version that event has in this store.
 */
public final class DeadlineImporter implements AutoCloseable {
    /** The {@code after_event_id} of a deadline whose stream has no events. */
    public static final UUID NO_EVENT = new UUID(0, 0);

    private final DiskBackedQueue deferred = new DiskBackedQueue();
    private long total;
    private long imported;
    private long skipped;

    /** Defers the line and returns true if it is a deadline. */
    boolean defer(ImportBatch.Item item) throws IOException {
        if (!item.event().isDeadline()) {
            return false;
        }
        deferred.add(item);
        total++;
        return true;
    }

    void applyAll(ReconnectingClient link, BiConsumer<ImportBatch.Item, String> onRejected)
            throws IOException {
        while (deferred.size() > 0) {
            apply(deferred.takeBatch(), link, onRejected);
        }
    }

    private void apply(
            List<ImportBatch.Item> items,
            ReconnectingClient link,
            BiConsumer<ImportBatch.Item, String> onRejected)
            throws IOException {
        Map<StreamRef, RespValue.Dictionary> lastEvents =
                StreamRef.lastEvents(
                        items.stream().map(item -> item.event().streamRef()).toList(), link);
        Set<StreamRef> neverWritten =
                StreamRef.neverWritten(
                        items.stream()
                                .map(ImportBatch.Item::event)
                                .filter(line -> NO_EVENT.equals(line.afterEventId()))
                                .map(EventLine::streamRef)
                                .toList(),
                        link);
        List<ImportBatch.Item> sent = new ArrayList<>();
        List<List<Object>> commands = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            EventLine line = item.event();
            RespValue.Dictionary last = lastEvents.get(line.streamRef());
            if (NO_EVENT.equals(line.afterEventId()) && neverWritten.contains(line.streamRef())) {
                sent.add(item);
                commands.add(commandOf(line, "empty"));
            } else if (last == null
                    || !UUID.fromString(last.text("event_id")).equals(line.afterEventId())
                    || last.text("event_name").equals(Tombstone.ERASED_NAME)) {
                skipped++;
            } else {
                sent.add(item);
                commands.add(commandOf(line, last.number("stream_version")));
            }
        }
        var replies = link.callAll(commands, ImportBatch.rejections()).iterator();
        for (ImportBatch.Item item : sent) {
            // IDCONFLICT: the store has this deadline, but as a duration instead of a time.
            if (!(replies.next() instanceof RespValue.Failed error)
                    || error.code().equals(ImportBatch.ID_CONFLICT)) {
                imported++;
            } else if (error.code().equals("WRONGVER")) {
                skipped++;
            } else {
                onRejected.accept(item, error.message());
            }
        }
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

    void report(Consumer<String> warn) {
        if (imported > 0) {
            warn.accept("imported %,d deadlines".formatted(imported));
        }
        if (skipped > 0) {
            warn.accept(
                    "skipped %,d deadlines: their streams have changed since the deadlines were set"
                            .formatted(skipped));
        }
        if (imported + skipped < total) {
            warn.accept("%,d deadlines were not imported".formatted(total - imported - skipped));
        }
    }

    @Override
    public void close() throws IOException {
        deferred.close();
    }
}
