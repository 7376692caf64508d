package io.sierra.server.info;

import io.sierra.cluster.Node;
import io.sierra.storage.read.SequenceJumps;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A monotonic counter of the committed events in all partitions, from which rates are computed.
 * After a restart, partitions may be loading, remote or catching up, which would look like a burst
 * of appends. The counter therefore has no value until the end of every partition is known.
 */
public final class CommittedEventCounter {
    private static final long UNKNOWN = -1;

    private final Node node;

    /** The highest end sequence seen, by partition id. */
    private final AtomicLongArray ends;

    private final Set<Integer> pendingRequests = ConcurrentHashMap.newKeySet();

    public CommittedEventCounter(Node node) {
        this.node = node;
        this.ends = new AtomicLongArray(node.partitioning().partitionCount());
        for (int id = 0; id < ends.length(); id++) {
            ends.set(id, UNKNOWN);
        }
    }

    /** Returns the count, or empty while the end of any partition is unknown. Never blocks. */
    public OptionalLong count() {
        long sum = 0;
        boolean isComplete = true;
        for (int id = 0; id < ends.length(); id++) {
            if (ends.get(id) == UNKNOWN) {
                requestReadIndex(id);
            }
            long end = ends.get(id) == UNKNOWN ? UNKNOWN : raise(id, node.reader().watermark(id));
            SequenceJumps jumps = node.reader().cachedJumps(id);
            if (end == UNKNOWN || jumps == null) {
                isComplete = false;
            } else {
                sum += jumps.forCounts().countSequencesBefore(end);
            }
        }
        return isComplete ? OptionalLong.of(sum) : OptionalLong.empty();
    }

    private void requestReadIndex(int partitionId) {
        if (node.failureOf(partitionId) == null && pendingRequests.add(partitionId)) {
            node.readIndex(
                    partitionId,
                    (end, failure) -> {
                        if (failure == null) {
                            raise(partitionId, end);
                        }
                        pendingRequests.remove(partitionId);
                    });
        }
    }

    private long raise(int partitionId, long end) {
        return ends.accumulateAndGet(partitionId, end, Math::max);
    }
}
