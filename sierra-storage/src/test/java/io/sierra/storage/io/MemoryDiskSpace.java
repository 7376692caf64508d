package io.sierra.storage.io;

import java.util.concurrent.atomic.AtomicLong;

/** Room on a {@link MemoryDevice}, in the units in which file systems give it away. */
final class MemoryDiskSpace {
    static final long UNIT_BYTES = 4_096;

    private final AtomicLong freeUnits;
    private final boolean copiesOnWrite;

    private MemoryDiskSpace(long freeUnits, boolean copiesOnWrite) {
        this.freeUnits = new AtomicLong(freeUnits);
        this.copiesOnWrite = copiesOnWrite;
    }

    /** Enough room for any test. */
    static MemoryDiskSpace unlimited() {
        return unlimited(/* copiesOnWrite= */ false);
    }

    /**
     * Unlimited room.
     *
     * @param copiesOnWrite whether overwriting takes room until the next sync
     */
    static MemoryDiskSpace unlimited(boolean copiesOnWrite) {
        return new MemoryDiskSpace(1L << 28, copiesOnWrite);
    }

    boolean copiesOnWrite() {
        return copiesOnWrite;
    }

    /** Units that so many bytes take. */
    static int unitsOf(long bytes) {
        return Math.toIntExact(Math.ceilDiv(bytes, UNIT_BYTES));
    }

    long usableBytes() {
        return Math.max(0, freeUnits.get()) * UNIT_BYTES;
    }

    void setUsableBytes(long bytes) {
        freeUnits.set(bytes / UNIT_BYTES);
    }

    /** Takes one unit, if there is one. */
    boolean tryTake() {
        return freeUnits.getAndUpdate(free -> free > 0 ? free - 1 : free) > 0;
    }

    /** Takes the units already in use on a disk with files. */
    void take(int units) {
        freeUnits.addAndGet(-units);
    }

    void give(int units) {
        freeUnits.addAndGet(units);
    }
}
