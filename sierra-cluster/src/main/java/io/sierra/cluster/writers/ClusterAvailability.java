package io.sierra.cluster.writers;

import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.storage.EventStore;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Feeds the detectors behind a cluster node's {@link Availability}. */
final class ClusterAvailability implements Availability {
    private final EventStore store;
    private final KnownPartitions known;
    private final ClusterConnectivity connectivity;
    private final BrokenLinkDetector links;
    private final BooleanSupplier isStalled;
    private final CatchUpTracker catchUp;
    private final FlappingDetector flapping = new FlappingDetector();

    ClusterAvailability(
            EventStore store,
            KnownPartitions known,
            ClusterConnectivity connectivity,
            BrokenLinkDetector links,
            ReadIndexClient readIndex,
            BooleanSupplier isStalled) {
        this.store = store;
        this.known = known;
        this.connectivity = connectivity;
        this.links = links;
        this.isStalled = isStalled;
        this.catchUp =
                new CatchUpTracker(
                        store.partitioning().partitionCount(),
                        connectivity::hearsLeader,
                        id -> known.isHere(id) ? known.viewOf(id) : PartitionView.UNKNOWN,
                        readIndex::find,
                        System::nanoTime);
    }

    /** Must be called several times per second, from one thread. */
    void onTick(long nowNanos) {
        boolean hearsMajority = connectivity.hearsMajority();
        catchUp.onTick(hearsMajority);
        links.setFlapping(
                nowNanos, flapping.update(nowNanos, hearsMajority, connectivity.isNodeSilent()));
        // A replica that is loading or offline misses its leader regardless of the network.
        List<Integer> unheard =
                partitions().filter(id -> !connectivity.hearsLeader(id)).boxed().toList();
        List<Integer> missed = unheard.stream().filter(id -> store.failureOf(id) == null).toList();
        links.onTick(nowNanos, missed, unheard.isEmpty() && !isStalled.getAsBoolean());
    }

    @Override
    public boolean isCatchingUp(int partitionId) {
        return catchUp.isCatchingUp(partitionId);
    }

    @Override
    public String brokenLink() {
        return links.problem();
    }

    @Override
    public List<Integer> unconfirmedReplicas() {
        return partitions().filter(known::isUnconfirmed).boxed().toList();
    }

    private IntStream partitions() {
        return IntStream.range(0, store.partitioning().partitionCount());
    }
}
