package io.sierra.storage.catchup;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Holds the batches of log entries that were read ahead for lagging replicas, until they are sent.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LogEntryBatchCache {
    private final Map<Integer, List<Slot>> partitions = new HashMap<>();

    /** Oldest first. */
    private final SequencedSet<Slot> slots = new LinkedHashSet<>();

    private long lengthBytes;

    private static final class Slot {
        final LogEntryBatch batch;

        /** Whether the batch was added or found since the last {@link #evictUnused}. */
        boolean isUsed = true;

        Slot(LogEntryBatch batch) {
            this.batch = batch;
        }
    }

    int size() {
        return slots.size();
    }

    long lengthBytes() {
        return lengthBytes;
    }

    void add(LogEntryBatch batch) {
        Slot slot = new Slot(batch);
        partitions.computeIfAbsent(batch.partitionId(), _ -> new ArrayList<>()).add(slot);
        slots.add(slot);
        lengthBytes += batch.lengthBytes();
    }

    @Nullable LogEntryBatch find(int partitionId, long logIndex) {
        Slot slot = slotOf(partitionId, logIndex);
        if (slot == null) {
            return null;
        }
        slot.isUsed = true;
        return slot.batch;
    }

    /** Evicts the batch that {@link #find} returns. */
    void evict(int partitionId, long logIndex) {
        Slot slot = slotOf(partitionId, logIndex);
        if (slot != null) {
            remove(slot);
        }
    }

    void evictOldest(long maxBytes) {
        while (lengthBytes > maxBytes) {
            remove(slots.getFirst());
        }
    }

    void evictUnused() {
        for (Slot slot : List.copyOf(slots)) {
            if (!slot.isUsed) {
                remove(slot);
            }
            slot.isUsed = false;
        }
    }

    void clear() {
        partitions.clear();
        slots.clear();
        lengthBytes = 0;
    }

    private @Nullable Slot slotOf(int partitionId, long logIndex) {
        for (Slot slot : partitions.getOrDefault(partitionId, List.of())) {
            if (slot.batch.covers(logIndex)) {
                return slot;
            }
        }
        return null;
    }

    private void remove(Slot slot) {
        partitions.getOrDefault(slot.batch.partitionId(), List.of()).remove(slot);
        slots.remove(slot);
        lengthBytes -= slot.batch.lengthBytes();
    }
}
