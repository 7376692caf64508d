package io.sierra.storage.read.internal;

import static io.sierra.storage.read.internal.EventViews.metadataOf;
import static io.sierra.storage.read.internal.EventViews.partitionKeyOf;
import static io.sierra.storage.read.internal.EventViews.streamIdOf;

import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** What a stream with the prefix {@code $deadline-} holds. */
public enum DeadlineStreamContents {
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
    public static DeadlineStreamContents of(EventView event) {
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
    public static DeadlineStreamContents of(
            EventReader reader, StreamId stream, PartitionKey key, long watermark)
            throws IOException {
        DeadlineStreamContents[] found = {
            Deadline.isRecordStream(stream) ? NOTHING : ORDINARY_EVENTS
        };
        long next = 0;
        while (found[0] == NOTHING && next != ScanRange.NO_MORE) {
            next =
                    reader.scanStream(
                            stream,
                            key,
                            new ScanRange(next, Long.MAX_VALUE, /* isBackwards= */ false),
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
