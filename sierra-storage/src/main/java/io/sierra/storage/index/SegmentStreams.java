package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;

/** Test for the streams that a sealed segment may have, by its index. */
public final class SegmentStreams {
    private SegmentStreams() {}

    /**
     * Whether a segment may have events of a stream; false is certain, true is also returned if the
     * segment has no usable index.
     */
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
