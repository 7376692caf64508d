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

    /** The length of the jumps that {@link #eventCount} omits. */
    private long jumped;

    public BackupPositions(BackupManifest base) {
        base.partitions().forEach(end -> ends.put(end.partitionId(), end.events()));
    }

    /** Also finds the jumps in the base, for {@link #eventCount}. */
    public BackupPositions(BackupManifest base, BackupTarget target) {
        this(base);
        jumped = base.sequenceCount() - new BackupEventCounter(target).count(base);
    }

    public BackupPositions(BackupPositions other) {
        jumped = other.jumped;
        ends.putAll(other.ends);
        erasureEnds.putAll(other.erasureEnds);
        lastEvents.putAll(other.lastEvents);
    }

    public long eventCount() {
        return ends.values().stream().mapToLong(Long::longValue).sum() - jumped;
    }

    @Override
    public long endSequenceOf(int partitionId) {
        return ends.getOrDefault(partitionId, 0L);
    }

    @Override
    public @Nullable LastEvent lastEventOf(int partitionId) {
        return lastEvents.get(partitionId);
    }

    @Override
    public void addTransaction(
            int partitionId, List<EventBackup.Event> transaction, long[] timestampsNanos) {
        ends.put(partitionId, transaction.getLast().sequence() + 1);
        lastEvents.put(partitionId, LastEvent.of(transaction));
    }

    @Override
    public void addExpiredRange(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions) {
        ends.put(partitionId, endSequence);
    }

    @Override
    public void addLostRange(
            int partitionId, long endSequence, List<LostEntries.Versions> versions) {
        if (SequenceJump.fitsIn(endSequence - endSequenceOf(partitionId))) {
            jumped += endSequence - endSequenceOf(partitionId);
        }
        ends.put(partitionId, endSequence);
    }

    @Override
    public void recordTombstone(int partitionId, EventBackup.Event tombstone) {
        if (!Tombstone.isExpiry(tombstone.event())) {
            erasureEnds.merge(partitionId, tombstone.sequence() + 1, Math::max);
        }
    }

    @Override
    public long erasureEndSequenceOf(int partitionId) {
        return Math.max(endSequenceOf(partitionId), erasureEnds.getOrDefault(partitionId, 0L));
    }

    @Override
    public void recordLastEvent(int partitionId, LastEvent last) {
        lastEvents.put(partitionId, last);
    }
}
