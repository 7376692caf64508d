package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.tools.format.TombstoneEventIds;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Writes an erasure tombstone with the {@linkplain TombstoneEventIds ids of its events}, because
 * versions and sequences can mean other events in the store that imports the line. The tombstone of
 * a long range is repeated on several lines.
 */
public final class ErasureLineWriter {
    private static final int IDS_PER_LINE = 1_000;

    private final EventLineWriter writer;
    private final EventLineWriter.Event tombstone;
    private final Tombstone range;
    private final Map<Long, UUID> ids = new LinkedHashMap<>();
    private boolean isComplete;

    /** After a data loss, new events can take the range. Its successor then proves nothing. */
    private boolean isReused;

    private ErasureLineWriter(
            EventLineWriter writer, EventLineWriter.Event tombstone, Tombstone range) {
        this.writer = writer;
        this.tombstone = tombstone;
        this.range = range;
    }

    /** Returns null unless the event is the tombstone of an erasure that an import can apply. */
    public static @Nullable ErasureLineWriter of(
            EventLineWriter.Event event, EventLineWriter writer) throws IOException {
        int partition = (int) event.partitionId();
        if (!event.stream().equals(Tombstone.STREAM.toString())
                || !event.name().equals(Tombstone.EVENT_NAME)
                || !event.partitionKey().equals(Tombstone.partitionKeyOf(partition).toString())) {
            return null;
        }
        Tombstone erasure = Tombstone.parse(partition, 0, 0, 0, event.payload());
        return erasure == null || RejectionReasonRecord.isStream(erasure.streamId())
                ? null
                : new ErasureLineWriter(
                        writer,
                        event,
                        TombstonePayload.extendToRequestedRange(erasure, event.payload()));
    }

    public Tombstone range() {
        return range;
    }

    /** Takes the stream's events in order. Ignores those that the line does not need. */
    public void add(long version, UUID id, boolean isErased) throws IOException {
        if (isComplete || version < range.firstVersion()) {
            return;
        }
        if (version > range.lastVersion()) {
            isComplete = true;
            if (!isReused) {
                addId(version, id);
            }
        } else if (isErased) {
            addId(version, id);
        } else {
            isReused = true;
        }
    }

    private void addId(long version, UUID id) throws IOException {
        if (ids.size() == IDS_PER_LINE) {
            writeLine();
        }
        ids.put(version, id);
    }

    /** Reads the events from a server, and writes the lines. */
    void writeFrom(ReconnectingClient link) throws IOException {
        UUID key = Tombstone.parsePartitionKey(tombstone.payload()).toUuid();
        StreamRef stream = new StreamRef(range.streamId().toString(), key);
        long next = range.firstVersion();
        while (!isComplete) {
            int count = Math.clamp(range.lastVersion() - next + 2, 1, IDS_PER_LINE);
            List<Object> scan = stream.command("ESCAN", next, "+", "COUNT", count, "PREVIEW", 0);
            if (!(link.call(scan, "NOPERM") instanceof RespValue.Dictionary page)) {
                break; // an import then has only the positions in the tombstone
            }
            for (RespValue.Dictionary event : StreamRef.eventsOf(page)) {
                long version = event.number("stream_version");
                boolean isErased = event.text("event_name").equals(Tombstone.ERASED_NAME);
                add(version, UUID.fromString(event.text("event_id")), isErased);
                next = version + 1;
            }
            isComplete |= !StreamRef.hasMore(page);
        }
        writeLine();
    }

    /** Writes the tombstone with the ids that no earlier line has. Call after the last event. */
    public void writeLine() throws IOException {
        writer.write(
                new EventLineWriter.Event(
                        tombstone.stream(),
                        tombstone.name(),
                        /* isErased= */ false,
                        tombstone.millis(),
                        tombstone.payload(),
                        ids.isEmpty() ? tombstone.metadata() : TombstoneEventIds.write(ids),
                        tombstone.id(),
                        tombstone.partitionKey(),
                        tombstone.version(),
                        tombstone.partitionId(),
                        tombstone.sequence()));
        ids.clear();
    }
}
