package io.sierra.client.internal.connection;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The partitions whose calls a node will probably hold until an election ends, according to {@code
 * INFO cluster} or a temporary error. This only affects which connection a call uses. Thread-safe.
 */
final class LeaderlessPartitions {
    private final int partitions;
    private final Set<Integer> ids = ConcurrentHashMap.newKeySet();

    LeaderlessPartitions(int partitions) {
        this.partitions = partitions;
    }

    /** Records the state of a partition. {@code scope} is that of a {@link RemoteCall}. */
    void set(int scope, boolean isLeaderless) {
        if (scope < 0) {
            return;
        }
        if (isLeaderless) {
            ids.add(scope % partitions);
        } else if (!ids.isEmpty()) {
            ids.remove(scope % partitions);
        }
    }

    boolean contains(RemoteCall<?> call) {
        return !ids.isEmpty() && call.scope >= 0 && ids.contains(call.scope % partitions);
    }

    /** Like {@link #contains}, but also true for a call that may concern such a partition. */
    boolean mayContain(RemoteCall<?> call) {
        return call.scope < 0 ? !ids.isEmpty() : contains(call);
    }
}
