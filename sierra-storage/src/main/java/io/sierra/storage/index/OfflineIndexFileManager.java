package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Rebuilds and deletes the index files of a bucket that is not open. */
public final class OfflineIndexFileManager {
    private final IndexTableStore store;

    /** Creates an instance for a bucket directory, which rebuilds indexes from {@code frames}. */
    public OfflineIndexFileManager(
            Device device,
            MappingCache mappings,
            String bucketDirectory,
            SegmentEventSource frames) {
        this.store = new IndexTableStore(device, mappings, bucketDirectory, frames, () -> false);
    }

    /**
     * Returns true if a segment has any index file, even a corrupt one, or is covered by a run.
     * This proves that the segment was sealed: it is indexed only after its successor is durable.
     */
    public static boolean hasIndexFiles(Device device, String bucketDirectory, int segment)
            throws IOException {
        // Only the file names matter here; the contents may be corrupt.
        List<String> names = device.list(IndexPaths.directory(bucketDirectory, segment, segment));
        return Arrays.stream(IndexKind.values()).map(IndexKind::fileName).anyMatch(names::contains)
                || names.contains(RecoveryBookmarkFiles.END)
                || mergedIndexRangeOf(device, bucketDirectory, segment).isPresent();
    }

    /** Returns the longest run, complete or not, that covers a segment. */
    public static Optional<SegmentRange> mergedIndexRangeOf(
            Device device, String bucketDirectory, int segment) throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory).stream()
                .filter(run -> run.contains(segment))
                .findFirst();
    }

    /**
     * Deletes a segment's event index, so that the next startup rebuilds the segment's indexes. The
     * other index files remain as proof that the segment was sealed.
     */
    public static void deleteEventIdIndex(Device device, String bucketDirectory, int segment)
            throws IOException {
        device.delete(new IndexFileId(bucketDirectory, IndexKind.EVENT, segment, segment).path());
        device.syncDirectory(IndexPaths.directory(bucketDirectory, segment, segment));
    }

    /** Deletes the index files of all parts, so that the next startup scans their frames. */
    public static void deletePartIndexes(Device device, String bucketDirectory) throws IOException {
        for (int segment : SegmentId.numbersIn(device, bucketDirectory + "/segments")) {
            new RecoveryBookmarkFiles(device, bucketDirectory, segment).deleteParts();
        }
    }

    /** Deletes the matching runs. Their segments must be reindexed; startup merges them again. */
    public void deleteMergedIndexes(Predicate<SegmentRange> shouldDelete) throws IOException {
        for (SegmentRange run : store.listRuns()) {
            if (shouldDelete.test(run)) store.deleteRun(run);
        }
    }

    /** Like {@link #rebuild}, with a limit for the events on the heap. */
    public void build(int segmentNumber, int maxHeapEvents) throws IOException {
        store.build(segmentNumber, maxHeapEvents).discard();
    }

    /** Returns the version of the index files that this release reads and writes. */
    public static int formatVersion() {
        return IndexFileHeader.VERSION;
    }

    /**
     * Returns true if a segment's own index has an entry for any of the streams.
     *
     * @param keys the high and the low half of each stream's key
     */
    public boolean containsAnyStream(int segmentNumber, long[] keys) throws IOException {
        IndexTable table = store.open(new SegmentRange(segmentNumber, segmentNumber));
        try {
            for (int at = 0; at < keys.length; at += 2) {
                if (table.series(IndexKind.STREAM).lastNumber(keys[at], keys[at + 1]) >= 0) {
                    return true;
                }
            }
            return false;
        } finally {
            table.discard();
        }
    }

    /** Rebuilds the index of a sealed segment, replacing each file atomically. */
    public void rebuild(int segmentNumber) throws IOException {
        store.deleteTemporaries(segmentNumber);
        store.rebuild(segmentNumber, SegmentPart.WHOLE, _ -> {}).discard();
    }
}
