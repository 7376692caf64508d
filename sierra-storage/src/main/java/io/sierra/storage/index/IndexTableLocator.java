package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds a segment's index tables on disk, while a running server may be merging them. */
final class IndexTableLocator {
    /** Number of attempts to find a table, which a concurrent merge may move into a run. */
    private static final int ATTEMPTS = 3;

    private IndexTableLocator() {}

    /** Like {@link #open}, but falls back to the part tables; empty if any part is missing. */
    static List<IndexTable> openWholeOrParts(
            Device device, MappingCache mappings, String bucketDirectory, int segment)
            throws IOException {
        IndexTable whole = open(device, mappings, bucketDirectory, segment);
        if (whole != null) return List.of(whole);
        List<SegmentPart> parts =
                new RecoveryBookmarkFiles(device, bucketDirectory, segment).parts();
        SegmentRange range = new SegmentRange(segment, segment);
        List<IndexTable> tables = new ArrayList<>();
        try {
            for (SegmentPart part : parts) {
                tables.add(IndexTable.open(mappings, bucketDirectory, range, part));
                if (part.isLast()) return tables;
            }
        } catch (CorruptIndexException _) {
            // the parts have been joined in the meantime
        }
        tables.forEach(IndexTable::discard);
        whole = open(device, mappings, bucketDirectory, segment);
        return whole == null ? List.of() : List.of(whole);
    }

    /** Opens the longest complete run that covers a segment, else its own table, else null. */
    static @Nullable IndexTable open(
            Device device, MappingCache mappings, String bucketDirectory, int segment)
            throws IOException {
        List<SegmentRange> tried = List.of();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<SegmentRange> candidates =
                    new ArrayList<>(IndexPaths.listRuns(device, bucketDirectory));
            candidates.removeIf(run -> !run.contains(segment));
            candidates.add(new SegmentRange(segment, segment));
            if (candidates.equals(tried)) break;
            for (SegmentRange candidate : candidates) {
                try {
                    return IndexTable.open(mappings, bucketDirectory, candidate);
                } catch (CorruptIndexException _) {
                    // the table is still being written, or has just been deleted
                }
            }
            tried = candidates;
        }
        return null;
    }
}
