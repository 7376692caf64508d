package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Rebuilds the index files of a bucket that nobody has open. */
public final class IndexFiles {
    private final IndexTableStore store;

    /**
     * Index files of a bucket.
     *
     * @param bucketDirectory on the device, holds {@code segments/} and {@code runs/}
     * @param frames source of the indexes
     */
    public IndexFiles(
            Device device, MappingCache mappings, String bucketDirectory, SegmentEvents frames) {
        this.store = new IndexTableStore(device, mappings, bucketDirectory, frames, () -> false);
    }

    /**
     * Whether a segment has an index file, good or bad, or is in a run. It gets one after its
     * successor has a durable beginning, and not before.
     */
    public static boolean exist(Device device, String bucketDirectory, int segment)
            throws IOException {
        // The names suffice: the files themselves may be damaged, and are not needed for this.
        List<String> names = device.list(IndexPaths.directory(bucketDirectory, segment, segment));
        return Arrays.stream(IndexKind.values()).map(IndexKind::fileName).anyMatch(names::contains)
                || names.contains(Bookmarks.END)
                || runOf(device, bucketDirectory, segment).isPresent();
    }

    /** The longest run that has a directory and covers a segment. */
    public static Optional<SegmentRange> runOf(Device device, String bucketDirectory, int segment)
            throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory).stream()
                .filter(run -> run.contains(segment))
                .findFirst();
    }

    /**
     * Makes the next start rebuild the index of a segment from its frames. Other files of the index
     * stay, which prove that the segment was sealed.
     */
    public static void forgetEvents(Device device, String bucketDirectory, int segment)
            throws IOException {
        device.delete(new IndexFileId(bucketDirectory, IndexKind.EVENT, segment, segment).path());
        device.syncDirectory(IndexPaths.directory(bucketDirectory, segment, segment));
    }

    /** Deletes the files of all parts, so that the next start reads their frames. */
    public static void deleteParts(Device device, String bucketDirectory) throws IOException {
        for (String name : device.list(bucketDirectory + "/segments")) {
            int segment = SegmentId.numberOf(name);
            if (segment >= 0) new Bookmarks(device, bucketDirectory, segment).deleteParts();
        }
    }

    /** Deletes all runs, see {@link #deleteRuns(Predicate)}. */
    public void deleteRuns() throws IOException {
        deleteRuns(_ -> true);
    }

    /** Deletes runs. Their segments need indexes of their own then, which a start merges again. */
    public void deleteRuns(Predicate<SegmentRange> isWanted) throws IOException {
        for (SegmentRange run : store.listRuns()) {
            if (isWanted.test(run)) store.deleteRun(run);
        }
    }

    /**
     * Replaces the index of a sealed segment by a rebuilt one: each of its files is the old one or
     * the new one at any time.
     */
    public void rebuild(int segmentNumber) throws IOException {
        store.deleteTemporaries(segmentNumber);
        store.rebuild(segmentNumber, Part.WHOLE, _ -> {}).discard();
    }
}
