package io.sierra.cluster.healing;

import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingContext;
import io.sierra.storage.healing.HealingOptions;
import io.sierra.storage.healing.StoreHealer;
import java.nio.ByteBuffer;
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
 * Repairs (heals) this node's corrupt segments with log entries from other nodes, on a background
 * thread, and supplies entries for their repairs. Thread-safe.
 */
public final class HealingService {

    private static final Duration INTERVAL = Duration.ofMillis(200);

    private final StoreHealer healer;
    private final Peers peers;
    private final HealingDonorService donorService;
    private final RemoteEntryFetcher donors;
    private final ReplicaLogGapTracker inventory;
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
        List<ClusterStatus.Member> otherMembers();

        List<Integer> votersOf(int partitionId);

        boolean hasQuorum(int partitionId);

        /** Returns the voters in the local log whose nodes now run with another disk. */
        List<Integer> replacedVotersOf(int partitionId);

        /** Returns true if any running node reports corruption or an offline replica. */
        boolean hasReplicaProblems();

        /** Describes this node's log of a partition; empty if the replica cannot take part. */
        Future<Optional<ReplicaLogSummary>> localLogSummary(int partitionId);
    }

    /** Creates a service that supplies entries at once, and heals after {@link #start}. */
    public HealingService(
            StoreEngine store, Peers peers, PeerMessageSender sender, long bytesPerSecond) {
        this.healer = store.healer();
        this.peers = peers;
        this.donorService = new HealingDonorService(store.buckets(), sender);
        this.donors = new RemoteEntryFetcher(peers, sender, bytesPerSecond, task::isStopped);
        this.inventory = new ReplicaLogGapTracker(store, peers);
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

    public ReplicaLogGapReport logGapReport() {
        return inventory.inventory();
    }

    private boolean step() {
        Set<Integer> before = reachable;
        reachable =
                peers.otherMembers().stream()
                        .filter(ClusterStatus.Member::canParticipate)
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
        if (in.readTypeCode() == MessageKinds.HEALING_REQUEST) {
            donorService.onRequest(node, in.readLong(), in);
        } else {
            donors.onReply(node, in.readLong(), in);
        }
    }

    /** Handles a large reply, and retains nothing of the buffer. */
    public void onLargeReply(int node, ByteBuffer message) {
        MessageReader in = new MessageReader(message);
        var _ = in.readTypeCode();
        donors.onReply(node, in.readLong(), in);
    }

    /** Stops healing, which resumes at the next startup. */
    public void close() {
        donorService.close();
        var _ = task.stop();
        inventory.close();
    }
}
