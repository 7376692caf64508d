package io.sierra.tools.store;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.FrameEncoder;
import java.io.IOException;

/** The number and the sizes of a store's compressed segments, including those in cold storage. */
record CompressedSegmentStatistics(
        @JsonProperty("segments") int segments,
        @JsonProperty("stored_bytes") long storedBytes,
        @JsonProperty("logical_bytes") long logicalBytes) {

    static CompressedSegmentStatistics of(StoreFiles store) throws IOException {
        CompressedSegmentStatistics total = new CompressedSegmentStatistics(0, 0, 0);
        if (!store.metadata().features().contains(FormatFeatures.COMPRESSED)) {
            return total;
        }
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            for (SegmentFile segment : store.segments(bucketId)) {
                total = segment.hasFrames() ? total.plus(store, segment) : total;
            }
        }
        return total;
    }

    private CompressedSegmentStatistics plus(StoreFiles store, SegmentFile segment)
            throws IOException {
        try (DeviceFile file = store.device().openForReading(segment.id().dataFile())) {
            return file.compressedSegment() == null
                    ? this
                    : new CompressedSegmentStatistics(
                            segments + 1,
                            storedBytes + file.physicalFile().size(),
                            logicalBytes + file.size() - FrameEncoder.lengthOfEmptyFrame());
        }
    }
}
