package io.sierra.storage.catchup;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.agrona.collections.Long2LongHashMap;

/**
 * Finds the segment that holds a given log index of a partition. It searches the checkpoints at the
 * start of the segments, and caches them. Thread-safe.
 */
final class SegmentLocator {
    private static final int MAX_CHECKPOINTS = 64;
    private final int bucketId;
    private final BucketFiles files;

    /** Receives the {@link FrameLocation} of a checkpoint that cannot be read. */
    private final LongConsumer onUnreadable;

    /** By segment number and partition id: the last log index before the segment. */
    private final Map<Integer, Long2LongHashMap> checkpoints = new ConcurrentHashMap<>();

    SegmentLocator(int bucketId, BucketFiles files, LongConsumer onUnreadable) {
        this.onUnreadable = onUnreadable;
        this.bucketId = bucketId;
        this.files = files;
    }

    /** Returns true if the entry is in an earlier segment than the given one. */
    boolean isBefore(int segment, int partitionId, long logIndex) throws IOException {
        Long2LongHashMap ends = checkpoints.get(segment);
        if (ends == null) {
            ends = new Long2LongHashMap(/* missingValue= */ -1);
            for (SegmentCheckpoint.Position end : checkpointOf(segment)) {
                ends.put(end.partitionId(), end.lastLogIndex());
            }
            if (checkpoints.size() >= MAX_CHECKPOINTS) {
                checkpoints.clear();
            }
            checkpoints.put(segment, ends);
        }
        return logIndex <= ends.get(partitionId);
    }

    private List<SegmentCheckpoint.Position> checkpointOf(int segment) throws IOException {
        try {
            return SegmentEntryIndex.readCheckpointPositions(files, bucketId, segment);
        } catch (IOException e) {
            onUnreadable.accept(FrameLocation.pack(segment, SegmentHeader.LENGTH_BYTES));
            throw e;
        }
    }

    /** Returns the entry's segment, which must be in the given inclusive range. */
    int find(int partitionId, long logIndex, int first, int last) throws IOException {
        int low = first;
        int high = last;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (isBefore(middle, partitionId, logIndex)) {
                high = middle - 1;
            } else {
                low = middle;
            }
        }
        return low;
    }

    /** Returns a lower bound for the entry's segment, without reading a file. */
    int estimate(int partitionId, long logIndex) {
        return checkpoints.entrySet().stream()
                .filter(ends -> ends.getValue().get(partitionId) < logIndex)
                .mapToInt(Map.Entry::getKey)
                .max()
                .orElse(0);
    }
}
