package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Builds a repair patch that moves intact log entries of a segment to new, consecutive file
 * offsets. The entries are read only when the patch is read.
 */
final class MovedEntryPatchBuilder {
    private static final int INITIAL_CAPACITY = 16;

    private final StoreFiles store;
    private final SegmentFile segment;
    private final long start;
    private long[] oldOffsets = new long[INITIAL_CAPACITY];
    private long[] newOffsets = new long[INITIAL_CAPACITY];
    private int count;
    private long end;

    MovedEntryPatchBuilder(StoreFiles store, SegmentFile segment, long start) {
        this.store = store;
        this.segment = segment;
        this.start = start;
        this.end = start;
    }

    void add(FrameReader entry) {
        if (count == oldOffsets.length) {
            oldOffsets = Arrays.copyOf(oldOffsets, 2 * count);
            newOffsets = Arrays.copyOf(newOffsets, 2 * count);
        }
        oldOffsets[count] = entry.fileOffset();
        newOffsets[count] = end;
        count++;
        end += entry.storedBytes();
    }

    /** Returns the exclusive end offset of the entries added so far. */
    long end() {
        return end;
    }

    SegmentPatch patch(SegmentPatch.Source source) {
        return new SegmentPatch(start, end, this::read, source);
    }

    private void read(ByteBuffer target, long fileOffset) throws IOException {
        int found = Arrays.binarySearch(newOffsets, 0, count, fileOffset);
        FrameEncoder encoder = new FrameEncoder();
        try (FrameWalk frames = store.walkFrames(segment, _ -> {})) {
            for (int i = found >= 0 ? found : -found - 2; target.hasRemaining(); i++) {
                if (!frames.startingAt(oldOffsets[i]).nextIfValid()) {
                    throw frames.frameFinder().corruptionErrorAt(oldOffsets[i]);
                }
                FrameReader entry = frames.frame();
                ByteBuffer moved =
                        ByteBuffer.allocate(entry.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
                entry.copyFrame(moved);
                // As in healing, a durable end of 0 tells backups that the frame has moved.
                encoder.updateStampAndChecksums(
                        moved,
                        0,
                        new FrameStamp(
                                segment.id(),
                                newOffsets[i],
                                /* durableEnd= */ 0,
                                entry.watermark()));
                int skipped = (int) Math.max(0, fileOffset - newOffsets[i]);
                target.put(
                        moved.clear()
                                .slice(
                                        skipped,
                                        Math.min(moved.capacity() - skipped, target.remaining())));
            }
        }
    }
}
