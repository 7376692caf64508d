package io.sierra.consumers.gaps;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import java.io.IOException;

/**
 * A tombstone as an event of {@code $erased}. Its rarely needed fields are parsed on demand.
 *
 * @param sequence the partition sequence of the tombstone itself
 */
record StoredTombstone(Tombstone tombstone, long sequence, byte[] payload) {
    boolean isTrim() {
        return tombstone.expiry() != null;
    }

    long timeMillis() {
        return tombstone.timeMillis();
    }

    /** Returns the sequences from the first to the last event that the tombstone covers. */
    SequenceRange range() {
        return new SequenceRange(tombstone.firstSequence(), tombstone.lastSequence() + 1);
    }

    /** Returns true if this tombstone erases an event, which may have been trimmed before. */
    boolean erases(ErasedEvent event) throws IOException {
        if (isTrim() || !tombstone.streamId().equals(event.stream())) {
            return false;
        }
        Tombstone erasure = TombstonePayload.extendToRequestedRange(tombstone, payload);
        return erasure.firstVersion() <= event.version()
                && event.version() <= erasure.lastVersion();
    }

    TrimTombstoneMetadata metadata() {
        return TrimTombstoneMetadata.parse(payload);
    }

    /** Returns the key of the stream. The tombstone of a retention policy has none. */
    PartitionKey partitionKey() throws IOException {
        return Tombstone.parsePartitionKey(payload);
    }
}
