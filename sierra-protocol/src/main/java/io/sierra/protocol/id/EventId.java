package io.sierra.protocol.id;

import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** The UUID of an event. Clients may choose any UUID; generated ids embed the partition hash. */
public record EventId(long mostSignificantBits, long leastSignificantBits) {
    private static final long VERSION_MASK = 0xF000L;
    private static final long VERSION_7 = 0x7000L;
    private static final long VERSION_8 = 0x8000L;
    private static final long VARIANT = 0x8000_0000_0000_0000L;
    private static final long LOW_MASK = (1L << 46) - 1;
    private static final long RANDOM_HIGH_MASK = 0xFFFL;

    public static EventId of(UUID uuid) {
        return new EventId(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
    }

    /**
     * A new id in the layout of RFC 9562 version 7: 48 bits of milliseconds, 12 random bits, and
     * after the variant the 16 bits of {@code partitionHash} and 46 random bits.
     *
     * @param unixMillis 0 to 2^48 - 1
     * @param partitionHash 0 to 65535
     */
    public static EventId generate(long unixMillis, int partitionHash, RandomGenerator random) {
        long high = (unixMillis << 16) | VERSION_7 | (random.nextLong() >>> 52 & RANDOM_HIGH_MASK);
        long low = VARIANT | (random.nextLong() & LOW_MASK);
        return new EventId(high, PartitionHash.with(low, partitionHash));
    }

    /**
     * Derives a deterministic id from a content digest, in the layout of RFC 9562 version 8. The
     * partition hash is placed as in {@link #generate}, so the server searches the right partition
     * first.
     *
     * @param digest of the content; at least 16 bytes
     * @param partitionHash 0 to 65535
     */
    public static EventId derive(byte[] digest, int partitionHash) {
        ByteBuffer bits = ByteBuffer.wrap(digest);
        long high = (bits.getLong() & ~VERSION_MASK) | VERSION_8;
        long low = VARIANT | (bits.getLong() & LOW_MASK);
        return new EventId(high, PartitionHash.with(low, partitionHash));
    }

    /** Returns the embedded partition hash, 0 to 65535; meaningful only for generated ids. */
    public int hash() {
        return PartitionHash.of(leastSignificantBits);
    }

    public UUID toUuid() {
        return new UUID(mostSignificantBits, leastSignificantBits);
    }

    @Override
    public String toString() {
        return toUuid().toString();
    }
}
