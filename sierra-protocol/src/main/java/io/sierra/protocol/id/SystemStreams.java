package io.sierra.protocol.id;

/**
 * Defines the ids and partition keys of the system streams, in which the server keeps its own data,
 * such as users, tombstones, retention policies and consumer groups.
 *
 * <p>Any other stream belongs to the key of its first event in a partition. Older releases let
 * clients create a system stream under a <em>stray</em> key, which locked the server out. The
 * server's key therefore takes such a stream over: its events continue the versions of the stray
 * events, and each key sees only its own events.
 */
public final class SystemStreams {
    /** The stream of tombstones; each partition has its own. */
    public static final StreamId ERASED = StreamId.of(SystemStreamKind.ERASED.id());

    /** The stream that stores the users. */
    public static final StreamId USERS = StreamId.of(SystemStreamKind.USERS.id());

    /** The stream that stores the retention policies, under {@link #KEY_OF_RULES}. */
    public static final StreamId RETENTION = StreamId.of(SystemStreamKind.RETENTION.id());

    /** Key of the retention policy stream, distinct from any client's stream of the same name. */
    public static final PartitionKey KEY_OF_RULES =
            new PartitionKey(0x7265_7461_696e_8000L, Long.MIN_VALUE);

    /** Prefix of the stream id of each partition consumer group. */
    public static final String GROUP_PREFIX = SystemStreamKind.GROUP_PREFIX;

    /** Upper half of the tombstone keys: "erased" in ASCII, then UUID version 8. */
    private static final long TOMBSTONES_HIGH = 0x6572_6173_6564_8000L;

    private static final long TOMBSTONES_LOW = Long.MIN_VALUE;
    private static final int HASH_SHIFT = 46;

    private SystemStreams() {}

    public static boolean contains(StreamId stream) {
        return stream.utf8()[0] == '$'
                && (stream.equals(ERASED)
                        || stream.equals(USERS)
                        || stream.equals(RETENTION)
                        || isOfGroup(stream));
    }

    /** Returns true if the stream stores the state of a partition consumer group. */
    public static boolean isOfGroup(StreamId stream) {
        return stream.lengthBytes() > GROUP_PREFIX.length()
                && SystemStreamKind.of(stream.utf8(), stream.lengthBytes())
                        == SystemStreamKind.GROUP;
    }

    /** Returns true if the stream is a system stream and the key is the server's key for it. */
    public static boolean isOwnKey(StreamId stream, PartitionKey key) {
        return contains(stream)
                && (stream.equals(ERASED)
                        ? isKeyOfOrders(key)
                        : key.equals(
                                stream.equals(RETENTION)
                                        ? KEY_OF_RULES
                                        : stream.defaultPartitionKey()));
    }

    /** Returns true for the retention policy stream, but not for a client's stream of that name. */
    public static boolean isOfRules(StreamId stream, PartitionKey key) {
        return key.equals(KEY_OF_RULES) && stream.equals(RETENTION);
    }

    /** Returns true if the stream is a system stream and the key is not the server's key for it. */
    public static boolean isStrayKey(StreamId stream, PartitionKey key) {
        return contains(stream) && !isOwnKey(stream, key);
    }

    /** Returns the key of a partition's tombstone stream; the key's hash is the partition id. */
    public static PartitionKey keyOfOrders(int partitionId) {
        return new PartitionKey(TOMBSTONES_HIGH, TOMBSTONES_LOW | (long) partitionId << HASH_SHIFT);
    }

    /** Returns true if this is the key of any partition's tombstone stream. */
    public static boolean isKeyOfOrders(PartitionKey key) {
        return key.mostSignificantBits() == TOMBSTONES_HIGH;
    }
}
