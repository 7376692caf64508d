package io.sierra.backup;

import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.meta.RestoreOrigin;
import java.io.IOException;
import java.util.List;

/**
 * What the original store has added to its continuous backup since a restore read that backup.
 *
 * @param events the number of events in the intact deltas
 * @param mayErase false if these deltas are complete, and hold no erasure
 */
public record DeltasSinceRestore(long events, boolean mayErase) {
    public static DeltasSinceRestore read(DeltaLog log, RestoreOrigin.Chain origin)
            throws IOException {
        Counter counter = new Counter();
        try (DeltaCursor cursor = new DeltaCursor(log, origin.lastDelta() + 1)) {
            while (true) {
                try {
                    DeltaLog.Stored entry = cursor.next();
                    if (entry == null) {
                        return new DeltasSinceRestore(counter.events, counter.mayErase);
                    }
                    if (entry.delta().history().equals(origin.history())) {
                        // The events of a base that was read from the server are in no delta.
                        counter.mayErase |= !entry.delta().continuesChain();
                        var _ = log.replay(entry, counter);
                    }
                } catch (CorruptBackupTargetException _) {
                    counter.mayErase = true;
                }
            }
        }
    }

    private static final class Counter implements BackupEventSink {
        long events;
        boolean mayErase;

        @Override
        public void addTransaction(
                int partitionId, List<EventBackup.Event> transaction, long[] nanos) {
            events += transaction.size();
            recordTombstone(partitionId, transaction.getFirst());
        }

        @Override
        public void recordTombstone(int partitionId, EventBackup.Event event) {
            mayErase |= Tombstone.isErasure(partitionId, event.partitionKey(), event.event());
        }
    }
}
