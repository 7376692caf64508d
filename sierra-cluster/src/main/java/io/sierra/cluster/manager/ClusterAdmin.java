package io.sierra.cluster.manager;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NoLeaderException;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.membership.TopologyPlanner;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Validates, plans and starts an operator's changes to the nodes of the cluster. */
public final class ClusterAdmin implements TopologyAdmin {
    private static final long AGREEMENT_TIMEOUT_SECONDS = 30;
    private static final long ELECTION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long ELECTION_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    interface Attempt<T> {
        T run() throws IOException;
    }

    private final ClusterOptions options;
    private final int partitionCount;
    private final ClusterThread thread;
    private final Membership membership;
    private final TopologyAgreement topology;
    private final TopologyPlanner planner;
    private final PartitionMetadataCache known;
    private final Supplier<MembershipView> nodes;
    private final Runnable reconcile;

    /** Creates an instance that calls {@code reconcile} on the thread after each change. */
    ClusterAdmin(
            ClusterOptions options,
            int partitionCount,
            ClusterThread thread,
            Membership membership,
            TopologyAgreement topology,
            PartitionMetadataCache known,
            Supplier<MembershipView> nodes,
            Runnable reconcile) {
        this.options = options;
        this.partitionCount = partitionCount;
        this.thread = thread;
        this.membership = membership;
        this.topology = topology;
        this.planner = new TopologyPlanner(membership, topology);
        this.known = known;
        this.nodes = nodes;
        this.reconcile = reconcile;
    }

    @Override
    public @Nullable UUID clusterId() {
        return nodes.get().clusterId();
    }

    @Override
    public long startedAtMillis() {
        return nodes.get().members().stream()
                .filter(member -> member.index() == options.nodeIndex())
                .findFirst()
                .orElseThrow()
                .upSinceMillis();
    }

    @Override
    public Map<Integer, String> zones() {
        return nodes.get().zones();
    }

    @Override
    public CellLayout cells() {
        return nodes.get().cells();
    }

    @Override
    public boolean hasPeerInRestoreDrill() throws IOException {
        return thread.call(() ->
                membership.knownNodes().stream()
                        .filter(membership::isMember)
                        .anyMatch(node ->
                                RestoreMarkerPropagator.hasLocalDrillMark(
                                        membership.handshakeOf(node))));
    }

    @Override
    public Plan planResize(int nodeCount) throws IOException {
        return planOf(
                thread.call(() -> {
                    checkResize(nodeCount);
                    return planner.planResize(
                            new Wanted(nodeCount, options.effectiveReplicationFactor(nodeCount)));
                }));
    }

    @Override
    public Plan planRemoval(int node) throws IOException {
        return planOf(
                retryDuringElection(
                        () -> thread.call(() -> topologyWithout(node)), LockSupport::parkNanos));
    }

    @Override
    public void remove(int node) throws IOException {
        await(
                retryDuringElection(() -> beginRemoval(node), LockSupport::parkNanos),
                "the removal of node " + node);
    }

    @Override
    public Plan planCellMigration() throws IOException {
        return planOf(thread.call(this::topologyWithCells));
    }

    @Override
    public void migrateToCells() throws IOException {
        await(beginCellMigration(), "the move into cells");
    }

    private static void await(Future<Boolean> outcome, String change) throws IOException {
        try {
            if (!outcome.get(AGREEMENT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(
                        "another change of the cluster has superseded %s: repeat the command"
                                .formatted(change));
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(
                    "%s is not confirmed, but may still take effect: check `sierradb cluster status`"
                            .formatted(change),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Keeps an ordinary change of leader from being reported as a lost quorum. */
    static <T> T retryDuringElection(Attempt<T> attempt, LongConsumer sleeper) throws IOException {
        for (long waited = 0; waited < ELECTION_WAIT_NANOS; waited += ELECTION_POLL_NANOS) {
            try {
                return attempt.run();
            } catch (NoLeaderException _) {
                sleeper.accept(ELECTION_POLL_NANOS);
            }
        }
        return attempt.run();
    }

    /** Starts a removal; see {@link TopologyAgreement#whenAgreed}. */
    public Future<Boolean> beginRemoval(int node) throws IOException {
        return thread.call(() -> {
            topology.apply(topologyWithout(node));
            reconcile.run();
            return topology.whenAgreed(step -> !step.zones().containsKey(node));
        });
    }

    /** Starts the move into cells; see {@link TopologyAgreement#whenAgreed}. */
    public Future<Boolean> beginCellMigration() throws IOException {
        return thread.call(() -> {
            topology.apply(topologyWithCells());
            reconcile.run();
            return topology.whenAgreed(Topology.Step::hasCells);
        });
    }

    private Topology topologyWithCells() throws IOException {
        checkNotFenced();
        return planner.planCellMigration();
    }

    private Plan planOf(Topology planned) {
        ReplicaPlacement placement = ReplicaPlacement.of(partitionCount, planned);
        return new Plan(
                planned.steps().getLast(),
                IntStream.range(0, partitionCount).mapToObj(placement::replicasOf).toList());
    }

    private void checkNotFenced() throws IOException {
        FencingReason fence = nodes.get().fence();
        if (fence != null) {
            throw new IOException("this node is fenced: " + fence.reason());
        }
    }

    private Topology topologyWithout(int node) throws IOException {
        checkNotFenced();
        List<List<Integer>> voters =
                IntStream.range(0, partitionCount)
                        .mapToObj(id ->
                                known.replicaStateOf(id).voters().stream()
                                        .map(Member::node)
                                        .toList())
                        .toList();
        return planner.planRemoval(
                node,
                Math.max(2, options.replicationFactor()),
                voters,
                id -> known.reachableLeaderOf(id) != ReplicaStateTable.NOBODY);
    }

    /** Throws if the cluster cannot be resized. Call on the {@link ClusterThread}. */
    void checkResize(int nodeCount) throws IOException {
        Topology.checkNodeCount(nodeCount);
        checkNotFenced();

        if (nodeCount < options.replicationFactor()) {
            throw new IllegalArgumentException(
                    "the node count N must not be less than replication.factor, which is %d here"
                            .formatted(options.replicationFactor()));
        }
        if (membership.identity().clusterId() == null) {
            throw new IOException(
                    "the cluster has not formed yet: start all of its nodes before you resize it");
        }
    }
}
