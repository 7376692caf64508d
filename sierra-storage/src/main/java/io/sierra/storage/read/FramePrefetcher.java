package io.sierra.storage.read;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.MemoryPrefetchList;
import io.sierra.storage.io.CompressedSegmentReader;
import io.sierra.storage.io.ExtentTable;
import io.sierra.storage.io.MappingCache.Lease;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads a batch of frames, in any segments, concurrently: from the disk into the page cache, or, if
 * a frame is already there, its first bytes into the CPU caches.
 */
final class FramePrefetcher implements AutoCloseable {
    /** Maximum number of segments leased at once, since more would evict each other. */
    static final int MAX_SEGMENTS = 32;

    /** Bytes requested before a frame's length is known; enough for a typical event. */
    private static final int FIRST_REQUEST_BYTES = 640;

    private final DataFileCache files;
    private final MemoryPrefetchList touchList;
    private final Lease[] leases = new Lease[MAX_SEGMENTS];
    private final @Nullable CompressedSegmentReader[] compressed =
            new CompressedSegmentReader[MAX_SEGMENTS];
    private final int[] segmentNumbers = new int[MAX_SEGMENTS];
    private final List<RequestedFrame> requested = new ArrayList<>();
    private int count;

    /** A frame whose first bytes are being read from the disk. */
    private record RequestedFrame(Lease file, long start) {
        /** Waits for the header. Skips a large frame, of which a read may need only a part. */
        void requestRest() {
            file.pagePreloader().fetch(start, start + FrameReader.HEADER_BYTES);
            int length = FrameReader.peekLengthBytes(file.segment(), start);
            if (length > FIRST_REQUEST_BYTES && length < LargeFrameCache.MIN_FRAME_BYTES) {
                var _ = file.pagePreloader().checkOrStartFetch(start, start + length);
            }
        }
    }

    /** Creates a prefetcher that borrows an empty list, and leaves it empty on close. */
    FramePrefetcher(DataFileCache files, MemoryPrefetchList touchList) {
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
            compressed[held] = leases[held].compressedReader(leases[held].pagePreloader());
        }
        CompressedSegmentReader reader = compressed[held];
        if (reader == null) {
            add(leases[held], FrameLocation.fileOffset(location));
        } else {
            addGroup(leases[held], reader.groupAt(FrameLocation.fileOffset(location)));
        }
    }

    private void addGroup(Lease file, CompressedSegmentReader.@Nullable Group group) {
        if (group == null) {
            return; // moving to the frame will report the corruption
        }
        long start = group.storedStart();
        long end = group.isVerbatim() ? start + FIRST_REQUEST_BYTES : group.storedEnd();
        if (file.pagePreloader().checkOrStartFetch(start, end)) {
            touchList.add(file.segment(), start, start + FrameCursor.TOUCHED_BYTES);
        }
    }

    private void add(Lease file, long fileOffset) {
        ExtentTable pieces = file.extentTable();
        long start = pieces == null ? fileOffset : pieces.physicalOffsetOf(fileOffset);
        if (start < 0 || start + FrameReader.HEADER_BYTES > file.segment().byteSize()) {
            return;
        }
        if (file.pagePreloader().checkOrStartFetch(start, start + FIRST_REQUEST_BYTES)) {
            touchList.add(file.segment(), start, start + FrameCursor.TOUCHED_BYTES);
        } else {
            requested.add(new RequestedFrame(file, start));
        }
    }

    void load() {
        touchList.prefetchAll();
        // The last request tends to complete last, so the thread sleeps only once.
        requested.reversed().forEach(RequestedFrame::requestRest);
    }

    @Override
    public void close() {
        touchList.clear();
        for (int i = 0; i < count; i++) {
            leases[i].close();
        }
    }
}
