package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;

/**
 * Uses a sealed segment's index to test whether the segment may contain a stream, so that {@code
 * sierradb dump} can skip the other segments.
 */
public final class SegmentStreamPresenceCheck {
    private SegmentStreamPresenceCheck() {}

    /** Returns false only if the segment has a usable index that lacks the stream. */
    public static boolean mayContain(
            Device device, String bucketDirectory, int segment, long keyHigh) throws IOException {
        try (MappingCache mappings = new MappingCache(device, IndexKind.values().length)) {
            IndexTable table = IndexTableLocator.open(device, mappings, bucketDirectory, segment);
            if (table == null) return true;
            try {
                return table.series(IndexKind.STREAM).hasEntry(keyHigh, segment);
            } finally {
                table.discard();
            }
        } catch (CorruptIndexException _) {
            return true;
        }
    }
}
