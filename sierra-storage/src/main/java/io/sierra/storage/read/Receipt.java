package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import org.jspecify.annotations.Nullable;

/** The position of a receipt, the event that holds the result of a request. */
public record Receipt(
        StreamId streamId, PartitionKey key, int partitionId, long version, long sequence) {
    static Receipt of(EventView event) {
        return new Receipt(
                EventFieldCopier.streamIdOf(event),
                EventFieldCopier.partitionKeyOf(event),
                event.partitionId(),
                event.streamVersion(),
                event.partitionSequence());
    }

    /** Creates the tombstone that erases this receipt. */
    public NewTombstone createErasure(@Nullable String user) {
        Tombstone erasure =
                new Tombstone(
                        partitionId,
                        /* number= */ 0,
                        /* segmentNumber= */ 0,
                        /* timeNanos= */ 0,
                        streamId,
                        version,
                        version,
                        sequence,
                        sequence,
                        /* expiry= */ null);
        return NewTombstone.of(
                erasure,
                /* id= */ null,
                TombstonePayload.encodeErasure(erasure, key, user, version, /* endSequence= */ -1));
    }
}
