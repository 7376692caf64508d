package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.tools.format.EventLine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * The derived id of a line that has a version. The store numbers events itself, so the id is the
 * only record of the version that the line had in its source.
 *
 * <p>The last 46 bits are the version plus a hash of the stream id and of the first 48 bits. In any
 * other id, those bits almost never yield a version in the accepted range.
 */
final class VersionedEventId {
    static final long NONE = -1;

    private static final long LOW_MASK = (1L << 46) - 1;

    /** A higher version cannot be told from random bits. */
    private static final long MAX_VERSION = (1L << 22) - 1;

    private VersionedEventId() {}

    /** Derives an id from a digest of the line's fields. */
    static UUID of(byte[] digest, EventLine line, int partitionHash) {
        long high = ByteBuffer.wrap(digest).getLong();
        long low = offsetOf(high, line.streamId()) + line.streamVersion();
        byte[] bits = ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(low).array();
        return EventId.derive(bits, partitionHash).toUuid();
    }

    /** Returns the version that the id of a stored event records, or {@link #NONE}. */
    static long versionOf(RespValue.Dictionary event) throws IOException {
        UUID id = UUID.fromString(event.text("event_id"));
        long offset = offsetOf(id.getMostSignificantBits(), StreamId.of(event.text("stream_id")));
        long version = (id.getLeastSignificantBits() - offset) & LOW_MASK;
        return version <= MAX_VERSION ? version : NONE;
    }

    private static long offsetOf(long high, StreamId stream) {
        return LineConflictDetector.mix(high >>> Short.SIZE, stream.defaultPartitionKey().toUuid());
    }
}
