package io.sierra.backup.repair;

import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogTracker;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the log position that a repair can safely record for a replicated partition in a segment
 * checkpoint (the table of log positions at the start of a segment), where the partition is
 * currently marked as offline.
 *
 * <p>A checkpoint commits the entries up to its position, and drops the later entries unless its
 * segment has copies of them. Two positions are therefore safe: the recorded position if all later
 * entries were carried over, and the end of the log if it is known to be committed.
 */
final class SafeCheckpointPositionFinder {
    private final PartitionLogTracker<UncommittedEntry> log;
    private final Map<SegmentId, Mark> marks = new HashMap<>();

    /** The marks since the last commit, whose entries can still be replaced. */
    private final Map<SegmentId, Mark> replaceable = new HashMap<>();

    private static final class Mark {
        /** The position in the checkpoint, or null if it does not fit the log. */
        final @Nullable Position recorded;

        /** The end of the log before the checkpoint. */
        final Position end;

        /** The lowest log index of an entry after the checkpoint. */
        long nextIndex;

        boolean isEndCarried;

        Mark(@Nullable Position recorded, Position end) {
            this.recorded = recorded;
            this.end = end;
            this.nextIndex = end.lastLogIndex() + 1;
        }

        boolean continuesFrom(Position position) {
            return nextIndex == position.lastLogIndex() + 1;
        }
    }

    /** Follows a partition in a walk that has not read any frame yet. */
    SafeCheckpointPositionFinder(int partitionId, LogWalk walk) {
        log = new PartitionLogTracker<>(partitionId);
        walk.trackPartition(log);
    }

    void onMark(SegmentId segment, Position marked) {
        Position recorded = log.mismatchReason(marked) == null ? withoutMark(marked) : null;
        Mark mark = new Mark(recorded, log.endPosition(/* corrupted= */ false));
        marks.put(segment, mark);
        replaceable.put(segment, mark);
    }

    void onEntry(FrameReader entry) {
        for (Mark mark : replaceable.values()) {
            mark.nextIndex = Math.min(mark.nextIndex, entry.logIndex());
        }
        replaceable.values().removeIf(this::isEndCommitted);
        Mark mark = marks.get(entry.segment());
        if (mark != null && entry.lastLogIndex() == mark.end.lastLogIndex()) {
            mark.isEndCarried |= entry.digest() == mark.end.digest();
        }
    }

    /** Returns true if every mark has a safe position. The walk must have read the whole log. */
    boolean hasAllPositions() {
        return marks.values().stream().allMatch(mark -> safePosition(mark) != null);
    }

    /** Returns the position for a marked checkpoint. Requires {@link #hasAllPositions}. */
    Position positionIn(SegmentId segment) {
        return Objects.requireNonNull(safePosition(Objects.requireNonNull(marks.get(segment))));
    }

    private @Nullable Position safePosition(Mark mark) {
        Position recorded = mark.recorded;
        if (recorded != null
                && mark.continuesFrom(recorded)
                && (mark.isEndCarried || recorded.lastLogIndex() == mark.end.lastLogIndex())) {
            return recorded;
        }
        return mark.continuesFrom(mark.end) && isEndCommitted(mark) ? mark.end : null;
    }

    private boolean isEndCommitted(Mark mark) {
        return log.committedIndex() >= mark.end.lastLogIndex();
    }

    private static Position withoutMark(Position position) {
        return new Position(
                position.partitionId(),
                position.digest(),
                position.lastLogIndex(),
                position.lastTerm(),
                position.nextSequence(),
                position.watermark(),
                /* corrupted= */ false);
    }
}
