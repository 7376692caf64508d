package io.sierra.storage.log;

import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * The last entries of a replica's log, which the replica does not know to be committed. The cluster
 * may have committed them, or replaced them with other entries.
 *
 * @param firstSequence exclusive end of the committed sequences, which never splits a transaction
 * @param entries the number of entries with events
 */
public record UncommittedTail(int partitionId, long firstSequence, long entries) {
    /**
     * Replays a bucket's last segment like a starting replica, and closes the walk. That segment
     * has a copy of every uncommitted entry.
     *
     * @param knownEnds each partition's committed end from another source, or 0
     * @return the tails that have events
     */
    public static List<UncommittedTail> findIn(
            FrameWalk lastSegment, List<Integer> partitionIds, IntToLongFunction knownEnds)
            throws IOException {
        List<PartitionLogTracker<UncommittedEntry>> logs =
                partitionIds.stream().map(PartitionLogTracker<UncommittedEntry>::new).toList();
        LogWalk walk = new LogWalk(List.of(), new LogWalk.Listener() {});
        logs.forEach(walk::trackPartition);
        try (lastSegment) {
            walk.replayAll(lastSegment);
        }
        List<UncommittedTail> tails = new ArrayList<>();
        for (PartitionLogTracker<UncommittedEntry> log : logs) {
            log.commitBelowSequence(knownEnds.applyAsLong(log.partitionId()), _ -> {});
            long entries =
                    log.uncommittedEntries().stream()
                            .filter(entry -> entry.endSequence() > entry.firstSequence())
                            .count();
            if (entries > 0) {
                tails.add(new UncommittedTail(log.partitionId(), log.committedSequence(), entries));
            }
        }
        return tails;
    }
}
