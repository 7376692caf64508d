package io.sierra.cluster.writers.internal.healing;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.internal.ReplicaInventory;
import io.sierra.cluster.partition.internal.LogReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.Sender;
import io.sierra.storage.EventStore;
import io.sierra.storage.healing.internal.HealingContext;
import io.sierra.storage.healing.internal.HealingOptions;
import io.sierra.storage.healing.internal.StoreHealer;
import io.sierra.storage.internal.PeriodicTask;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Heals this node's store on a background thread, and supplies entries to other nodes. Thread-safe.
 */
public final class HealingService {

    private static final Duration INTERVAL = Duration.ofMillis(200);

    private final StoreHealer healer;
    private final Peers peers;
    private final DonorService donorService;
    private final RemoteDonors donors;
    private final InventoryTracker inventory;
    private final PeriodicTask task =
            new PeriodicTask("sierra-healing", INTERVAL, this::step, () -> {});

    /** Set before the thread starts. */
    private @Nullable HealingContext context;

    /** The nodes that were reachable at the last step. */
    private Set<Integer> reachable = Set.of();

    /** The offline partitions that had no quorum at the last step. */
    private Set<Integer> withoutQuorum = Set.of();

    /** This node's view of the cluster. */
    public interface Peers {
        /** Returns all members except this node. */
        List<ClusterStatus.Member> others();

        List<Integer> votersOf(int partitionId);

        boolean hasQuorum(int partitionId);

        /** Returns the voters in the local log whose nodes now run with another disk. */
        List<Integer> replacedVotersOf(int partitionId);

        /** Returns true if any running node reports corruption or an offline replica. */
        boolean hasReplicaProblems();

        /** Describes this node's log of a partition; empty if the replica cannot take part. */
        Future<Optional<LogReport>> localLogOf(int partitionId);
    }

    /** Creates a service that supplies entries at once, and heals after {@link #start}. */
    public HealingService(EventStore store, Peers peers, Sender sender, long bytesPerSecond) {
        this.healer = store.healer();
        this.peers = peers;
        this.donorService = new DonorService(store.buckets(), sender);
        this.donors = new RemoteDonors(peers, sender, bytesPerSecond, task::isStopped);
        this.inventory = new InventoryTracker(store, peers);
    }

    /** Starts healing. Call at most once. */
    public void start(Duration recheck, Consumer<String> onCorruption) {
        context =
                new HealingContext(
                        HealingOptions.withRecheckAfter(recheck),
                        donors,
                        () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()),
                        onCorruption,
                        task::isStopped);
        task.start();
        inventory.start();
    }

    public ReplicaInventory inventory() {
        return inventory.inventory();
    }

    private boolean step() {
        Set<Integer> before = reachable;
        reachable =
                peers.others().stream()
                        .filter(ClusterStatus.Member::takesPart)
                        .map(ClusterStatus.Member::index)
                        .collect(Collectors.toSet());
        Set<Integer> withoutQuorumBefore = withoutQuorum;
        withoutQuorum =
                healer.status().problems().stream()
                        .flatMap(problem -> problem.partitionIds().stream())
                        .filter(id -> !peers.hasQuorum(id))
                        .collect(Collectors.toSet());
        if (!before.containsAll(reachable) || !withoutQuorumBefore.containsAll(withoutQuorum)) {
            healer.retryNow();
        }
        return healer.step(Objects.requireNonNull(context));
    }

    /** Receives one of the {@link HealingMessages}. Never blocks. */
    public void onMessage(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        if (in.code() == HealingMessages.REQUEST_KIND) {
            donorService.onRequest(node, in.int64(), in);
        } else {
            donors.onReply(in.int64(), in);
        }
    }

    /** Stops healing, which resumes at the next startup. */
    public void close() {
        donorService.close();
        var _ = task.stop();
        inventory.close();
    }
}
