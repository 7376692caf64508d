package io.sierra.storage.index;

/** Reads the event index of a segment or run, which maps event id hashes to locations. */
final class EventIndexFile {
    private static final int KEY_WORDS = 2;

    private final IndexFile file;
    private final IndexEntrySearch search;

    EventIndexFile(IndexFile file) {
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

    EventCursor cursor() {
        return new EventIndexFile(file.sequential()).new FileCursor();
    }

    /** Returns a cursor that re-verifies each block; see {@link IndexFile#unverified}. */
    EventCursor copyingCursor() {
        return new EventIndexFile(file.unverified()).cursor();
    }

    private long hash(long at) {
        return file.longAt(at + EventEntry.HASH_OFFSET);
    }

    private long location(long at) {
        return file.longAt(at + EventEntry.LOCATION_OFFSET);
    }

    private final class FileCursor implements EventCursor {
        private final IndexEntrySearch.Pass entries = search.pass();
        private long hash;
        private long location;

        @Override
        public boolean next() throws CorruptIndexException {
            long at = entries.next();
            if (at < 0) return false;
            hash = EventIndexFile.this.hash(at);
            location = EventIndexFile.this.location(at);
            return true;
        }

        @Override
        public long hash() {
            return hash;
        }

        @Override
        public long location() {
            return location;
        }
    }
}
