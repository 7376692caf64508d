package io.sierra.backup.repair;

import io.sierra.backup.RemovedEntriesFile;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The log entries of a bucket that must stay lost: a repair accepted their loss, or a restore
 * removed them.
 */
final class AcceptedDataLossIndex {
    /** By partition, the lost ranges of log indexes: first index to last index. */
    private final Map<Integer, NavigableMap<Long, Long>> indexes = new HashMap<>();

    private final Set<String> removedByRestore;

    private boolean isComplete = true;

    /** Reads the segments whose headers record an accepted loss. */
    AcceptedDataLossIndex(StoreFiles view, int bucketId) throws IOException {
        removedByRestore = RemovedEntriesFile.read(view.device());
        for (SegmentFile segment : view.segments(bucketId)) {
            if (segment.hasFrames()
                    && view.headerCorruption(segment.id()) == null
                    && view.header(segment.id()).hasAcceptedLoss()) {
                isComplete &=
                        read(view.walkFrames(segment, _ -> {}))
                                == view.header(segment.id()).lostNumbers();
            }
        }
    }

    /** Returns how many sequences or log indexes the segment's LOST frames stand for. */
    private long read(FrameWalk frames) throws IOException {
        long numbers = 0;
        try (frames) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                if (frame.kind() == FrameKind.LOST) {
                    indexes.computeIfAbsent(frame.partitionId(), _ -> new TreeMap<>())
                            .put(frame.logIndex(), frame.lastLogIndex());
                    numbers +=
                            Math.max(
                                    frame.endSequence() - frame.firstSequence(),
                                    frame.lastLogIndex() + 1 - frame.logIndex());
                }
            }
        }
        return numbers;
    }

    /** Returns true if all accepted losses are known, because no LOST frame is corrupt. */
    boolean isComplete() {
        return isComplete;
    }

    boolean isEmpty() {
        return indexes.isEmpty();
    }

    boolean contains(FrameReader entry) {
        NavigableMap<Long, Long> lost = indexes.get(entry.partitionId());
        Map.Entry<Long, Long> before = lost == null ? null : lost.floorEntry(entry.logIndex());
        return (before != null && entry.logIndex() <= before.getValue())
                || removedByRestore.contains(RemovedEntriesFile.formatLine(entry));
    }
}
