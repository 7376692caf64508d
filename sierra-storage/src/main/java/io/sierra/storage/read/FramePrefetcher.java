package io.sierra.storage.read;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.TouchList;
import io.sierra.storage.io.MappingCache.Lease;
import java.io.IOException;

/** Loads the first bytes of a batch of frames, in any segments, into the CPU caches. */
final class FramePrefetcher implements AutoCloseable {
    /** Maximum number of segments leased at once, since more would evict each other. */
    private static final int MAX_SEGMENTS = 32;

    private final DataFileCache files;
    private final TouchList touchList;
    private final Lease[] leases = new Lease[MAX_SEGMENTS];
    private final int[] segmentNumbers = new int[MAX_SEGMENTS];
    private int count;

    /** Creates a prefetcher that borrows an empty list, and leaves it empty on close. */
    FramePrefetcher(DataFileCache files, TouchList touchList) {
        this.files = files;
        this.touchList = touchList;
    }

    void add(long location) throws IOException {
        int segmentNumber = FrameLocation.segmentNumber(location);
        int held = 0;
        while (held < count && segmentNumbers[held] != segmentNumber) {
            held++;
        }
        if (held == MAX_SEGMENTS) {
            return;
        }
        if (held == count) {
            leases[count] = files.of(segmentNumber).mapped().acquire();
            segmentNumbers[count] = segmentNumber;
            count++;
        }
        long start = FrameLocation.fileOffset(location);
        touchList.add(leases[held].segment(), start, start + FrameCursor.TOUCHED_BYTES);
    }

    void touch() {
        touchList.touch();
    }

    @Override
    public void close() {
        touchList.clear();
        for (int i = 0; i < count; i++) {
            leases[i].close();
        }
    }
}
