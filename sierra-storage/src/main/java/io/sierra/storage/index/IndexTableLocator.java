package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The tables that a bucket has on disk, for readers beside a server, which may merge them. */
final class IndexTableLocator {
    /** Looks for a segment's table: a server may move it from one place to the next. */
    private static final int ATTEMPTS = 3;

    private IndexTableLocator() {}

    /** Opens what {@link #open} does, else the tables of all its parts; none if one is missing. */
    static List<IndexTable> openWholeOrParts(
            Device device, MappingCache mappings, String bucketDirectory, int segment)
            throws IOException {
        IndexTable whole = open(device, mappings, bucketDirectory, segment);
        if (whole != null) return List.of(whole);
        List<Part> parts = new Bookmarks(device, bucketDirectory, segment).parts();
        SegmentRange range = new SegmentRange(segment, segment);
        List<IndexTable> tables = new ArrayList<>();
        try {
            for (Part part : parts) {
                tables.add(IndexTable.open(mappings, bucketDirectory, range, part));
                if (part.isLast()) return tables;
            }
        } catch (CorruptIndexException _) {
            // joined since
        }
        tables.forEach(IndexTable::discard);
        whole = open(device, mappings, bucketDirectory, segment);
        return whole == null ? List.of() : List.of(whole);
    }

    /** Opens the longest whole run that covers a segment, else its own table; null without any. */
    static @Nullable IndexTable open(
            Device device, MappingCache mappings, String bucketDirectory, int segment)
            throws IOException {
        List<SegmentRange> tried = List.of();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<SegmentRange> places =
                    new ArrayList<>(IndexPaths.listRuns(device, bucketDirectory));
            places.removeIf(run -> !run.contains(segment));
            places.add(new SegmentRange(segment, segment));
            if (places.equals(tried)) break;
            for (SegmentRange place : places) {
                try {
                    return IndexTable.open(mappings, bucketDirectory, place);
                } catch (CorruptIndexException _) {
                    // not finished yet, or deleted since
                }
            }
            tried = places;
        }
        return null;
    }
}
