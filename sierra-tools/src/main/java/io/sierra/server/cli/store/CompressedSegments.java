package io.sierra.server.cli.store;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.Features;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import java.io.IOException;

/** The number and the sizes of a store's compressed segments, including those in cold storage. */
record CompressedSegments(
        @JsonProperty("segments") int segments,
        @JsonProperty("stored_bytes") long storedBytes,
        @JsonProperty("logical_bytes") long logicalBytes) {

    static CompressedSegments of(StoreFiles store) throws IOException {
        CompressedSegments total = new CompressedSegments(0, 0, 0);
        if (!store.meta().features().contains(Features.COMPRESSED)) {
            return total;
        }
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            for (SegmentFile segment : store.segments(bucketId)) {
                total = segment.hasFrames() ? total.plus(store, segment) : total;
            }
        }
        return total;
    }

    private CompressedSegments plus(StoreFiles store, SegmentFile segment) throws IOException {
        try (DeviceFile file = store.device().openForReading(segment.id().dataFile())) {
            return file.compression() == null
                    ? this
                    : new CompressedSegments(
                            segments + 1,
                            storedBytes + file.stored().size(),
                            logicalBytes + file.size() - FrameEncoder.lengthOfEmpty());
        }
    }
}
