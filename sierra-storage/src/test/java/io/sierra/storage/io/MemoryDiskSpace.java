package io.sierra.storage.io;

import java.util.concurrent.atomic.AtomicLong;

/** Tracks the free space of a {@link MemoryDevice}, in allocation units. */
final class MemoryDiskSpace {
    static final long UNIT_BYTES = 4_096;

    private final AtomicLong freeUnits;
    private final boolean copiesOnWrite;

    private MemoryDiskSpace(long freeUnits, boolean copiesOnWrite) {
        this.freeUnits = new AtomicLong(freeUnits);
        this.copiesOnWrite = copiesOnWrite;
    }

    static MemoryDiskSpace unlimited() {
        return unlimited(/* copiesOnWrite= */ false);
    }

    /** Returns unlimited space; copy-on-write makes overwrites take space until a sync. */
    static MemoryDiskSpace unlimited(boolean copiesOnWrite) {
        return new MemoryDiskSpace(1L << 28, copiesOnWrite);
    }

    boolean copiesOnWrite() {
        return copiesOnWrite;
    }

    /** Returns the number of allocation units that this many bytes need. */
    static int unitsOf(long bytes) {
        return Math.toIntExact(Math.ceilDiv(bytes, UNIT_BYTES));
    }

    long usableBytes() {
        return Math.max(0, freeUnits.get()) * UNIT_BYTES;
    }

    void setUsableBytes(long bytes) {
        freeUnits.set(bytes / UNIT_BYTES);
    }

    /** Allocates one unit; returns false if the disk is full. */
    boolean tryTake() {
        return freeUnits.getAndUpdate(free -> free > 0 ? free - 1 : free) > 0;
    }

    /** Accounts for units that existing files already use, even beyond the free space. */
    void take(int units) {
        freeUnits.addAndGet(-units);
    }

    void release(int units) {
        freeUnits.addAndGet(units);
    }
}
