package io.sierra.storage.offline;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the obsolete entries of a segment, which are no longer part of their log, because a later
 * leader replaced them or they were carried over to the next segment. A log's uncommitted tail is
 * kept. Also collects the tombstones among the remaining entries.
 */
final class OfflineObsoleteEntryFinder implements LogWalk.Listener {
    /** File offsets of the entries that the walk has not confirmed. */
    private final Set<Long> obsolete = new HashSet<>();

    private final Map<Long, Tombstone> tombstones = new TreeMap<>();
    private final @Nullable Map<Integer, Position> ends;
    private boolean isAtTail;

    /**
     * Reads a segment, and closes the walk.
     *
     * @param nextCheckpoint committed positions at the start of the next segment; empty if unknown
     */
    OfflineObsoleteEntryFinder(FrameWalk frames, Optional<List<Position>> nextCheckpoint)
            throws IOException {
        ends =
                nextCheckpoint
                        .map(all ->
                                all.stream()
                                        .collect(
                                                Collectors.toMap(
                                                        Position::partitionId, end -> end)))
                        .orElse(null);
        LogWalk walk = new LogWalk(List.of(), this);
        try (frames) {
            while (frames.next()) {
                if (frames.corruptRange() == null) {
                    walk.trackPartitionsIn(frames.frame());
                    walk.replayFrame(frames.frame());
                }
            }
        }
        isAtTail = true;
        walk.endSegment(null);
        tombstones.keySet().removeAll(obsolete);
    }

    @Override
    public void onEntry(FrameReader entry) {
        obsolete.add(entry.fileOffset());
        Tombstone tombstone = Tombstone.readFrom(entry);
        if (tombstone != null) {
            tombstones.put(entry.fileOffset(), tombstone);
        }
    }

    @Override
    public void onCommitted(int partitionId, UncommittedEntry entry) {
        Position end =
                isAtTail && ends != null
                        ? ends.getOrDefault(partitionId, Position.empty(partitionId))
                        : null;
        if (end == null || end.corrupted() || entry.logIndex() <= end.lastLogIndex()) {
            obsolete.remove(entry.fileOffset());
        }
    }

    Set<Long> obsoleteOffsets() {
        return obsolete;
    }

    Collection<Tombstone> tombstones() {
        return tombstones.values();
    }
}
