package io.sierra.storage.read;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Classifies a stream whose name starts with {@code $deadline-}: it may hold the server's records
 * of deadlines (scheduled events), an application's ordinary events, or nothing.
 */
public enum DeadlineStreamContentKind {
    /** No events, or only erased events that may have been records. */
    NOTHING,
    RECORDS,
    /** The events of an application, which must never be hidden or removed as records. */
    ORDINARY_EVENTS;

    /**
     * Returns the kind of system stream that a stored event belongs to, or null for an
     * application's event. Copies the stream id into {@code streamId}.
     */
    public static @Nullable SystemStreamKind kindOf(EventView event, byte[] streamId) {
        event.copyStreamId(streamId, 0);
        SystemStreamKind kind = SystemStreamKind.of(streamId, event.streamIdLengthBytes());
        return kind == SystemStreamKind.DEADLINE && of(event) == ORDINARY_EVENTS ? null : kind;
    }

    /** Classifies one event of such a stream. */
    public static DeadlineStreamContentKind of(EventView event) {
        byte[] name = event.storedName();
        if (!event.isErased()) {
            return Deadline.isStoredRecord(name, metadataOf(event)) ? RECORDS : ORDINARY_EVENTS;
        }
        return Deadline.isRecordName(name)
                        && Deadline.isRecordKey(streamIdOf(event), partitionKeyOf(event))
                ? NOTHING
                : ORDINARY_EVENTS;
    }

    /** Classifies any stream by its first conclusive event. Reads only streams with the prefix. */
    public static DeadlineStreamContentKind of(
            EventReader reader, StreamId stream, PartitionKey key, long watermark)
            throws IOException {
        DeadlineStreamContentKind[] found = {
            Deadline.isRecordStream(stream) ? NOTHING : ORDINARY_EVENTS
        };
        long next = 0;
        while (found[0] == NOTHING && next != ScanRange.NO_MORE) {
            next =
                    reader.scanStream(
                            stream,
                            key,
                            ScanRange.ascending(next, Long.MAX_VALUE),
                            Long.MAX_VALUE,
                            watermark,
                            event -> {
                                found[0] = found[0] == NOTHING ? of(event) : found[0];
                                return found[0] == NOTHING;
                            });
        }
        return found[0];
    }
}
