package io.sierra.client.internal.projection;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.concurrent.Callable;

/**
 * Stores when a processor first started, and where, if it starts from now instead of from the first
 * event. The processor still receives the events of the trims after that time.
 */
final class ProcessorStart {
    /** The key of the note that lists the positions in the order of their partitions. */
    static final String NOTE = ProcessorStateKeys.START;

    private ProcessorStart() {}

    /**
     * Returns the time of the first start or the latest rebuild, which a new processor stores now.
     * Call this before creating checkpoints, because checkpoints without a time have the start 0.
     */
    static long millis(CheckpointStore store, Callable<Long> serverMillis) throws Exception {
        OptionalLong stored = store.transact(ProcessorStart::storedMillis);
        if (stored.isPresent()) {
            return stored.getAsLong();
        }
        long now = serverMillis.call();
        return store.transact(changes -> {
            var unused = changes.lockSelections();
            OptionalLong ofOtherInstance = storedMillis(changes);
            if (ofOtherInstance.isEmpty()) {
                changes.setNote(ProcessorStateKeys.SINCE, Long.toString(now));
            }
            return ofOtherInstance.orElse(now);
        });
    }

    private static OptionalLong storedMillis(CheckpointStore.Operations changes) throws Exception {
        boolean hasCheckpoints = !changes.positions().isEmpty(); // they are stored after the time
        String note = changes.note(ProcessorStateKeys.SINCE);
        if (!note.isEmpty()) {
            return OptionalLong.of(Long.parseLong(note));
        }
        return hasCheckpoints ? OptionalLong.of(0) : OptionalLong.empty();
    }

    /** Creates checkpoints at the ends of all partitions, unless the processor has checkpoints. */
    static void createAtEnd(CheckpointStore store, ClientContext context) throws Exception {
        if (!store.transact(CheckpointStore.Operations::positions).isEmpty()) {
            return;
        }
        Map<Integer, Long> ends = context.dispatcher().await(context.endPositions()).next();
        int partitions = context.dispatcher().partitions();
        store.transact(changes -> {
            var unused = changes.lockSelections();
            if (!changes.positions().isEmpty()) {
                return false; // another instance was first
            }
            StringJoiner note = new StringJoiner(",");
            for (int partition = 0; partition < partitions; partition++) {
                long end = ends.getOrDefault(partition, 0L);
                changes.begin(partition);
                var unusedResult = changes.move(partition, 0, end);
                changes.setAnchor(partition, AnchoredCheckpoint.at(end));
                note.add(Long.toString(end));
            }
            changes.setNote(NOTE, note.toString());
            return true;
        });
    }

    /** Returns the positions, which are empty if the processor began with the first event. */
    static Map<Integer, Long> read(CheckpointStore store) throws Exception {
        String note = store.transact(changes -> changes.note(NOTE));
        Map<Integer, Long> positions = new HashMap<>();
        if (!note.isEmpty()) {
            for (String position : note.split(",", -1)) {
                positions.put(positions.size(), Long.parseLong(position));
            }
        }
        return positions;
    }
}
