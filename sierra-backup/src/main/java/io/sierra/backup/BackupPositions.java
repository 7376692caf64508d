package io.sierra.backup;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SequenceJump;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how far a continuous backup has copied each partition: the next sequence to copy, and the
 * last event copied.
 */
public final class BackupPositions implements BackupEventSink.Appender {
    private final Map<Integer, Long> ends = new HashMap<>();
    private final Map<Integer, Long> erasureEnds = new HashMap<>();
    private final Map<Integer, LastEvent> lastEvents = new HashMap<>();

    /** The length of the jumps that {@link #events} omits. */
    private long jumped;

    public BackupPositions(BackupManifest base) {
        base.partitions().forEach(end -> ends.put(end.partitionId(), end.events()));
    }

    /** Also finds the jumps in the base, for {@link #events}. */
    public BackupPositions(BackupManifest base, BackupTarget target) {
        this(base);
        jumped = base.events() - new BackupEventCounter(target).count(base);
    }

    public BackupPositions(BackupPositions other) {
        jumped = other.jumped;
        ends.putAll(other.ends);
        erasureEnds.putAll(other.erasureEnds);
        lastEvents.putAll(other.lastEvents);
    }

    public long events() {
        return ends.values().stream().mapToLong(Long::longValue).sum() - jumped;
    }

    @Override
    public long endOf(int partitionId) {
        return ends.getOrDefault(partitionId, 0L);
    }

    @Override
    public @Nullable LastEvent lastEventOf(int partitionId) {
        return lastEvents.get(partitionId);
    }

    @Override
    public void add(int partitionId, List<EventBackup.Event> transaction, long[] timestampsNanos) {
        ends.put(partitionId, transaction.getLast().sequence() + 1);
        lastEvents.put(partitionId, LastEvent.of(transaction));
    }

    @Override
    public void addGone(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions) {
        ends.put(partitionId, endSequence);
    }

    @Override
    public void addLost(int partitionId, long endSequence, List<LostEntries.Versions> versions) {
        if (SequenceJump.isMarked(endOf(partitionId), endSequence, versions)) {
            jumped += endSequence - endOf(partitionId);
        }
        ends.put(partitionId, endSequence);
    }

    @Override
    public void recordTombstone(int partitionId, EventBackup.Event tombstone) {
        if (!Tombstone.isOrderToExpire(tombstone.event())) {
            erasureEnds.merge(partitionId, tombstone.sequence() + 1, Math::max);
        }
    }

    @Override
    public long erasuresEndOf(int partitionId) {
        return Math.max(endOf(partitionId), erasureEnds.getOrDefault(partitionId, 0L));
    }

    @Override
    public void recordLastEvent(int partitionId, LastEvent last) {
        lastEvents.put(partitionId, last);
    }
}
