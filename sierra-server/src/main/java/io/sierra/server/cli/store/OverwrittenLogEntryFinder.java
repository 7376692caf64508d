package io.sierra.server.cli.store;

import io.sierra.storage.check.FrameScan;
import io.sierra.storage.check.FrameScan.Step;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the uncommitted entries in a replica's segment that a later leader replaced or that were
 * carried over to the next segment. Such an entry may hold a deleted event at a sequence that its
 * tombstone does not name, so compaction removes them all.
 */
final class OverwrittenLogEntryFinder {
    private record Entry(long logIndex, long endSequence, long fileOffset) {}

    /** Entries that no watermark has covered yet, by partition, oldest first. */
    private final Map<Integer, Deque<Entry>> uncommitted = new HashMap<>();

    private final Set<Long> offsets = new HashSet<>();

    private OverwrittenLogEntryFinder() {}

    /**
     * Returns the file offsets of the replaced entries, and closes the scan.
     *
     * @param nextCheckpoint committed positions at the start of the next segment; empty if unknown
     */
    static Set<Long> find(FrameScan scan, Optional<List<Position>> nextCheckpoint)
            throws IOException {
        OverwrittenLogEntryFinder finder = new OverwrittenLogEntryFinder();
        try (scan) {
            for (Step step = scan.next(); step != Step.END; step = scan.next()) {
                if (step == Step.FRAME && scan.frame().kind().isLogEntry()) {
                    finder.add(scan.frame());
                }
            }
        }
        nextCheckpoint.ifPresent(finder::endAt);
        return finder.offsets;
    }

    private void endAt(List<Position> checkpoint) {
        Map<Integer, Position> ends = new HashMap<>();
        checkpoint.forEach(position -> ends.put(position.partitionId(), position));
        for (int partitionId : uncommitted.keySet()) {
            Position end = ends.getOrDefault(partitionId, Position.none(partitionId));
            if (!end.damaged()) {
                replaceFrom(partitionId, end.lastLogIndex() + 1);
            }
        }
    }

    private void add(FrameReader frame) {
        replaceFrom(frame.partitionId(), frame.logIndex());
        Deque<Entry> entries = entriesOf(frame.partitionId());
        while (!entries.isEmpty() && entries.getFirst().endSequence <= frame.watermark()) {
            entries.removeFirst();
        }
        if (frame.kind().hasEvents()) {
            entries.addLast(new Entry(frame.logIndex(), frame.endSequence(), frame.fileOffset()));
        }
    }

    private void replaceFrom(int partitionId, long logIndex) {
        Deque<Entry> entries = entriesOf(partitionId);
        while (!entries.isEmpty() && entries.getLast().logIndex >= logIndex) {
            offsets.add(entries.removeLast().fileOffset);
        }
    }

    private Deque<Entry> entriesOf(int partitionId) {
        return uncommitted.computeIfAbsent(partitionId, _ -> new ArrayDeque<>());
    }
}
