package io.sierra.protocol.consumer;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A short fingerprint of an event, with which a consumer checkpoint detects that a partition's
 * history was replaced. Consumers store these values, so the algorithm must never change.
 */
public final class EventHash {
    /** Stands in for the hash of an event that had expired or was not read. */
    public static final int UNKNOWN = 0;

    private EventHash() {}

    /** Hashes the fields of an event that survive erasure, backup and restore. */
    public static int of(long idMostSignificantBits, long idLeastSignificantBits, long millis) {
        ByteBuffer fields = ByteBuffer.allocate(3 * Long.BYTES);
        fields.putLong(idMostSignificantBits).putLong(idLeastSignificantBits).putLong(millis);
        CRC32C checksum = new CRC32C();
        checksum.update(fields.array());
        int hash = (int) checksum.getValue();
        return hash == UNKNOWN ? 1 : hash;
    }
}
