package io.sierra.storage.compaction;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.Tombstone;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Computes one {@link CompactionProgress} from a bucket's pending tombstones. Not thread-safe. */
final class CompactionProgressReporter {
    private final PendingTombstones waiting;
    private final int segmentsLeft;
    private final @Nullable String problem;

    private int count;
    private boolean hasQueued;
    private long oldestNanos = Long.MAX_VALUE;
    private @Nullable String blockReason;

    /** Creates a reporter; {@code problem} is why compaction makes no progress, or null. */
    CompactionProgressReporter(
            PendingTombstones waiting, int segmentsLeft, @Nullable String problem) {
        this.waiting = waiting;
        this.segmentsLeft = segmentsLeft;
        this.problem = problem;
    }

    /**
     * Returns the progress for the tombstones of one stream and its snapshots, or for all if the
     * stream is null. The total omits the server's own cleanup, unless compaction is blocked.
     */
    CompactionProgress progressOf(@Nullable StreamId streamId) {
        if (streamId == null) {
            countAll();
        } else {
            countTombstonesOf(streamId);
        }
        if (blockReason == null && hasQueued) {
            blockReason = waiting.blockReasonOfExcess();
        }
        return count == 0
                ? new CompactionProgress(0, 0, 0, null)
                : new CompactionProgress(
                        count,
                        segmentsLeft,
                        TimeUnit.NANOSECONDS.toMillis(oldestNanos),
                        problem == null ? blockReason : problem);
    }

    private void countAll() {
        List<Tombstone> all;
        synchronized (waiting) { // so that no tombstone moves to the heap in between
            count = waiting.overflowQueue().queued();
            oldestNanos = waiting.overflowQueue().oldestQueuedNanos();
            all = waiting.all();
        }
        boolean isBlocked = problem != null || waiting.blockReasonOf(all) != null;
        Set<StreamId> streams = all.stream().map(Tombstone::streamId).collect(Collectors.toSet());
        countMatching(all, tombstone -> isBlocked || !isCleanup(tombstone, streams));
        if (count == 0) { // a reason can be in a later segment than the events
            countMatching(all, tombstone -> RejectionReasonRecord.isStream(tombstone.streamId()));
        }
    }

    private void countTombstonesOf(StreamId stream) {
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(stream);
        Set<StreamId> streams = snapshots == null ? Set.of(stream) : Set.of(stream, snapshots);
        // The excess comes first, because tombstones move from there to the heap.
        waiting.overflowQueue().forEachQueuedAbout(stream, this::countQueued);
        if (snapshots != null) {
            countQueuedNaming(Set.of(snapshots));
        }
        countMatching(
                waiting.all(),
                tombstone ->
                        tombstone.mayCoverStream(stream) || streams.contains(tombstone.streamId()));
        if (count == 0) { // a reason or deadline can be in a later segment than the events
            Set<StreamId> records = new HashSet<>();
            streams.forEach(each -> records.addAll(recordStreamsOf(each)));
            countQueuedNaming(records);
            countMatching(waiting.all(), tombstone -> records.contains(tombstone.streamId()));
        }
    }

    private void countQueuedNaming(Set<StreamId> streams) {
        for (StreamId stream : streams) {
            waiting.overflowQueue()
                    .forEachQueuedAbout(
                            stream,
                            tombstone -> {
                                if (tombstone.streamId().equals(stream)) {
                                    countQueued(tombstone);
                                }
                            });
        }
    }

    private void countMatching(List<Tombstone> tombstones, Predicate<Tombstone> filter) {
        List<Tombstone> matching = tombstones.stream().filter(filter).toList();
        matching.forEach(this::count);
        blockReason = waiting.blockReasonOf(matching);
    }

    private void countQueued(Tombstone tombstone) {
        hasQueued = true;
        count(tombstone);
    }

    private void count(Tombstone tombstone) {
        count++;
        oldestNanos = Math.min(oldestNanos, tombstone.timeNanos());
    }

    /** Returns the streams that hold a stream's rejection reasons and deadlines. */
    private static List<StreamId> recordStreamsOf(StreamId stream) {
        return Deadline.isAllowedOn(stream)
                ? List.of(RejectionReasonRecord.streamOf(stream), Deadline.recordStreamOf(stream))
                : List.of(RejectionReasonRecord.streamOf(stream));
    }

    /** The removal of a stream's deadline records counts as part of that stream's tombstone. */
    private static boolean isCleanup(Tombstone tombstone, Set<StreamId> pending) {
        StreamId stream = tombstone.streamId();
        if (tombstone.expiry() instanceof Expiry.Prefix prefix) {
            return SystemStreamKind.of(prefix.prefix()) != null;
        }
        return switch (SystemStreamKind.of(stream.utf8(), stream.lengthBytes())) {
            case DEADLINE ->
                    RejectionReasonRecord.isStream(stream)
                            || (Deadline.isRecordStream(stream)
                                    && pending.contains(Deadline.streamOf(stream)));
            case GROUP, PROCESSOR, PENDING -> tombstone.expiry() != null;
            case null, default -> false;
        };
    }
}
