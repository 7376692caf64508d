package io.sierra.storage.index;

import java.util.Arrays;

/**
 * A batch of upcoming index lookups. {@link BucketIndex#prefetch} loads their index data into the
 * CPU caches, and locates their frames.
 *
 * <p>In a large store, each step of a lookup (filter line, entry, frame) is a cache miss. A single
 * lookup waits for one miss at a time, although the CPU can overlap a dozen. Each step is therefore
 * done for the whole batch before the next step (group prefetching; see Chen, Ailamaki, Gibbons and
 * Mowry, "Improving Hash Join Performance through Prefetching", 2004).
 *
 * <p>The results are only hints, and may be outdated immediately. Not thread-safe.
 */
public final class IndexPrefetchBatch {
    private final IndexKind[] kinds;
    private final long[] keysHigh;
    private final long[] keysLow;
    private final long[] numbers;
    private final long[] foundNumbers;
    private final long[] locations;
    private final boolean[] defaultPartitionKeys;
    private final boolean[] sealed;

    /** Per lookup: true if only the stream's last version and partition key are needed. */
    private final boolean[] endsOnly;

    /** Per lookup: the number of newest tables that can be skipped. */
    private final int[] firstTables;

    /** Per lookup: the exclusive end of the tables whose filters have been tested. */
    private final int[] testedEnd;

    /** Per lookup: a bit mask of the tables that passed the filter; bit 0 is the newest table. */
    private final long[] candidates;

    private final boolean[] lookedUp;
    private final MemoryPrefetchList places = new MemoryPrefetchList();
    private int count;

    /** Creates an empty batch. Lookups beyond {@code capacity} are silently ignored. */
    public IndexPrefetchBatch(int capacity) {
        kinds = new IndexKind[capacity];
        keysHigh = new long[capacity];
        keysLow = new long[capacity];
        numbers = new long[capacity];
        foundNumbers = new long[capacity];
        locations = new long[capacity];
        defaultPartitionKeys = new boolean[capacity];
        sealed = new boolean[capacity];
        endsOnly = new boolean[capacity];
        firstTables = new int[capacity];
        testedEnd = new int[capacity];
        candidates = new long[capacity];
        lookedUp = new boolean[capacity];
    }

    public void clear() {
        count = 0;
    }

    public int count() {
        return count;
    }

    public void addEventLookup(long idHigh, long idLow) {
        add(
                IndexKind.EVENT,
                IndexHash.ofEvent(idHigh, idLow),
                /* keyLow= */ EventIdTimestamp.of(idHigh),
                /* number= */ 0);
    }

    /** Adds a lookup of a stream's highest version at or below {@code version}. */
    public void addStreamLookup(long keyHigh, long keyLow, long version) {
        add(IndexKind.STREAM, keyHigh, keyLow, version);
    }

    /** Adds a lookup of a stream's last version and partition key, which may not need the frame. */
    public void addLastVersionLookup(long keyHigh, long keyLow) {
        add(IndexKind.STREAM, keyHigh, keyLow, Long.MAX_VALUE, /* endOnly= */ true);
    }

    /** Adds a lookup of a partition's highest sequence at or below {@code sequence}. */
    public void addPartitionLookup(int partitionId, long sequence) {
        add(IndexKind.PARTITION, IndexHash.ofPartition(partitionId), partitionId, sequence);
    }

    private void add(IndexKind kind, long keyHigh, long keyLow, long number) {
        add(kind, keyHigh, keyLow, number, /* endOnly= */ false);
    }

    private void add(IndexKind kind, long keyHigh, long keyLow, long number, boolean endOnly) {
        if (count < kinds.length) {
            kinds[count] = kind;
            keysHigh[count] = keyHigh;
            keysLow[count] = keyLow;
            numbers[count] = number;
            foundNumbers[count] = -1;
            locations[count] = FrameLocation.NONE;
            defaultPartitionKeys[count] = false;
            sealed[count] = false;
            endsOnly[count] = endOnly;
            lookedUp[count] = false;
            count++;
        }
    }

    /**
     * Returns the index of the lookup for an event id (compared by hash), or -1. The search starts
     * at index {@code from} and wraps around.
     */
    public int indexOfEvent(long idHigh, long idLow, int from) {
        return indexOf(
                IndexKind.EVENT,
                IndexHash.ofEvent(idHigh, idLow),
                /* keyLow= */ EventIdTimestamp.of(idHigh),
                from);
    }

    /** Like {@link #indexOfEvent}, for the lookup of a stream. */
    public int indexOfStream(long keyHigh, long keyLow, int from) {
        return indexOf(IndexKind.STREAM, keyHigh, keyLow, from);
    }

    private int indexOf(IndexKind kind, long keyHigh, long keyLow, int from) {
        int first = from < count ? from : 0;
        for (int i = first; i < first + count; i++) {
            int n = i < count ? i : i - count;
            if (kinds[n] == kind && keysHigh[n] == keyHigh && keysLow[n] == keyLow) {
                return n;
            }
        }
        return -1;
    }

    /** Returns true if lookup {@code n} has been performed, so that its location is valid. */
    public boolean isLookupDone(int n) {
        return n < count && lookedUp[n];
    }

    /** Returns the frame location that lookup {@code n} found, or {@link FrameLocation#NONE}. */
    public long location(int n) {
        return locations[n];
    }

    /** Returns {@link FoundEvent#hasDefaultPartitionKey} for lookup {@code n}. */
    public boolean hasDefaultPartitionKey(int n) {
        return defaultPartitionKeys[n];
    }

    /** Returns {@link FoundEvent#isInFlushedIndex} for lookup {@code n}. */
    public boolean isInFlushedIndex(int n) {
        return sealed[n];
    }

    /** Returns true if lookup {@code n} will probably have to read its frame. */
    public boolean needsFrameRead(int n) {
        boolean isEndKnown = endsOnly[n] && sealed[n] && defaultPartitionKeys[n];
        return locations[n] != FrameLocation.NONE && !isEndKnown;
    }

    /** Returns the version or sequence that lookup {@code n} found, or -1 (always for an id). */
    public long foundVersionOrSequence(int n) {
        return foundNumbers[n];
    }

    IndexKind kind(int n) {
        return kinds[n];
    }

    long keyHigh(int n) {
        return keysHigh[n];
    }

    /**
     * Returns the {@link EventIdTimestamp} of lookup {@code n}, which is the lower half of an id's
     * key.
     */
    long idTime(int n) {
        return kinds[n] == IndexKind.EVENT ? keysLow[n] : EventIdTimestamp.NONE;
    }

    long keyLow(int n) {
        return keysLow[n];
    }

    /** Returns the inclusive upper bound of the version or sequence that lookup {@code n} seeks. */
    long number(int n) {
        return numbers[n];
    }

    /** Returns true if lookup {@code n} seeks the latest number, so the newest match suffices. */
    boolean seeksLatest(int n) {
        return numbers[n] == Long.MAX_VALUE;
    }

    int firstTable(int n) {
        return firstTables[n];
    }

    void setFirstTable(int n, int table) {
        firstTables[n] = table;
    }

    int testedEnd(int n) {
        return testedEnd[n];
    }

    long candidates(int n) {
        return candidates[n];
    }

    /** Stores the Bloom filter results for {@link CandidateIndexTableIterator#startWith}. */
    void setCandidates(int n, int testedEnd, long candidates) {
        this.testedEnd[n] = testedEnd;
        this.candidates[n] = candidates;
    }

    void discardResults() {
        Arrays.fill(lookedUp, false);
    }

    void setFound(int n, long number, FoundEvent found) {
        foundNumbers[n] = number;
        locations[n] = found.location();
        defaultPartitionKeys[n] = found.hasDefaultPartitionKey();
        sealed[n] = found.isInFlushedIndex();
        lookedUp[n] = true;
    }

    /** Returns the list of memory ranges that the next prefetch step will read. */
    public MemoryPrefetchList prefetchRanges() {
        return places;
    }
}
