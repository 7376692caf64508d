package io.sierra.storage.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Entries of a bucket whose loss was accepted earlier: no older copy brings them back. */
final class GivenUpEntries {
    /** Last log index by first log index, by partition. */
    private final Map<Integer, NavigableMap<Long, Long>> indexes = new HashMap<>();

    private boolean isComplete = true;

    /** Reads the segments whose headers tell of a loss. */
    GivenUpEntries(StoreFiles view, int bucketId) throws IOException {
        for (SegmentFile segment : view.segments(bucketId)) {
            if (segment.hasFrames()
                    && view.headerDamage(segment.id()) == null
                    && view.header(segment.id()).isOfAcceptedLoss()) {
                isComplete &=
                        read(view.walk(segment, _ -> {}))
                                == view.header(segment.id()).lostNumbers();
            }
        }
    }

    /** Returns the numbers that the segment's lost frames stand for. */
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

    /** Whether all of them are known: no lost frame is damaged. */
    boolean isComplete() {
        return isComplete;
    }

    boolean isEmpty() {
        return indexes.isEmpty();
    }

    /** Whether the entry in a frame is among them. */
    boolean contains(FrameReader entry) {
        NavigableMap<Long, Long> lost = indexes.get(entry.partitionId());
        Map.Entry<Long, Long> before = lost == null ? null : lost.floorEntry(entry.logIndex());
        return before != null && entry.logIndex() <= before.getValue();
    }
}
