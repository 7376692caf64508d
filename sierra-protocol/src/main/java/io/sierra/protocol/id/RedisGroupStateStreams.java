package io.sierra.protocol.id;

/**
 * Defines the system streams {@code $pending-<stream>}, which store the state of a stream's
 * Redis-style consumer groups ({@code XREADGROUP}), including their pending entries. Each has the
 * same partition key as the stream that it belongs to.
 */
public final class RedisGroupStateStreams {
    public static final String PREFIX = SystemStreamKind.PENDING_PREFIX;

    /** Name of the event that logs a batch of consumer group requests. */
    public static final String REQUESTS = "Requests";

    /** Name of the event that stores the state of all consumer groups of a stream. */
    public static final String SNAPSHOT = "Snapshot";

    /** Maximum id length of a stream that has consumer groups. */
    public static final int MAX_STREAM_LENGTH_BYTES = StreamId.MAX_LENGTH_BYTES - PREFIX.length();

    private RedisGroupStateStreams() {}

    /** Returns true if the stream id is short enough to be prefixed. */
    public static boolean canHaveGroups(StreamId stream) {
        return stream.lengthBytes() <= MAX_STREAM_LENGTH_BYTES;
    }

    /** Returns the system stream for the groups of a stream that {@link #canHaveGroups}. */
    public static StreamId of(StreamId stream) {
        return StreamId.of(PREFIX + stream);
    }

    /** Returns true if the stream id starts with {@link #PREFIX}. */
    public static boolean contains(StreamId stream) {
        return hasPrefix(stream.utf8(), stream.lengthBytes());
    }

    /** Returns true if the first {@code lengthBytes} of an id or pattern start with the prefix. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        return SystemStreamKind.of(utf8, lengthBytes) == SystemStreamKind.PENDING;
    }
}
