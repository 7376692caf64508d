package io.sierra.client.internal.projection;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Creates the first checkpoints of a processor that starts from now instead of from the first
 * event, and remembers those starting positions.
 */
final class StartCheckpointInitializer {
    /** The key of the note that lists the positions in the order of their partitions. */
    static final String NOTE = ProcessorStateKeys.START;

    private StartCheckpointInitializer() {}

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
