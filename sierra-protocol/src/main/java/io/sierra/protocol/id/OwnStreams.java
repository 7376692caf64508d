package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * Streams that the server keeps for itself, and the partition keys that it gives them.
 *
 * <p>Every other stream has the key of its first event in a partition. Earlier releases let anybody
 * begin one of these with a <em>stray</em> key, too, which shut the server out. So the server's key
 * takes such a stream over: its events follow the stray ones, with the next versions, and each key
 * shows its own events.
 */
public final class OwnStreams {
    /** Stream with the orders to erase events; each partition has one. */
    public static final StreamId ERASED = StreamId.of("$erased");

    /** Stream with the users. */
    public static final StreamId USERS = StreamId.of("$users");

    /** Stream with the rules for how long events stay, under {@link #KEY_OF_RULES}. */
    public static final StreamId RETENTION = StreamId.of("$retention");

    /** Key that no name has: earlier releases let clients have a stream {@link #RETENTION}. */
    public static final PartitionKey KEY_OF_RULES =
            new PartitionKey(0x7265_7461_696e_8000L, Long.MIN_VALUE);

    /** Beginning of the name of each group's stream. */
    public static final String GROUP_PREFIX = "$group-";

    private static final byte[] GROUP_PREFIX_UTF8 = GROUP_PREFIX.getBytes(UTF_8);

    /** Version and variant of a UUID that is made by a rule of its own. */
    private static final long ORDERS_HIGH = 0x6572_6173_6564_8000L;

    private static final long ORDERS_LOW = Long.MIN_VALUE;
    private static final int HASH_SHIFT = 46;

    private OwnStreams() {}

    /** Whether this is one of them. */
    public static boolean contains(StreamId stream) {
        return stream.utf8()[0] == '$'
                && (stream.equals(ERASED)
                        || stream.equals(USERS)
                        || stream.equals(RETENTION)
                        || isOfGroup(stream));
    }

    /** Whether this is the stream of a group. */
    public static boolean isOfGroup(StreamId stream) {
        int length = GROUP_PREFIX_UTF8.length;
        return stream.lengthBytes() > length
                && Arrays.equals(stream.utf8(), 0, length, GROUP_PREFIX_UTF8, 0, length);
    }

    /** Whether this is one of them, with the key that the server gives it. */
    public static boolean isOwnKey(StreamId stream, PartitionKey key) {
        return contains(stream)
                && (stream.equals(ERASED)
                        ? isKeyOfOrders(key)
                        : key.equals(
                                stream.equals(RETENTION)
                                        ? KEY_OF_RULES
                                        : stream.defaultPartitionKey()));
    }

    /** Whether this is the stream of the rules, and not one of a client with that name. */
    public static boolean isOfRules(StreamId stream, PartitionKey key) {
        return key.equals(KEY_OF_RULES) && stream.equals(RETENTION);
    }

    /** Whether this is one of them, with another key than the server gives it. */
    public static boolean isStrayKey(StreamId stream, PartitionKey key) {
        return contains(stream) && !isOwnKey(stream, key);
    }

    /** Key of {@link #ERASED} in a partition, with the partition as its hash. */
    public static PartitionKey keyOfOrders(int partitionId) {
        return new PartitionKey(ORDERS_HIGH, ORDERS_LOW | (long) partitionId << HASH_SHIFT);
    }

    /** Whether this is the key of {@link #ERASED} in some partition. */
    public static boolean isKeyOfOrders(PartitionKey key) {
        return key.mostSignificantBits() == ORDERS_HIGH;
    }
}
