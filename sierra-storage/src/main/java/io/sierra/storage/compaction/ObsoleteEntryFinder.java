package io.sierra.storage.compaction;

import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogGap;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the obsolete entries in a sealed segment: entries that a later leader replaced, or that
 * were copied to the next segment while uncommitted. No index refers to them. Only replicas have
 * any.
 */
final class ObsoleteEntryFinder implements LogWalk.Listener {
    /** Offsets of the entries not yet seen to be committed, by partition. Usually very few. */
    private final Map<Integer, Set<Long>> offsets = new HashMap<>();

    private final Set<Integer> withGaps = new HashSet<>();
    private boolean hasCorruption;

    /**
     * The result of a search for obsolete entries.
     *
     * @param offsets file offsets of the obsolete entries
     * @param unsure partitions in which corruption may hide more obsolete entries
     * @param unproven the unsure partitions and those with inconsistent logs; none of their entries
     *     is reported as obsolete
     */
    record Result(Set<Long> offsets, Set<Integer> unsure, Set<Integer> unproven) {
        /** The result for a store that is not replicated. */
        static final Result NOTHING = new Result(Set.of(), Set.of(), Set.of());
    }

    /** Scans a segment for obsolete entries, and closes {@code search}. */
    static Result in(ValidFrameFinder search, SegmentEnd end, Collection<Integer> partitionIds)
            throws IOException {
        ObsoleteEntryFinder entries = new ObsoleteEntryFinder();
        LogWalk walk = new LogWalk(partitionIds, entries);
        try (FrameWalk frames = FrameWalk.upTo(search, end.dataEndOffset())) {
            walk.replayAll(frames);
        }
        Set<Integer> unsure = new HashSet<>();
        Set<Integer> unproven = new HashSet<>(entries.withGaps);
        for (Position last : walk.positions()) {
            int id = last.partitionId();
            Position position = end.positionOf(id);
            boolean fits =
                    position != null && !position.corrupted() && walk.isValidLogEnd(position);
            boolean isUnsure = entries.hasCorruption && (!fits || entries.withGaps.contains(id));
            if (isUnsure) {
                unsure.add(id);
            }
            if (isUnsure || !fits) {
                entries.offsetsOf(id).clear();
                unproven.add(id);
            }
        }
        walk.endSegment(end);
        return new Result(entries.kept(), unsure, unproven);
    }

    @Override
    public void onEntry(FrameReader entry) {
        offsetsOf(entry.partitionId()).add(entry.fileOffset());
    }

    @Override
    public void onCommitted(int partitionId, UncommittedEntry entry) {
        offsetsOf(partitionId).remove(entry.fileOffset());
    }

    @Override
    public void onGap(PartitionLogGap gap) {
        offsetsOf(gap.partitionId()).clear(); // after a gap, no entry is provably obsolete
        withGaps.add(gap.partitionId());
    }

    @Override
    public void onCorruption(CorruptRange corruption) {
        hasCorruption = true;
    }

    private Set<Long> offsetsOf(int partitionId) {
        return offsets.computeIfAbsent(partitionId, _ -> new HashSet<>());
    }

    /** Returns the offsets of the entries that are or may be obsolete. */
    Set<Long> kept() {
        return offsets.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }
}
