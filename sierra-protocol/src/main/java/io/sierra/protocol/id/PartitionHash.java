package io.sierra.protocol.id;

/**
 * The 16 bits of a UUID that select a partition: bits 61 to 46, right after the RFC 9562 variant. A
 * partition key and the event ids generated for it share these bits, in any UUID version.
 */
final class PartitionHash {
    private static final int SHIFT = 46;
    private static final long MASK = 0xFFFFL << SHIFT;

    private PartitionHash() {}

    /** Extracts the hash, 0 to 65535, from the low 64 bits of a UUID. */
    static int of(long leastSignificantBits) {
        return (int) ((leastSignificantBits & MASK) >>> SHIFT);
    }

    /** Returns the low 64 bits of a UUID with the hash replaced. */
    static long with(long leastSignificantBits, int hash) {
        return (leastSignificantBits & ~MASK) | ((long) hash << SHIFT);
    }
}
