package io.sierra.storage.testing;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;

/** Encodes the payloads of tombstones that erase events, for tests that append them directly. */
public final class ErasurePayloads {
    private ErasurePayloads() {}

    /** Returns the payload that erases the given versions and sequences, all inclusive. */
    public static byte[] of(
            StreamId streamId,
            PartitionKey key,
            long firstVersion,
            long lastVersion,
            long firstSequence,
            long lastSequence) {
        Tombstone tombstone =
                new Tombstone(
                        0,
                        0,
                        0,
                        0,
                        streamId,
                        firstVersion,
                        lastVersion,
                        firstSequence,
                        lastSequence,
                        /* expiry= */ null);
        return TombstonePayload.encode(tombstone, key, /* user= */ null);
    }
}
