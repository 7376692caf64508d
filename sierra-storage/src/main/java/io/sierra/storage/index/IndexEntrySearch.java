package io.sierra.storage.index;

/**
 * Finds entries in a sorted index file by interpolation, followed by a galloping search.
 *
 * <p>An entry starts with a sort key of two or three unsigned longs, the first of which is
 * uniformly distributed, so interpolating among the few entries of a filter line comes close. With
 * skewed keys (few partitions in many segments) the cost is that of a binary search. Floating-point
 * interpolation is no faster.
 */
final class IndexEntrySearch {
    private static final int FIRST_STEP = 1;

    /** Nearly all keys lie within this many entries of their interpolated position. */
    private static final int MAX_GUESS_ERROR = 5;

    private final IndexFile file;
    private final int keyWords;
    private final long start;
    private final long count;
    private final long lineCount;
    private final int entryLength;

    /** Creates a search for a file whose sort keys have {@code keyWords} (2 or 3) longs. */
    IndexEntrySearch(IndexFile file, int keyWords) {
        IndexFileHeader header = file.header();
        this.file = file;
        this.keyWords = keyWords;
        this.start = header.entriesOffset();
        this.count = header.entryCount();
        this.lineCount = header.filterLineCount();
        this.entryLength = header.id().kind().entryLength();
    }

    /** Returns the index of the last entry at or below the key, or -1 if there is none. */
    long floor(long word0, long word1, long word2) throws CorruptIndexException {
        long line = BloomFilterCacheLine.number(word0, lineCount);
        long low = file.firstEntry(line);
        long high = file.firstEntry(line + 1);
        if (low < 0 || low > high || high > count) {
            throw file.corrupt(
                    "filter line " + line + " has invalid entry range " + low + " to " + high);
        }
        if (low == high) {
            return low - 1;
        }
        long guess = interpolate(word0, low, high);
        return isAtMost(guess, word0, word1, word2)
                ? gallopUp(guess + 1, high, word0, word1, word2)
                : gallopDown(low, guess, word0, word1, word2);
    }

    /** Adds the probable position of a key's entries to a prefetch list. */
    void addEntries(long word0, MemoryPrefetchList touchList) throws CorruptIndexException {
        long line = BloomFilterCacheLine.number(word0, lineCount);
        long low = file.firstEntry(line);
        // A corrupt file may hold any value here; the actual search reports the corruption.
        long high = Math.max(low, file.firstEntry(line + 1));
        long guess = Math.clamp(interpolate(word0, low, high), 0, count - 1);
        file.prefetch(
                start + Math.max(0, guess - MAX_GUESS_ERROR) * entryLength,
                start + (guess + MAX_GUESS_ERROR) * entryLength,
                touchList);
    }

    /** Estimates a key's entry index within its filter line's entries, low to high. */
    private long interpolate(long word0, long low, long high) {
        return low + BloomFilterCacheLine.expectedEntry(word0, lineCount, high - low);
    }

    /** Searches upwards from {@code low}; the first greater entry is in [low, high]. */
    private long gallopUp(long low, long high, long word0, long word1, long word2)
            throws CorruptIndexException {
        for (long step = FIRST_STEP; low + step < high; step *= 2) {
            if (!isAtMost(low + step, word0, word1, word2)) {
                return bisect(low, low + step, word0, word1, word2);
            }
            low += step + 1;
        }
        return bisect(low, high, word0, word1, word2);
    }

    private long gallopDown(long low, long high, long word0, long word1, long word2)
            throws CorruptIndexException {
        for (long step = FIRST_STEP; high - step > low; step *= 2) {
            if (isAtMost(high - step, word0, word1, word2)) {
                return bisect(high - step + 1, high, word0, word1, word2);
            }
            high -= step;
        }
        return bisect(low, high, word0, word1, word2);
    }

    private long bisect(long low, long high, long word0, long word1, long word2)
            throws CorruptIndexException {
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (isAtMost(middle, word0, word1, word2)) low = middle + 1;
            else high = middle;
        }
        return low - 1;
    }

    private boolean isAtMost(long entry, long word0, long word1, long word2)
            throws CorruptIndexException {
        long position = position(entry);
        int order = Long.compareUnsigned(file.longAt(position), word0);
        if (order == 0) {
            order = Long.compareUnsigned(file.longAt(position + Long.BYTES), word1);
        }
        if (order == 0 && keyWords > 2) {
            order = Long.compareUnsigned(file.longAt(position + 2 * Long.BYTES), word2);
        }
        return order <= 0;
    }

    Pass pass() {
        return new Pass();
    }

    /** Visits the entries in order, and loads and verifies them a page at a time. */
    final class Pass {
        private final IndexFile.Window window = file.new Window();
        private long entry;

        /** Returns the file position of the next entry, or -1 at the end. */
        long next() throws CorruptIndexException {
            return entry == count
                    ? -1
                    : window.position(start + entry++ * entryLength, entryLength);
        }
    }

    /** Returns the file position of an entry, after loading and verifying the entry. */
    long position(long entry) throws CorruptIndexException {
        return file.position(start + entry * entryLength, entryLength);
    }
}
