package io.sierra.storage.index;

/**
 * Reads a <i>position index</i> file, which maps a stream and a version, or a partition and a
 * sequence, to the location of that event on disk.
 */
final class PositionIndexFile {
    private static final int KEY_WORDS = 3;

    /** Sentinel position for an entry that does not exist. */
    private static final long NONE = -1;

    private final IndexFile file;
    private final IndexEntrySearch search;
    private final long postingsOffset;
    private final long postingCount;

    PositionIndexFile(IndexFile file) {
        this.file = file;
        this.search = new IndexEntrySearch(file, KEY_WORDS);
        this.postingsOffset = file.header().postingsOffset();
        this.postingCount = file.header().postingCount();
    }

    IndexFile file() {
        return file;
    }

    IndexEntrySearch search() {
        return search;
    }

    /** Returns a stream's last version or a partition's last sequence, or -1 if absent. */
    long lastNumber(long keyHigh, long keyLow) throws CorruptIndexException {
        long at = find(keyHigh, keyLow, Long.MAX_VALUE);
        return at == NONE ? -1 : firstNumber(at) + count(at) - 1;
    }

    /** Returns the last version or sequence up to {@code number}, or -1; fills {@code found}. */
    long lastNumberUpTo(long keyHigh, long keyLow, long number, FoundEvent found)
            throws CorruptIndexException {
        long at = find(keyHigh, keyLow, number);
        if (at == NONE) return -1;
        long first = firstNumber(at);
        int count = count(at);
        long index = Math.min(number - first, count - 1);
        long location = FrameLocation.ofUnits(segmentNumber(at), units(at, index, count));
        found.set(location, hasDefaultPartitionKey(at), /* isSealed= */ true);
        found.setNumbersInSegment(first, count);
        return first + index;
    }

    /** Returns the lowest version or sequence from {@code number} on, or -1. */
    long firstNumberFrom(long keyHigh, long keyLow, long number) throws CorruptIndexException {
        long entry = search.floor(keyHigh, keyLow, number);
        long at = positionOf(entry, keyHigh, keyLow);
        if (at != NONE && number < firstNumber(at) + count(at)) {
            return number;
        }
        long next = positionOf(entry + 1, keyHigh, keyLow);
        return next == NONE ? -1 : firstNumber(next);
    }

    /**
     * Stores the location of each indexed number n in [first, end) at {@code locations[n - first]}.
     *
     * @return the lowest number of the series found, or {@code end}; if the result is above {@code
     *     first}, older indexes may contain the remaining numbers
     */
    long locate(long keyHigh, long keyLow, long first, long end, long[] locations)
            throws CorruptIndexException {
        long oldest = end;
        long entry = search.floor(keyHigh, keyLow, end - 1);
        for (; oldest > first; entry--) {
            long at = positionOf(entry, keyHigh, keyLow);
            if (at == NONE) return oldest;
            oldest = firstNumber(at);
            int count = count(at);
            int segment = segmentNumber(at);
            long from = Math.max(first, oldest);
            long to = Math.min(end, oldest + count);
            for (long number = from; number < to; number++) {
                int units = units(at, number - oldest, count);
                locations[(int) (number - first)] = FrameLocation.ofUnits(segment, units);
            }
        }
        return oldest;
    }

    /** Returns true if a series with this upper key half has events in the segment. */
    boolean hasEntry(long keyHigh, int segment) throws CorruptIndexException {
        for (long entry = search.floor(keyHigh, -1, Long.MAX_VALUE); entry >= 0; entry--) {
            long at = search.position(entry);
            if (file.longAt(at + PositionIndexEntryLayout.KEY_HIGH_OFFSET) != keyHigh) return false;
            if (segmentNumber(at) == segment) return true;
        }
        return false;
    }

    /** Visits each number of a segment with its frame offset, sorted by key, then number. */
    void forEach(int segment, IndexCheck.NumberVisitor visitor) throws CorruptIndexException {
        FileCursor cursor = sequentialCursor();
        while (cursor.next()) {
            if (cursor.segmentNumber() != segment) continue;
            for (int index = 0; index < cursor.eventCount(); index++) {
                long location =
                        FrameLocation.ofUnits(
                                cursor.segmentNumber(), cursor.frameOffsetUnits(index));
                visitor.visit(
                        cursor.keyHigh(),
                        cursor.keyLow(),
                        cursor.firstVersionOrSequence() + index,
                        FrameLocation.fileOffset(location));
            }
        }
    }

    /** Returns the position of the series' last entry that starts at or before {@code number}. */
    private long find(long keyHigh, long keyLow, long number) throws CorruptIndexException {
        return positionOf(search.floor(keyHigh, keyLow, number), keyHigh, keyLow);
    }

    /** Returns an entry's position, or {@link #NONE} if it is out of range or has another key. */
    private long positionOf(long entry, long keyHigh, long keyLow) throws CorruptIndexException {
        if (entry < 0 || entry >= file.header().entryCount()) return NONE;
        long at = search.position(entry);
        return file.longAt(at + PositionIndexEntryLayout.KEY_HIGH_OFFSET) == keyHigh
                        && file.longAt(at + PositionIndexEntryLayout.KEY_LOW_OFFSET) == keyLow
                ? at
                : NONE;
    }

    private long firstNumber(long at) {
        return file.longAt(at + PositionIndexEntryLayout.FIRST_NUMBER_OFFSET);
    }

    private int count(long at) throws CorruptIndexException {
        int count = file.intAt(at + PositionIndexEntryLayout.COUNT_OFFSET);
        if (count < 1) throw file.corrupt("the entry at " + at + " has invalid count " + count);
        return count;
    }

    private boolean hasDefaultPartitionKey(long at) {
        int flags = file.intAt(at + PositionIndexEntryLayout.FLAGS_OFFSET);
        return (flags & PositionIndexEntryLayout.DEFAULT_PARTITION_KEY) != 0;
    }

    private int segmentNumber(long at) throws CorruptIndexException {
        IndexFileId id = file.header().id();
        int segment = FrameLocation.segmentNumber(lastLocation(at));
        if (segment < id.firstSegment() || segment > id.lastSegment()) {
            throw file.corrupt("the entry at " + at + " has invalid segment " + segment);
        }
        return segment;
    }

    /** Returns the frame offset, in 8-byte units, of the entry's event at {@code index}. */
    private int units(long at, long index, int count) throws CorruptIndexException {
        return index == count - 1 ? (int) lastLocation(at) : file.getInt(postingOffset(at, index));
    }

    private long postingOffset(long at, long index) throws CorruptIndexException {
        long posting = file.longAt(at + PositionIndexEntryLayout.FIRST_POSTING_OFFSET) + index;
        if (posting < 0 || posting >= postingCount) {
            throw file.corrupt("the entry at " + at + " has invalid posting " + posting);
        }
        return postingsOffset + posting * Integer.BYTES;
    }

    private long lastLocation(long at) {
        return file.longAt(at + PositionIndexEntryLayout.LAST_LOCATION_OFFSET);
    }

    PositionIndexCursor cursor() {
        return sequentialCursor();
    }

    private FileCursor sequentialCursor() {
        PositionIndexFile view = new PositionIndexFile(file.sequential());
        return view.new FileCursor(view.search.pass()::next);
    }

    /**
     * Like {@link #copyingCursor}, for the entries of some segments. Skips the other entries of
     * each series by bisection, which suits the few long series of a partition index.
     */
    PositionIndexCursor copyingCursor(SegmentRange segments) {
        IndexFileId id = file.header().id();
        if (segments.contains(new SegmentRange(id.firstSegment(), id.lastSegment()))) {
            return copyingCursor();
        }
        PositionIndexFile view = new PositionIndexFile(file.unverified());
        return view.new FileCursor(view.new SegmentPass(segments));
    }

    /** Returns a cursor that re-verifies each block; see {@link IndexFile#unverified}. */
    PositionIndexCursor copyingCursor() {
        return new PositionIndexFile(file.unverified()).cursor();
    }

    private interface Positions {
        /** Returns the file position of the next entry, or -1 at the end. */
        long next() throws CorruptIndexException;
    }

    /** Visits the entries of some segments. The segments of one series ascend with its numbers. */
    private final class SegmentPass implements Positions {
        private final SegmentRange segments;
        private long entry;

        SegmentPass(SegmentRange segments) {
            this.segments = segments;
        }

        @Override
        public long next() throws CorruptIndexException {
            while (entry < file.header().entryCount()) {
                long at = search.position(entry);
                int segment = segmentNumber(at);
                if (segments.contains(segment)) {
                    entry++;
                    return at;
                }
                long keyHigh = file.longAt(at + PositionIndexEntryLayout.KEY_HIGH_OFFSET);
                long keyLow = file.longAt(at + PositionIndexEntryLayout.KEY_LOW_OFFSET);
                long seriesEnd = Math.max(entry, search.floor(keyHigh, keyLow, Long.MAX_VALUE)) + 1;
                entry = segment > segments.last() ? seriesEnd : firstWanted(entry, seriesEnd);
            }
            return NONE;
        }

        /**
         * Returns the first entry after {@code early} that is in no earlier segment, or the end.
         */
        private long firstWanted(long early, long end) throws CorruptIndexException {
            long low = early + 1;
            long high = end;
            while (low < high) {
                long middle = (low + high) >>> 1;
                if (segmentNumber(search.position(middle)) < segments.first()) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }
    }

    private final class FileCursor extends PositionIndexCursor {
        private final Positions entries;
        private final IndexFile.Window postings = file.new Window();
        private long at;

        FileCursor(Positions entries) {
            this.entries = entries;
        }

        @Override
        protected boolean next() throws CorruptIndexException {
            at = entries.next();
            if (at < 0) return false;
            keyHigh = file.longAt(at + PositionIndexEntryLayout.KEY_HIGH_OFFSET);
            keyLow = file.longAt(at + PositionIndexEntryLayout.KEY_LOW_OFFSET);
            firstNumber = PositionIndexFile.this.firstNumber(at);
            hasDefaultPartitionKey = PositionIndexFile.this.hasDefaultPartitionKey(at);
            count = PositionIndexFile.this.count(at);
            segmentNumber = PositionIndexFile.this.segmentNumber(at);
            return true;
        }

        @Override
        int frameOffsetUnits(int index) throws CorruptIndexException {
            return index == count - 1
                    ? (int) lastLocation(at)
                    : file.intAt(postings.position(postingOffset(at, index), Integer.BYTES));
        }
    }
}
