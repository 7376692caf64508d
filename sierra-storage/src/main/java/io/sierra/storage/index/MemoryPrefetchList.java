package io.sierra.storage.index;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;

/**
 * A list of memory ranges to prefetch into the CPU caches. {@link #prefetchAll} reads them in tight
 * loops, so that the cache misses overlap: a stalled CPU looks ahead only a few hundred
 * instructions. The addresses must therefore be computed beforehand, in a separate loop.
 */
public final class MemoryPrefetchList {
    public static final int CACHE_LINE_BYTES = 64;

    private static final int FIRST_CAPACITY = 64;

    /**
     * Groups consecutive ranges of the same memory segment, so that its bounds are checked once.
     * Group r ends before range {@code runEnds[r]}.
     */
    private MemorySegment[] runSegments = new MemorySegment[FIRST_CAPACITY];

    private int[] runEnds = new int[FIRST_CAPACITY];
    private int runCount;
    private long[] starts = new long[FIRST_CAPACITY];
    private long[] ends = new long[FIRST_CAPACITY];
    private int count;

    /** Accumulates the bytes read, so that the JIT compiler cannot eliminate the reads. */
    @SuppressWarnings("unused")
    private long touched;

    /**
     * Adds the cache lines of a byte range, clamped to the segment. Consecutive ranges of the same
     * segment are read faster.
     */
    public void add(MemorySegment segment, long start, long end) {
        long first = Math.max(0, start) / CACHE_LINE_BYTES * CACHE_LINE_BYTES;
        long last = Math.min(end, segment.byteSize());
        if (first >= last) {
            return;
        }
        if (count == starts.length) {
            starts = Arrays.copyOf(starts, 2 * count);
            ends = Arrays.copyOf(ends, 2 * count);
        }
        starts[count] = first;
        ends[count] = last;
        count++;
        if (runCount == 0 || !isLastSegment(segment)) {
            addRun(segment);
        }
        runEnds[runCount - 1] = count;
    }

    /** Returns true if the last added range is in the same memory segment object. */
    @SuppressWarnings({"MemorySegmentReferenceEquality", "ReferenceEquality"})
    private boolean isLastSegment(MemorySegment segment) {
        return runSegments[runCount - 1] == segment;
    }

    private void addRun(MemorySegment segment) {
        if (runCount == runSegments.length) {
            runSegments = Arrays.copyOf(runSegments, 2 * runCount);
            runEnds = Arrays.copyOf(runEnds, 2 * runCount);
        }
        runSegments[runCount++] = segment;
    }

    /**
     * Reads all ranges and clears the list. The first byte of each range is read first, to overlap
     * the TLB misses, which cost as much as the cache misses.
     */
    public void prefetchAll() {
        try {
            touched += sum();
        } finally {
            clear();
        }
    }

    /** Accumulates the result of prefetch reads made elsewhere, so that they are not eliminated. */
    void addTouched(long sum) {
        touched += sum;
    }

    /** Reads one byte of each cache line, and returns the sum. */
    long sum() {
        long sum = 0;
        for (int r = 0, i = 0; r < runCount; r++) {
            MemorySegment segment = runSegments[r];
            for (int end = runEnds[r]; i < end; i++) {
                sum += segment.get(ValueLayout.JAVA_BYTE, starts[i]);
            }
        }
        for (int r = 0, i = 0; r < runCount; r++) {
            MemorySegment segment = runSegments[r];
            for (int end = runEnds[r]; i < end; i++) {
                for (long at = starts[i] + CACHE_LINE_BYTES; at < ends[i]; at += CACHE_LINE_BYTES) {
                    sum += segment.get(ValueLayout.JAVA_BYTE, at);
                }
            }
        }
        return sum;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Clears the list. Must be called before any listed segment is unmapped. */
    public void clear() {
        Arrays.fill(runSegments, 0, runCount, MemorySegment.NULL);
        runCount = 0;
        count = 0;
    }
}
