package io.sierra.cluster.writers.internal.membership;

import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.internal.DuplicateProcess;
import io.sierra.cluster.internal.Quorum;
import io.sierra.cluster.internal.ReplicaInventory;
import io.sierra.cluster.internal.ReplicaProblem;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.writers.internal.health.BrokenLinkDetector;
import io.sierra.cluster.writers.internal.health.CatchUpTracker;
import io.sierra.cluster.writers.internal.health.ClusterConnectivity;
import io.sierra.cluster.writers.internal.health.FlappingDetector;
import io.sierra.cluster.writers.internal.reads.ReadIndexClient;
import io.sierra.storage.EventStore;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Feeds the detectors behind a cluster node's {@link Availability}. */
public final class ClusterAvailability implements Availability {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterAvailability.class);

    private static final long HANG_SECONDS = 10;

    private final EventStore store;
    private final Supplier<ReplicaInventory> inventory;
    private final KnownPartitions known;
    private final ClusterConnectivity connectivity;
    private final BrokenLinkDetector links;
    private final BooleanSupplier isStalled;
    private final QuorumTracker quorums;
    private final Supplier<MembershipSnapshot> snapshot;
    private final CatchUpTracker catchUp;
    private final FlappingDetector flapping = new FlappingDetector();
    private final WaitReporter waits;
    private final ClusterThread thread;

    /** The partitions whose leader was not heard at the last tick. */
    private List<Integer> unheard;

    private List<Integer> heardNodes = List.of();

    public ClusterAvailability(
            EventStore store,
            Supplier<ReplicaInventory> inventory,
            KnownPartitions known,
            ClusterConnectivity connectivity,
            BrokenLinkDetector links,
            ReadIndexClient readIndex,
            BooleanSupplier isStalled,
            QuorumTracker quorums,
            Supplier<MembershipSnapshot> snapshot,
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
        this.isStalled = isStalled;
        this.unheard = partitions().boxed().toList();
        this.waits =
                new WaitReporter(
                        connectivity::hears,
                        this::quorumOf,
                        (level, text) -> LOG.atLevel(level).log(text),
                        nanoClock.getAsLong());
        this.catchUp =
                new CatchUpTracker(
                        store.partitioning().partitionCount(),
                        connectivity::hearsLeader,
                        id ->
                                known.isHere(id) && !known.offline().contains(id)
                                        ? known.viewOf(id)
                                        : PartitionView.UNKNOWN,
                        readIndex::find,
                        nanoClock);
    }

    /**
     * Must be called several times per second, from one thread.
     *
     * @param isSteady whether the partitions need no new check unless a node has come or gone
     */
    void onTick(long nowNanos, MembershipSnapshot nodes, boolean isSteady) {

        boolean hearsMajority = connectivity.hearsMajority();
        List<Integer> heard = nodes.voters().stream().filter(connectivity::hears).toList();
        if (isSteady && heard.equals(heardNodes)) {
            catchUp.onSteadyTick(hearsMajority, unheard);
        } else {
            heardNodes = heard;
            catchUp.onTick(hearsMajority);
            unheard = partitions().filter(id -> !connectivity.hearsLeader(id)).boxed().toList();
        }
        waits.onTick(nowNanos, nodes, unheard);
        links.setFlapping(
                nowNanos, flapping.update(nowNanos, hearsMajority, connectivity.isNodeSilent()));
        // A replica that is loading or offline misses its leader regardless of the network.
        List<Integer> missed = unheard.stream().filter(id -> store.failureOf(id) == null).toList();
        links.onTick(nowNanos, missed, unheard.isEmpty() && !isStalled.getAsBoolean());
    }

    boolean hearsAllLeaders() {
        return unheard.isEmpty();
    }

    @Override
    public boolean isCatchingUp(int partitionId) {
        return catchUp.isCatchingUp(partitionId);
    }

    @Override
    public String hang() {
        long seconds = thread.overdue().toSeconds();
        return seconds < HANG_SECONDS
                ? ""
                : "the cluster thread has been stuck for %d seconds".formatted(seconds);
    }

    @Override
    public String brokenLink() {
        return links.problem();
    }

    @Override
    public List<Quorum> quorums() {
        MembershipSnapshot nodes = snapshot.get();
        return nodes.clusterId() == null || nodes.fence() != null
                ? List.of()
                : partitions().mapToObj(id -> quorums.quorumOf(id, nodes.running())).toList();
    }

    public Quorum quorumOf(int partitionId) {
        return quorums.quorumOf(partitionId, snapshot.get().running());
    }

    @Override
    public List<ReplicaProblem> replicaProblems() {
        QuorumTracker.Members running = snapshot.get().running();
        return running.byNode().keySet().stream()
                .sorted()
                .flatMap(node -> running.reportOf(node).problemsOf(node).stream())
                .toList();
    }

    @Override
    public ReplicaInventory inventory() {
        return inventory.get();
    }

    @Override
    public List<DuplicateProcess> duplicates() {
        return snapshot.get().duplicates();
    }

    @Override
    public List<Integer> unconfirmedReplicas() {
        return partitions().filter(known::isUnconfirmed).boxed().toList();
    }

    private IntStream partitions() {
        return IntStream.range(0, store.partitioning().partitionCount());
    }
}
