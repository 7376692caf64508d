package io.sierra.backup;

import io.sierra.backup.EventBackup.Event;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events, expired ranges and tombstones of a backup that is read from a server or
 * replayed from a continuous backup. Each partition arrives in sequence order.
 */
public interface BackupEventSink {
    BackupEventSink DISCARD = new BackupEventSink() {};

    /** A partition's last event in a backup. A store that has another event there has diverged. */
    record LastEvent(long sequence, EventId id) {
        static LastEvent of(List<Event> transaction) {
            return new LastEvent(transaction.getLast().sequence(), transaction.getLast().id());
        }
    }

    /** A sink that continues an earlier backup. */
    interface Appender extends BackupEventSink {
        /** Returns the next sequence of a partition. */
        long endSequenceOf(int partitionId);

        /** Returns the sequence from which the sink lacks the erasures of a partition. */
        default long erasureEndSequenceOf(int partitionId) {
            return endSequenceOf(partitionId);
        }

        /** Returns null if there is no event to compare with the source. */
        @Nullable LastEvent lastEventOf(int partitionId) throws IOException;
    }

    /** Appends the events of one transaction. */
    default void addTransaction(int partitionId, List<Event> transaction, long[] timestampsNanos)
            throws IOException {}

    /** Appends a range of expired events. */
    default void addExpiredRange(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions)
            throws IOException {}

    /** Appends a range of events whose loss was accepted. */
    default void addLostRange(
            int partitionId, long endSequence, List<LostEntries.Versions> versions)
            throws IOException {}

    /** Applies a tombstone that follows the cut, without appending the tombstone. */
    default void recordTombstone(int partitionId, Event tombstone) throws IOException {}

    /** Receives the contents of a checkpoint delta. */
    default void recordLastEvent(int partitionId, LastEvent last) throws IOException {}
}
