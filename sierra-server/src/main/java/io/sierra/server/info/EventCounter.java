package io.sierra.server.info;

import io.sierra.cluster.Node;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Confirmed events of all partitions as a counter, from which rates are made. After a start a node
 * knows less than it did: partitions are loading, on other nodes, or still to be copied. What it
 * then learns would look like appends, so there is no number until each partition's end is known.
 */
public final class EventCounter {
    private static final long UNKNOWN = -1;

    private final Node node;

    /** Highest end that was seen, by partition id. */
    private final AtomicLongArray ends;

    /** Partitions whose leaders have been asked and not answered. */
    private final Set<Integer> asked = ConcurrentHashMap.newKeySet();

    /** Counts the events of a node's store. */
    public EventCounter(Node node) {
        this.node = node;
        this.ends = new AtomicLongArray(node.partitioning().partitionCount());
        for (int id = 0; id < ends.length(); id++) {
            ends.set(id, UNKNOWN);
        }
    }

    /** The number, which never falls; empty while some end is being asked for. Never blocks. */
    public OptionalLong count() {
        long sum = 0;
        boolean isComplete = true;
        for (int id = 0; id < ends.length(); id++) {
            if (ends.get(id) == UNKNOWN) {
                ask(id);
            }
            if (ends.get(id) == UNKNOWN) {
                isComplete = false;
            } else {
                sum += raise(id, node.reader().watermark(id));
            }
        }
        return isComplete ? OptionalLong.of(sum) : OptionalLong.empty();
    }

    private void ask(int partitionId) {
        if (node.failureOf(partitionId) == null && asked.add(partitionId)) {
            node.readIndex(
                    partitionId,
                    (end, failure) -> {
                        if (failure == null) {
                            raise(partitionId, end);
                        }
                        asked.remove(partitionId);
                    });
        }
    }

    private long raise(int partitionId, long end) {
        return ends.accumulateAndGet(partitionId, end, Math::max);
    }
}
