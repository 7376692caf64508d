package io.sierra.cluster.health;

import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.ClusterStatus;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Periodically summarizes the state of all partitions: which nodes are voters, which local replicas
 * have diverged from their leaders, and this node's total replication lag. Confined to the {@code
 * ClusterThread}.
 */
public final class PartitionStateScanner {
    /** Limits the cost of visiting all partitions while they change constantly. */
    private static final long SCAN_PAUSE_NANOS_PER_PARTITION = 700_000;

    private static final long MAX_SCAN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int ownNode;
    private final int partitionCount;
    private final ReplicaStateTable table;
    private final PartitionMetadataCache known;
    private final ReplicationLagTracker lags;

    /** The {@link PartitionMetadataCache#version} at the last periodic scan. */
    private long checkedVersion = -1;

    private long checkAfterNanos;
    private boolean isLagging;
    private List<ClusterStatus.Conflict> diverged = List.of();
    private SortedSet<Integer> voters = Collections.emptySortedSet();

    public PartitionStateScanner(
            int ownNode,
            int partitionCount,
            ReplicaStateTable table,
            PartitionMetadataCache known,
            ReplicationLagTracker lags,
            long nowNanos) {
        this.checkAfterNanos = nowNanos;
        this.ownNode = ownNode;
        this.partitionCount = partitionCount;
        this.table = table;
        this.known = known;
        this.lags = lags;
    }

    /** Returns the nodes that were voters in at least one partition at the last scan. */
    public SortedSet<Integer> voters() {
        return voters;
    }

    /** Returns the {@link #currentConflicts} at the last scan. */
    public List<ClusterStatus.Conflict> lastScanConflicts() {
        return diverged;
    }

    /** Scans if a partition may have changed, at a limited rate; returns true after a scan. */
    public boolean scanIfChanged(long nowNanos) {
        long version = known.version();
        if ((version == checkedVersion && !isLagging) || nowNanos - checkAfterNanos < 0) {
            return false;
        }
        checkedVersion = version;
        checkAfterNanos =
                nowNanos
                        + Math.min(
                                partitionCount * SCAN_PAUSE_NANOS_PER_PARTITION,
                                MAX_SCAN_PAUSE_NANOS);
        scan();
        return true;
    }

    public void scan() {
        voters = known.allVoters();
        diverged = currentConflicts();
        long lag = ownLag();
        lags.setLag(ownNode, lag);
        isLagging = lag != 0; // includes an unknown lag
    }

    /** Returns the current divergences of the local replicas. Thread-safe. */
    public List<ClusterStatus.Conflict> currentConflicts() {
        return IntStream.range(0, partitionCount)
                .mapToObj(id -> table.replicaStateOf(id).conflict())
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the total replication lag of the local replicas, in log entries. */
    private long ownLag() {
        long lag = 0;
        for (int id = 0; id < partitionCount; id++) {
            if (known.isLocalVoter(id)) {
                ReplicaStateView view = known.replicaStateOf(id);
                if (view.leader() == null) {
                    return ReplicationLagTracker.UNKNOWN;
                }
                lag += view.lag();
            }
        }
        return lag;
    }
}
