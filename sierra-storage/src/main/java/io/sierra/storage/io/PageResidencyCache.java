package io.sierra.storage.io;

import java.util.concurrent.TimeUnit;

/**
 * Remembers for a moment which mapped pages are in memory, so that most accesses need no system
 * call. One direct-mapped table serves all files, so its size is independent of the data.
 *
 * <p>The fields are not synchronized: a lost update costs only another system call. An entry
 * describes a chunk of 32 pages. Its upper bits hold a tag of the chunk's key and the current
 * epoch, so starting an epoch invalidates all entries.
 */
final class PageResidencyCache {
    /** The state of a chunk that has not been examined in this epoch. */
    static final long UNKNOWN = 0;

    /** State flag of every examined chunk. The low 32 bits are the pages known to be resident. */
    static final long EXAMINED = 1L << 32;

    /** State flag of a chunk that has been requested ahead of a scan. */
    static final long READ_AHEAD = 1L << 33;

    private static final int STATE_BITS = 34;
    private static final int SLOT_BITS = 16;
    private static final long TAG_MULTIPLIER = 0x9E3779B1L;

    private static final long EPOCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** While reads go to the disk, the kernel may also be evicting pages quickly. */
    private static final long EPOCH_WITH_MISSES_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Many updates without a miss mean a large working set that fits, and is costly to recheck. */
    private static final long BUSY_EPOCH_NANOS = TimeUnit.SECONDS.toNanos(8);

    private static final int BUSY_UPDATES = 4_096;

    private static final long[] ENTRIES = new long[1 << SLOT_BITS];

    private static int epoch;
    private static int updates;
    private static long epochStartNanos = System.nanoTime();
    private static boolean hasMisses;

    private PageResidencyCache() {}

    static long stateOf(long key) {
        long state = ENTRIES[slotOf(key)] ^ tagOf(key);
        return state >>> STATE_BITS == 0 ? state : UNKNOWN;
    }

    /** Adds flags and pages to the state of a chunk. */
    static void add(long key, long flags, int residentPages) {
        if (updates < BUSY_UPDATES) {
            updates++;
        }
        ENTRIES[slotOf(key)] =
                tagOf(key) | stateOf(key) | flags | Integer.toUnsignedLong(residentPages);
    }

    private static int slotOf(long key) {
        return (int) key & (ENTRIES.length - 1);
    }

    private static long tagOf(long key) {
        return ((key >>> SLOT_BITS) * TAG_MULTIPLIER + epoch) << STATE_BITS;
    }

    /** Starts a new epoch if the current epoch is over. */
    static void expire(long nowNanos) {
        if (Math.abs(nowNanos - epochStartNanos) > epochNanos()) {
            epochStartNanos = nowNanos;
            hasMisses = false;
            updates = 0;
            epoch++;
        }
    }

    private static long epochNanos() {
        if (hasMisses) {
            return EPOCH_WITH_MISSES_NANOS;
        }
        return updates < BUSY_UPDATES ? EPOCH_NANOS : BUSY_EPOCH_NANOS;
    }

    static void recordMiss() {
        if (!hasMisses) {
            hasMisses = true; // an unconditional write would invalidate the readers' cache line
        }
    }

    /** Returns true if a page had to be read from the disk in this epoch. */
    static boolean hasMisses() {
        return hasMisses;
    }
}
