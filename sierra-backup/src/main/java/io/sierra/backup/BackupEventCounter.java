package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the events of backups, for reports. A manifest has only the ends of the partitions, which
 * include the jumps of earlier restores. A binary search over the checkpoints finds the segments
 * with jumps, so a backup without jumps needs no read. Not thread-safe.
 */
public final class BackupEventCounter {
    private final BackupTarget target;

    /** The sum of the partitions' positions at the start of each segment that was read. */
    private final Map<SegmentCopy, Long> starts = new HashMap<>();

    private final Map<SegmentCopy, Long> jumped = new HashMap<>();

    public BackupEventCounter(BackupTarget target) {
        this.target = target;
    }

    /** Returns the number of sequences outside jumps; an upper bound if a segment is unreadable. */
    public long count(BackupManifest backup) {
        Map<Integer, Long> ends = new HashMap<>();
        backup.partitions().forEach(end -> ends.put(end.partitionId(), end.events()));
        long count = 0;
        for (int bucketId = 0; bucketId < backup.store().bucketCount(); bucketId++) {
            long sequences =
                    backup.store().partitioning().partitionsOf(bucketId).stream()
                            .mapToLong(id -> ends.getOrDefault(id, 0L))
                            .sum();
            count += sequences;
            try {
                count -= jumpedIn(backup, backup.segmentsOf(bucketId), sequences);
            } catch (IOException _) {
                // A verification of the backup reports the segment.
            }
        }
        return count;
    }

    /** Returns the length of the jumps in consecutive segments that hold so many sequences. */
    private long jumpedIn(BackupManifest backup, List<SegmentCopy> copies, long sequences)
            throws IOException {
        if (sequences < SequenceJump.MIN_LENGTH || copies.isEmpty()) {
            return 0;
        }
        if (copies.size() == 1) {
            SegmentCopy copy = copies.getFirst();
            if (!jumped.containsKey(copy)) {
                jumped.put(copy, readJumps(backup, copy, sequences));
            }
            return jumped.get(copy);
        }
        int middle = copies.size() / 2;
        long before = startOf(backup, copies.get(middle)) - startOf(backup, copies.getFirst());
        return jumpedIn(backup, copies.subList(0, middle), before)
                + jumpedIn(backup, copies.subList(middle, copies.size()), sequences - before);
    }

    private long startOf(BackupManifest backup, SegmentCopy copy) throws IOException {
        if (!starts.containsKey(copy)) {
            List<Position> checkpoint = target.checkpointOf(copy, backup.segmentIdOf(copy));
            starts.put(copy, checkpoint.stream().mapToLong(Position::nextSequence).sum());
        }
        return starts.get(copy);
    }

    /** The header has the length, unless it includes losses, or a replica has received a jump. */
    private long readJumps(BackupManifest backup, SegmentCopy copy, long sequences)
            throws IOException {
        try (DeviceFile file = target.open(copy)) {
            SegmentHeader header = SegmentHeader.read(file, backup.segmentIdOf(copy));
            if (!header.hasAcceptedLoss()
                    && sequences - header.lostNumbers() < SequenceJump.MIN_LENGTH) {
                return header.lostNumbers();
            }
        }
        // A replica may have stored a jump more than once.
        Map<List<Long>, Long> lengths = new HashMap<>();
        try (FrameWalk frames =
                target.walkFramesAllowingTruncation(copy, backup.segmentIdOf(copy))) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                // An accepted loss may include a jump.
                if (frame.kind() == FrameKind.LOST
                        && SequenceJump.fitsIn(frame.endSequence() - frame.firstSequence())) {
                    lengths.put(
                            List.of((long) frame.partitionId(), frame.firstSequence()),
                            frame.endSequence() - frame.firstSequence());
                }
            }
        }
        return lengths.values().stream().mapToLong(Long::longValue).sum();
    }
}
