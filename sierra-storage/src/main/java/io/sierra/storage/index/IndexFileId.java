package io.sierra.storage.index;

import io.sierra.storage.io.DevicePath;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MappingCache.Lease;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies an index file and determines its path. The file's header repeats the identity, so that
 * a misplaced file is detected.
 *
 * @param lastSegment inclusive; equals {@code firstSegment} except in a run
 * @param part number of the segment's {@link SegmentPart}, or {@link #NO_PART}
 */
record IndexFileId(
        String bucketDirectory, IndexKind kind, int firstSegment, int lastSegment, int part) {
    /** Part number of a file that covers whole segments. */
    static final int NO_PART = -1;

    private static final Pattern PART_NAME =
            Pattern.compile(IndexPaths.PART_PREFIX + "(\\d{1,9})\\.");

    IndexFileId(String bucketDirectory, IndexKind kind, int firstSegment, int lastSegment) {
        this(bucketDirectory, kind, firstSegment, lastSegment, NO_PART);
    }

    /** Reverses {@link #path}; returns empty if the path is not that of an index file. */
    static Optional<IndexFileId> parse(String bucketDirectory, String path) {
        String directory = DevicePath.name(DevicePath.parent(path));
        int segment = SegmentId.parseDirectoryName(directory);
        Optional<SegmentRange> segments =
                segment < 0
                        ? IndexPaths.parseRunName(directory)
                        : Optional.of(new SegmentRange(segment, segment));
        Matcher partName = PART_NAME.matcher(DevicePath.name(path));
        int part = partName.lookingAt() ? Integer.parseInt(partName.group(1)) : NO_PART;
        return segments.flatMap(range ->
                Arrays.stream(IndexKind.values())
                        .map(kind ->
                                new IndexFileId(
                                        bucketDirectory, kind, range.first(), range.last(), part))
                        .filter(id -> id.path().equals(path))
                        .findFirst());
    }

    boolean isSingleSegment() {
        return firstSegment == lastSegment;
    }

    String path() {
        return IndexPaths.directory(bucketDirectory, firstSegment, lastSegment)
                + (part == NO_PART ? "/" : "/" + IndexPaths.partName(part) + ".")
                + kind.fileName();
    }

    /** Returns the path that the file has until it is completely written. */
    String temporaryPath() {
        return path() + IndexPaths.TEMPORARY_SUFFIX;
    }

    long bucketHash() {
        return IndexHash.ofName(bucketDirectory);
    }

    /** Returns the checksum seed, which makes a block from another file fail verification. */
    long seed() {
        long segments = (long) firstSegment << Integer.SIZE | lastSegment;
        return IndexHash.mix(bucketHash() + kind.magic())
                ^ IndexHash.mix(segments)
                ^ IndexHash.mix(part - NO_PART);
    }

    /**
     * Maps the file.
     *
     * @throws CorruptIndexException if the file is missing
     * @throws IOException if mapping fails, which does not imply corruption
     */
    Lease lease(MappingCache mappings) throws IOException {
        try {
            return mappings.acquire(path());
        } catch (IOException e) {
            if (!isMissing(e)) throw e;
            throw new CorruptIndexException(this, new VerifiedPageSet(0), "is missing", e);
        }
    }

    /** Returns true if the file is missing, even if another thread's error was wrapped. */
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
