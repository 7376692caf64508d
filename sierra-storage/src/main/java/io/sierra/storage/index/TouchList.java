package io.sierra.storage.index;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;

/**
 * Places in memory that will be read soon. {@link #touch} reads them in loops that have little else
 * in them: a processor that waits for memory executes a few hundred later instructions meanwhile,
 * and waits for all reads among these together. The places must have been found before, in a loop
 * of their own.
 */
public final class TouchList {
    /** Bytes that a processor reads from memory at once. */
    public static final int CACHE_LINE_BYTES = 64;

    private static final int FIRST_CAPACITY = 64;

    /**
     * Runs of places that share a memory segment, so that its bounds are checked once. Run r ends
     * before place {@code runEnds[r]}.
     */
    private MemorySegment[] runSegments = new MemorySegment[FIRST_CAPACITY];

    private int[] runEnds = new int[FIRST_CAPACITY];
    private int runCount;
    private long[] starts = new long[FIRST_CAPACITY];
    private long[] ends = new long[FIRST_CAPACITY];
    private int count;

    /** Sum that nobody needs; without it the reads could be left out. */
    @SuppressWarnings("unused")
    private long touched;

    /**
     * Adds the cache lines of these bytes, as far as they are in the segment. Places of one segment
     * that are added one after the other are read faster.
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

    /** Compares objects: another one for the same memory only begins a new run. */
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
     * Reads all places and forgets them. One byte of each comes first: then the addresses of all
     * pages are known, which takes as long as the memory itself.
     */
    public void touch() {
        try {
            touched += sum();
        } finally {
            clear();
        }
    }

    /** Adds the sum of reads that were made elsewhere for the same purpose. */
    void addTouched(long sum) {
        touched += sum;
    }

    /** The sum of one byte of each cache line. */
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

    /** Forgets all places, which must be done before a segment is unmapped. */
    public void clear() {
        Arrays.fill(runSegments, 0, runCount, MemorySegment.NULL);
        runCount = 0;
        count = 0;
    }
}
