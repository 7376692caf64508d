package io.sierra.storage.index;

/**
 * Reads an index file that maps the hashes of event ids to the events' locations in one or more
 * segments.
 */
final class EventIdIndexFile {
    private static final int KEY_WORDS = 2;

    private final IndexFile file;
    private final IndexEntrySearch search;

    EventIdIndexFile(IndexFile file) {
        this.file = file;
        this.search = new IndexEntrySearch(file, KEY_WORDS);
    }

    IndexFile file() {
        return file;
    }

    IndexEntrySearch search() {
        return search;
    }

    /** Returns the hash's newest location below a bound, or {@link FrameLocation#NONE}. */
    long newestBelow(long hash, long locationEnd) throws CorruptIndexException {
        long entry = search.floor(hash, locationEnd - 1, 0);
        if (entry < 0) return FrameLocation.NONE;
        long at = search.position(entry);
        return hash(at) == hash ? location(at) : FrameLocation.NONE;
    }

    EventIdIndexCursor cursor() {
        return new EventIdIndexFile(file.sequential()).new FileCursor();
    }

    /** Returns a cursor that re-verifies each block; see {@link IndexFile#unverified}. */
    EventIdIndexCursor copyingCursor() {
        return new EventIdIndexFile(file.unverified()).cursor();
    }

    private long hash(long at) {
        return file.longAt(at + EventIdIndexEntryLayout.HASH_OFFSET);
    }

    private long location(long at) {
        return file.longAt(at + EventIdIndexEntryLayout.LOCATION_OFFSET);
    }

    private final class FileCursor extends EventIdIndexCursor {
        private final IndexEntrySearch.Pass entries = search.pass();

        @Override
        protected boolean next() throws CorruptIndexException {
            long at = entries.next();
            if (at < 0) return false;
            setEntry(EventIdIndexFile.this.hash(at), EventIdIndexFile.this.location(at));
            return true;
        }
    }
}
