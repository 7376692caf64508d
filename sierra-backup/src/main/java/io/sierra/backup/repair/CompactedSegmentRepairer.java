package io.sierra.backup.repair;

import io.sierra.storage.erase.GoneFramePlanner;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Repairs a corrupt segment from a backup copy when compaction may have removed different events
 * from the two files. A GONE frame, the placeholder for expired entries, stands for bytes that may
 * lie anywhere after it, so the two files cannot be mixed: the copy replaces all frames up to some
 * offset. Events that this revives expire again at startup.
 *
 * <p>A copy made while the segment was open may end within a run of expired entries. The copy's
 * last entry of that partition then becomes a GONE frame for the rest of the run.
 */
final class CompactedSegmentRepairer {
    private final SegmentId id;

    /** Exclusive end of the frames that the copy replaces. */
    private final long end;

    /** The segment's frames to keep because the copy may lack an erasure: start to end offset. */
    private final NavigableMap<Long, Long> kept = new TreeMap<>();

    /** By partition, the offset of the last entry that the segment and the copy share. */
    private final Map<Integer, Long> lastCommon = new HashMap<>();

    /** By partition, the position after the segment's last GONE frame before {@link #end}. */
    private final Map<Integer, Position> afterGone = new HashMap<>();

    /** By partition, the position before the next entry after {@link #end}, barring corruption. */
    private final Map<Integer, Position> beforeNext = new HashMap<>();

    private boolean isCorruptAfterEnd;
    private boolean isSameLog = true;
    private boolean reachesEndOfCopy;

    /** True if the segment has events where the copy has no entry. */
    private boolean hasExpiredLess;

    /** Compares the segment with the copy, and closes both walks. */
    CompactedSegmentRepairer(FrameWalk file, FrameWalk copy, long copyEnd, long end)
            throws IOException {
        this.id = file.frame().segment();
        this.end = end;
        try (file;
                copy) {
            boolean isCorrupt = false;
            while (isSameLog && file.next()) {
                isCorrupt = file.corruptRange() != null;
                if (isCorrupt) {
                    isCorruptAfterEnd |= file.fileOffset() > end;
                    continue;
                }
                FrameReader ours = file.frame();
                boolean copyHasFrame =
                        ours.fileOffset() < copyEnd
                                && copy.startingAt(ours.fileOffset()).nextIfValid();
                if (copyHasFrame) {
                    compare(ours, copy.frame());
                } else if (ours.kind().hasEvents() && ours.fileOffset() < copyEnd) {
                    hasExpiredLess = true;
                }
                notePosition(ours);
            }
            reachesEndOfCopy = isCorrupt || file.fileOffset() >= copyEnd;
        }
    }

    private void compare(FrameReader ours, FrameReader theirs) {
        long start = ours.fileOffset();
        boolean isSameLength = ours.lengthBytes() == theirs.lengthBytes();
        if (ours.kind() == FrameKind.CHECKPOINT) {
            isSameLog =
                    theirs.kind() == FrameKind.CHECKPOINT
                            && agree(ours.checkpoint(), theirs.checkpoint());
            if (isSameLength) {
                kept.put(start, start + ours.storedBytes());
            }
        } else if (ours.kind().isLogEntry() && theirs.kind().isLogEntry()) {
            boolean isEitherGone = ours.kind() == FrameKind.GONE || theirs.kind() == FrameKind.GONE;
            boolean isSameRun = ours.lastLogIndex() == theirs.lastLogIndex();
            isSameLog =
                    ours.partitionId() == theirs.partitionId()
                            && ours.logIndex() == theirs.logIndex()
                            && ours.chainDigest() == theirs.chainDigest()
                            && (isSameRun ? ours.digest() == theirs.digest() : isEitherGone);
            if (!isEitherGone && start < end) {
                lastCommon.put(ours.partitionId(), start);
                if (ours.kind() == FrameKind.ERASED && isSameLength) {
                    kept.put(start, start + ours.storedBytes());
                }
            }
        } else if (ours.kind().hasEvents()) {
            hasExpiredLess = true;
        }
    }

    private static boolean agree(List<Position> ours, List<Position> theirs) {
        Map<Integer, Position> byId = new HashMap<>();
        ours.forEach(position -> byId.put(position.partitionId(), position));
        return theirs.stream()
                .allMatch(their -> {
                    Position our =
                            byId.getOrDefault(
                                    their.partitionId(), Position.empty(their.partitionId()));
                    return our.corrupted()
                            || their.corrupted()
                            || (our.lastLogIndex() == their.lastLogIndex()
                                    && our.digest() == their.digest());
                });
    }

    private void notePosition(FrameReader ours) {
        if (!ours.kind().isLogEntry()) {
            return;
        }
        int partitionId = ours.partitionId();
        if (ours.fileOffset() >= end) {
            if (!isCorruptAfterEnd) {
                beforeNext.putIfAbsent(partitionId, Position.before(ours));
            }
        } else if (ours.kind() == FrameKind.GONE) {
            afterGone.put(
                    partitionId,
                    Position.committed(
                            partitionId,
                            ours.digest(),
                            ours.lastLogIndex(),
                            ours.term(),
                            ours.endSequence()));
        }
    }

    /**
     * Returns true if the entries match wherever both have one, and the segment is not shorter.
     *
     * @param isCopyRewritten whether the copy may lack events that the segment has
     */
    boolean agrees(boolean isCopyRewritten) {
        return isSameLog && reachesEndOfCopy && (isCopyRewritten || !hasExpiredLess);
    }

    /**
     * Builds GONE frames for the expired runs that continue after {@link #end}; closes the copy.
     *
     * @param next the positions at the segment's end, as far as they are known
     * @return null if no frame of the copy ends at {@link #end}
     */
    @Nullable List<SegmentPatch> restOfRuns(FrameWalk copy, List<Position> next)
            throws IOException {
        if (!isCorruptAfterEnd) {
            next.stream()
                    .filter(position -> !position.corrupted())
                    .forEach(position -> beforeNext.putIfAbsent(position.partitionId(), position));
        }
        try (copy) {
            Map<Integer, Long> lastEntries = new TreeMap<>();
            FrameReader frame = copy.frame();
            while (copy.fileOffset() < end && copy.nextIfValid()) {
                if (frame.kind().isLogEntry()) {
                    lastEntries.put(frame.partitionId(), frame.fileOffset());
                }
            }
            if (copy.fileOffset() != end) {
                return null;
            }
            List<SegmentPatch> patches = new ArrayList<>();
            for (Map.Entry<Integer, Long> last : lastEntries.entrySet()) {
                Position after =
                        beforeNext.getOrDefault(last.getKey(), afterGone.get(last.getKey()));
                if (after != null
                        && !last.getValue().equals(lastCommon.get(last.getKey()))
                        && copy.startingAt(last.getValue()).nextIfValid()
                        && (frame.kind().hasEvents() || frame.kind() == FrameKind.GONE)
                        && frame.lastLogIndex() < after.lastLogIndex()) {
                    patches.add(goneUpTo(after, frame));
                }
            }
            return patches;
        }
    }

    private SegmentPatch goneUpTo(Position after, FrameReader first) {
        LostEntries run =
                new LostEntries(
                        first.partitionId(),
                        first.logIndex(),
                        after.lastLogIndex(),
                        first.term(),
                        first.firstSequence(),
                        after.nextSequence(),
                        first.chainDigest(),
                        after.digest(),
                        GoneFramePlanner.lastStreamVersionsOf(first));
        ByteBuffer bytes = ByteBuffer.allocate(first.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        FrameStamp stamp =
                new FrameStamp(id, first.fileOffset(), first.durableEndOffset(), first.watermark());
        new FrameEncoder().encodeGapMarker(FrameKind.GONE, bytes, stamp, run, bytes.capacity());
        return SegmentPatch.of(
                bytes.rewind(), first.fileOffset(), SegmentPatch.Source.Generated.MARK);
    }

    /** Returns the copy's bytes, overlaid with the segment's frames in {@link #kept}. */
    SegmentPatch.Bytes bytesOf(SegmentPatch.Bytes copy, Device store) {
        return (target, fileOffset) -> {
            ByteBuffer all = target.slice();
            long to = fileOffset + target.remaining();
            copy.read(target, fileOffset);
            Long first = kept.floorKey(fileOffset);
            try (DeviceFile file = store.openForReading(id.dataFile())) {
                for (Map.Entry<Long, Long> frame :
                        kept.subMap(first == null ? fileOffset : first, to).entrySet()) {
                    long from = Math.max(frame.getKey(), fileOffset);
                    long length = Math.min(frame.getValue(), to) - from;
                    if (length > 0) {
                        file.read(all.slice((int) (from - fileOffset), (int) length), from);
                    }
                }
            }
        };
    }
}
