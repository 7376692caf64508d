package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * Streams {@code $pending-<stream>}, in which the server keeps the groups of workers on a stream.
 * Each has the partition key of its stream.
 */
public final class PendingStreams {
    /** Beginning of their names. */
    public static final String PREFIX = "$pending-";

    /** Name of an event with requests of groups. */
    public static final String REQUESTS = "Requests";

    /** Name of an event with the state of all groups of the stream. */
    public static final String SNAPSHOT = "Snapshot";

    /** Longest id of a stream with groups. */
    public static final int MAX_STREAM_LENGTH_BYTES = StreamId.MAX_LENGTH_BYTES - PREFIX.length();

    private static final byte[] PREFIX_UTF8 = PREFIX.getBytes(UTF_8);

    private PendingStreams() {}

    /** Whether the id of a stream leaves room for the prefix. */
    public static boolean canHaveGroups(StreamId stream) {
        return stream.lengthBytes() <= MAX_STREAM_LENGTH_BYTES;
    }

    /** The one for a stream that {@link #canHaveGroups}. */
    public static StreamId of(StreamId stream) {
        return StreamId.of(PREFIX + stream);
    }

    /** Whether this is one of them. */
    public static boolean contains(StreamId stream) {
        return hasPrefix(stream.utf8(), stream.lengthBytes());
    }

    /** Whether so many bytes of a name or a pattern begin with {@link #PREFIX}. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        int length = PREFIX_UTF8.length;
        return lengthBytes >= length && Arrays.equals(utf8, 0, length, PREFIX_UTF8, 0, length);
    }
}
