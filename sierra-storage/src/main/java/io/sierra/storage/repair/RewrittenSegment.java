package io.sierra.storage.repair;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A segment beside a copy in which other events may have expired. A gone frame stands for entries
 * whose room lies anywhere behind it, so bytes of the two cannot be mixed: the copy takes the place
 * of all frames up to some offset. What it brings back expires again at the next start.
 *
 * <p>A copy that was made while the segment was open may end within a run of gone entries. Its last
 * entry of that partition then becomes a gone frame for the rest of the run.
 */
final class RewrittenSegment {
    private final SegmentId id;

    /** Exclusive end of the frames that the copy replaces. */
    private final long end;

    /**
     * Ends by their starts: frames of the segment that stay, since the copy may lack an erasure.
     */
    private final NavigableMap<Long, Long> kept = new TreeMap<>();

    /** Place of the last entry before the end that both have, by partition. */
    private final Map<Integer, Long> lastCommon = new HashMap<>();

    /** Position after the segment's last gone frame before the end, by partition. */
    private final Map<Integer, Position> afterGone = new HashMap<>();

    /** Position before the segment's first entry after the end, unless damage comes first. */
    private final Map<Integer, Position> beforeNext = new HashMap<>();

    private boolean isDamagedAfterEnd;
    private boolean isSameLog = true;
    private boolean reachesEndOfCopy;

    /** Whether the segment has events where the copy has no entry. */
    private boolean hasExpiredLess;

    /** Compares the two, and closes them. */
    RewrittenSegment(FrameWalk file, FrameWalk copy, long copyEnd, long end) throws IOException {
        this.id = file.frame().segment();
        this.end = end;
        try (file;
                copy) {
            boolean isDamaged = false;
            while (isSameLog && file.next()) {
                isDamaged = file.damage() != null;
                if (isDamaged) {
                    isDamagedAfterEnd |= file.fileOffset() > end;
                    continue;
                }
                FrameReader ours = file.frame();
                boolean isThere =
                        ours.fileOffset() < copyEnd && copy.from(ours.fileOffset()).nextIfValid();
                if (isThere) {
                    compare(ours, copy.frame());
                } else if (ours.kind().hasEvents() && ours.fileOffset() < copyEnd) {
                    hasExpiredLess = true;
                }
                notePosition(ours);
            }
            reachesEndOfCopy = isDamaged || file.fileOffset() >= copyEnd;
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
                            && ours.chain() == theirs.chain()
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
                                    their.partitionId(), Position.none(their.partitionId()));
                    return our.damaged()
                            || their.damaged()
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
            if (!isDamagedAfterEnd) {
                beforeNext.putIfAbsent(partitionId, Position.before(ours));
            }
        } else if (ours.kind() == FrameKind.GONE) {
            afterGone.put(
                    partitionId,
                    new Position(
                            partitionId,
                            ours.digest(),
                            ours.lastLogIndex(),
                            ours.term(),
                            ours.endSequence(),
                            /* watermark= */ ours.endSequence(),
                            /* damaged= */ false));
        }
    }

    /**
     * Whether the two have the same entries wherever both tell, and the segment is not shorter.
     *
     * @param isCopyRewritten whether the copy may lack events that the segment has
     */
    boolean agrees(boolean isCopyRewritten) {
        return isSameLog && reachesEndOfCopy && (isCopyRewritten || !hasExpiredLess);
    }

    /**
     * Gone frames for the runs that go on after the end; closes the copy.
     *
     * @param next positions at the segment's end, as far as they are known
     * @return null if no frame of the copy ends there
     */
    @Nullable List<Patch> restOfRuns(FrameWalk copy, List<Position> next) throws IOException {
        if (!isDamagedAfterEnd) {
            next.stream()
                    .filter(position -> !position.damaged())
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
            List<Patch> patches = new ArrayList<>();
            for (Map.Entry<Integer, Long> last : lastEntries.entrySet()) {
                Position after =
                        beforeNext.getOrDefault(last.getKey(), afterGone.get(last.getKey()));
                if (after != null
                        && !last.getValue().equals(lastCommon.get(last.getKey()))
                        && copy.from(last.getValue()).nextIfValid()
                        && (frame.kind().hasEvents() || frame.kind() == FrameKind.GONE)
                        && frame.lastLogIndex() < after.lastLogIndex()) {
                    patches.add(goneUpTo(after, frame));
                }
            }
            return patches;
        }
    }

    private Patch goneUpTo(Position after, FrameReader first) {
        LostEntries run =
                new LostEntries(
                        first.partitionId(),
                        first.logIndex(),
                        after.lastLogIndex(),
                        first.term(),
                        first.firstSequence(),
                        after.nextSequence(),
                        first.chain(),
                        after.digest(),
                        lastVersionsIn(first));
        ByteBuffer bytes = ByteBuffer.allocate(first.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .encodeGone(
                        bytes,
                        new FrameStamp(
                                id, first.fileOffset(), first.durableEnd(), first.watermark()),
                        run,
                        bytes.capacity());
        return Patch.of(bytes.rewind(), first.fileOffset(), Patch.Source.Nowhere.MARK);
    }

    /** Last version of each stream in an entry: any of them may have no later event. */
    private static List<LostEntries.Versions> lastVersionsIn(FrameReader entry) {
        if (entry.kind() == FrameKind.GONE) {
            return entry.lostVersions();
        }
        Map<StreamKey, LostEntries.Versions> last = new LinkedHashMap<>();
        entry.rewindEvents();
        while (entry.nextEvent()) {
            StreamKey key = StreamKey.of(entry.streamId(), entry.partitionId());
            last.put(
                    key, new LostEntries.Versions(key.high(), key.low(), entry.streamVersion(), 1));
        }
        return List.copyOf(last.values());
    }

    /** The bytes of the copy, but for the frames that stay. */
    Patch.Bytes bytesOf(Patch.Bytes copy, Device store) {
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
