package io.sierra.cluster.manager;

import io.sierra.cluster.consistency.ReadIndexClient;
import io.sierra.cluster.health.BrokenLinkDetector;
import io.sierra.cluster.health.CatchUpTracker;
import io.sierra.cluster.health.ClusterConnectivity;
import io.sierra.cluster.health.FlappingDetector;
import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.DuplicateNodeProcess;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.storage.engine.StoreEngine;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link NodeAvailability} for a cluster node. It periodically updates the detectors for
 * replication lag, broken links and unreachable leaders, and reports their findings.
 */
public final class NodeAvailabilityMonitor implements NodeAvailability {
    private static final Logger LOG = LoggerFactory.getLogger(NodeAvailabilityMonitor.class);

    private static final long HANG_SECONDS = 10;

    private final StoreEngine store;
    private final Supplier<ReplicaLogGapReport> inventory;
    private final PartitionMetadataCache known;
    private final ClusterConnectivity connectivity;
    private final BrokenLinkDetector links;
    private final Supplier<String> stallReason;
    private final QuorumTracker quorums;
    private final Supplier<MembershipView> snapshot;
    private final CatchUpTracker catchUp;
    private final FlappingDetector flapping = new FlappingDetector();
    private final LeaderWaitLogger waits;
    private final ClusterThread thread;

    /** The partitions whose leader was not heard at the last tick. */
    private List<Integer> unheard;

    private List<Integer> reachableNodes = List.of();

    public NodeAvailabilityMonitor(
            StoreEngine store,
            Supplier<ReplicaLogGapReport> inventory,
            PartitionMetadataCache known,
            ClusterConnectivity connectivity,
            BrokenLinkDetector links,
            ReadIndexClient readIndex,
            Supplier<String> stallReason,
            QuorumTracker quorums,
            Supplier<MembershipView> snapshot,
            ClusterThread thread,
            LongSupplier nanoClock) {
        this.thread = thread;
        this.quorums = quorums;
        this.snapshot = snapshot;
        this.store = store;
        this.inventory = inventory;
        this.known = known;
        this.connectivity = connectivity;
        this.links = links;
        this.stallReason = stallReason;
        this.unheard = partitions().boxed().toList();
        this.waits =
                new LeaderWaitLogger(
                        connectivity::isReachable,
                        this::quorumOf,
                        () -> store.restoreState().state().isCopyingRestore(),
                        (level, text) -> LOG.atLevel(level).log(text),
                        nanoClock.getAsLong());
        this.catchUp =
                new CatchUpTracker(
                        store.partitioning().partitionCount(),
                        connectivity::isLeaderReachable,
                        id ->
                                known.isLocalVoter(id)
                                                && !known.offlineReplicaRoutes().isOffline(id)
                                        ? known.replicaStateOf(id)
                                        : ReplicaStateView.UNKNOWN,
                        readIndex::requestReadIndex,
                        this::replicatedEnd,
                        nanoClock);
    }

    private long replicatedEnd(int partitionId) {
        boolean isInUse =
                known.isLocalVoter(partitionId)
                        && !known.offlineReplicaRoutes().isOffline(partitionId)
                        && stallReason().isEmpty();
        return isInUse ? store.reader().watermark(partitionId) : Long.MAX_VALUE;
    }

    /**
     * Must be called several times per second, from one thread.
     *
     * @param isSteady whether the partitions need no new check unless a node has come or gone
     */
    void onTick(long nowNanos, MembershipView nodes, boolean isSteady) {

        connectivity.onTick(nowNanos);
        boolean isMajorityReachable = connectivity.isMajorityReachable();
        List<Integer> heard = nodes.voters().stream().filter(connectivity::isReachable).toList();
        if (isSteady && heard.equals(reachableNodes)) {
            catchUp.onSteadyTick(isMajorityReachable, unheard);
        } else {
            reachableNodes = heard;
            catchUp.onTick(isMajorityReachable);
            unheard =
                    partitions().filter(id -> !connectivity.isLeaderReachable(id)).boxed().toList();
        }
        waits.onTick(nowNanos, nodes, unheard);
        links.setFlapping(
                nowNanos,
                flapping.checkFlapping(
                        nowNanos, isMajorityReachable, connectivity.isAnyNodeUnresponsive()));
        // A replica that is loading or offline misses its leader regardless of the network.
        List<Integer> missed = unheard.stream().filter(id -> store.failureOf(id) == null).toList();
        links.onTick(nowNanos, missed, unheard.isEmpty() && stallReason().isEmpty());
    }

    boolean areAllLeadersReachable() {
        return unheard.isEmpty();
    }

    @Override
    public @Nullable FencingReason fencingReason() {
        return snapshot.get().fence();
    }

    @Override
    public String stallReason() {
        return stallReason.get();
    }

    @Override
    public boolean knowsLeaderOf(int partitionId) {
        return known.leaderOf(partitionId) >= 0;
    }

    @Override
    public boolean hasAllPartitions() {
        return known.isLocalVoterForAll();
    }

    @Override
    public boolean isCatchingUp(int partitionId) {
        return catchUp.isCatchingUp(partitionId);
    }

    @Override
    public boolean areAllCaughtUp() {
        return catchUp.areAllCaughtUp();
    }

    @Override
    public String describeClusterThreadHang() {
        long seconds = thread.overdue().toSeconds();
        return seconds < HANG_SECONDS
                ? ""
                : "the cluster thread has been stuck for %d seconds".formatted(seconds);
    }

    @Override
    public String describeBrokenLink() {
        return links.problem();
    }

    @Override
    public List<QuorumState> quorumStates() {
        MembershipView nodes = snapshot.get();
        return nodes.clusterId() == null || nodes.fence() != null
                ? List.of()
                : partitions().mapToObj(id -> quorums.quorumOf(id, nodes.running())).toList();
    }

    public QuorumState quorumOf(int partitionId) {
        return quorums.quorumOf(partitionId, snapshot.get().running());
    }

    @Override
    public List<ReplicaFaultReport> replicaProblems() {
        QuorumTracker.Members running = snapshot.get().running();
        return running.byNode().keySet().stream()
                .sorted()
                .flatMap(node -> running.reportOf(node).replicaFaults(node).stream())
                .toList();
    }

    @Override
    public ReplicaLogGapReport logGapReport() {
        return inventory.get();
    }

    @Override
    public List<DuplicateNodeProcess> duplicateProcesses() {
        return snapshot.get().duplicates();
    }

    @Override
    public List<Integer> possiblyStaleReplicas() {
        return partitions().filter(known::isLocalReplicaUnconfirmed).boxed().toList();
    }

    private IntStream partitions() {
        return IntStream.range(0, store.partitioning().partitionCount());
    }
}
