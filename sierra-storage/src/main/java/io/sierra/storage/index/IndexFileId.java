package io.sierra.storage.index;

import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MappingCache.Lease;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/**
 * Identity of an index file, given by its place. The file holds it too, so that one in the wrong
 * place is noticed.
 *
 * @param bucketDirectory on the device
 * @param firstSegment first segment that it covers
 * @param lastSegment last one, inclusive; the same for the index of one segment
 * @param part number of the {@link Part} of that segment, or {@link #NO_PART}
 */
record IndexFileId(
        String bucketDirectory, IndexKind kind, int firstSegment, int lastSegment, int part) {
    /** Stands for all events of the segments. */
    static final int NO_PART = -1;

    IndexFileId(String bucketDirectory, IndexKind kind, int firstSegment, int lastSegment) {
        this(bucketDirectory, kind, firstSegment, lastSegment, NO_PART);
    }

    boolean isOfOneSegment() {
        return firstSegment == lastSegment;
    }

    String path() {
        return IndexPaths.directory(bucketDirectory, firstSegment, lastSegment)
                + (part == NO_PART ? "/" : "/" + IndexPaths.partName(part) + ".")
                + kind.fileName();
    }

    /** Name while it is written. */
    String temporaryPath() {
        return path() + IndexPaths.TEMPORARY_SUFFIX;
    }

    long bucketHash() {
        return IndexHash.ofName(bucketDirectory);
    }

    /** Seed of every checksum, so that a block of another file does not verify. */
    long seed() {
        long segments = (long) firstSegment << Integer.SIZE | lastSegment;
        return IndexHash.mix(bucketHash() + kind.magic())
                ^ IndexHash.mix(segments)
                ^ IndexHash.mix(part - NO_PART);
    }

    /**
     * Maps the file.
     *
     * @throws CorruptIndexException if it is missing
     * @throws IOException if it cannot be mapped, which does not prove it bad
     */
    Lease lease(MappingCache mappings) throws IOException {
        try {
            return mappings.acquire(path());
        } catch (IOException e) {
            if (!isMissing(e)) throw e;
            throw new CorruptIndexException(this, new VerifiedBlockSet(0), "is missing", e);
        }
    }

    /** Searches the causes: a thread that waited for another one's mapping gets that exception. */
    private static boolean isMissing(IOException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NoSuchFileException) return true;
        }
        return false;
    }

    @Override
    public String toString() {
        return path();
    }
}
