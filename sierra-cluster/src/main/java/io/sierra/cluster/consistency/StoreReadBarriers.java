package io.sierra.cluster.consistency;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.reply.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes all partitions current in one round (rule B7), which asks every reachable node for its
 * {@link NodeReport}. While the terms stay the same, only the partitions with new events need any
 * work. This is a shortcut that never fails a barrier: if a round is late or leaves a partition
 * unconfirmed, the barrier also starts for its individual partitions. Thread-safe; callbacks run
 * outside the lock.
 *
 * <p>A request consists of its number and the identifier of the terms that the sender knows. The
 * response repeats the number, followed by the report if the node can make one.
 */
final class StoreReadBarriers {
    /** How long a barrier depends on nodes and partitions that it may not need. */
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long NO_TERMS = 0;
    private static final int REQUEST_BYTES = 1 + 2 * Long.BYTES;

    private final int ownNode;
    private final int partitionCount;
    private final ReplicaStateTable table;
    private final PeerMessageSender sender;
    private final LeaderConnectivity peers;
    private final ConfirmedLeaders.Readers readers;
    private final RequestNumbers numbers;
    private final LongSupplier nanoClock;

    // ---- Guarded by this

    /** The barriers that have neither passed nor started for their individual partitions. */
    private final Set<Barrier> roundDependents = new LinkedHashSet<>();

    /** The barriers that have begun since the last round was sent (rule B1). */
    private final List<Barrier> next = new ArrayList<>();

    /** By node, its last report. */
    private final Map<Integer, NodeReport> known = new HashMap<>();

    private @Nullable Round inFlight;
    private @Nullable ConfirmedLeaders leaders;
    private boolean isClosed;

    /** Starts a barrier for its individual partitions. */
    @FunctionalInterface
    interface Fallback {
        void start(Consumer<@Nullable Failure> then);
    }

    private record Barrier(
            long startNanos,
            Fallback fallback,
            Consumer<@Nullable Failure> then,
            AtomicBoolean isDone) {
        void complete(@Nullable Failure failure) {
            if (isDone.compareAndSet(false, true)) {
                then.accept(failure);
            }
        }
    }

    private record Round(
            long number,
            long sentNanos,
            List<Barrier> barriers,
            Set<Integer> unanswered,
            Map<Integer, NodeReport> reports) {}

    StoreReadBarriers(
            int ownNode,
            int partitionCount,
            ReplicaStateTable table,
            PeerMessageSender sender,
            LeaderConnectivity peers,
            ConfirmedLeaders.Readers readers,
            RequestNumbers numbers,
            LongSupplier nanoClock) {
        this.ownNode = ownNode;
        this.partitionCount = partitionCount;
        this.table = table;
        this.sender = sender;
        this.peers = peers;
        this.readers = readers;
        this.numbers = numbers;
        this.nanoClock = nanoClock;
    }

    /** Starts a barrier, and calls {@code then} once, on any thread. */
    void start(Fallback fallback, Consumer<@Nullable Failure> then) {
        Barrier barrier = new Barrier(nanoClock.getAsLong(), fallback, then, new AtomicBoolean());
        synchronized (this) {
            roundDependents.add(barrier);
            next.add(barrier);
        }
        startRound();
    }

    private void startRound() {
        List<Integer> nodes =
                peers.reachableNodes().stream().filter(node -> node != ownNode).toList();
        List<Barrier> barriers;
        Map<Integer, byte[]> requests = new HashMap<>();
        synchronized (this) {
            if (inFlight != null || next.isEmpty()) {
                return;
            }
            barriers = List.copyOf(next);
            next.clear();
            if (!nodes.isEmpty() && !isClosed) {
                long number = numbers.next();
                long now = nanoClock.getAsLong();
                inFlight = new Round(number, now, barriers, new HashSet<>(nodes), new HashMap<>());
                nodes.forEach(node -> requests.put(node, requestOf(number, known.get(node))));
            }
        }
        requests.forEach(this::send);
        if (requests.isEmpty()) {
            fallBack(barriers);
        }
    }

    private void send(int node, byte[] message) {
        var _ = sender.send(node, message);
    }

    private byte[] requestOf(long number, @Nullable NodeReport last) {
        return new MessageWriter(REQUEST_BYTES)
                .writeTypeCode(MessageKinds.FIND_NODE_REPORT)
                .writeLong(numbers.toWire(number))
                .writeLong(last == null ? NO_TERMS : last.termsId())
                .toBytes();
    }

    void onRequest(int node, MessageReader in) {
        MessageWriter out = new MessageWriter(REQUEST_BYTES + partitionCount);
        out.writeTypeCode(MessageKinds.NODE_REPORT).writeLong(in.readLong());
        NodeReport report = NodeReport.of(table.publishedTerms(), numbers);
        if (report != null) {
            report.write(in.readLong(), out);
        }
        send(node, out.toBytes());
    }

    void onResponse(int node, MessageReader in) {
        long number = numbers.fromWire(in.readLong());
        Round round;
        synchronized (this) {
            round = inFlight;
            if (round == null || round.number != number || !round.unanswered.remove(node)) {
                return;
            }
            if (in.hasMore()) {
                NodeReport report = NodeReport.read(in, known.get(node));
                known.put(node, report);
                round.reports.put(node, report);
            }
            if (!round.unanswered.isEmpty()) {
                return;
            }
            inFlight = null;
        }
        startRound();
        finish(round);
    }

    private void finish(Round round) {
        NodeReport own = NodeReport.of(table.publishedTerms(), numbers);
        if (own != null) {
            round.reports.put(ownNode, own);
        }
        ConfirmedLeaders confirmed = leadersOf(round.reports);
        if (confirmed.isComplete()) {
            confirmed.whenReached(round.reports, readers, () -> pass(round.barriers));
        } else {
            fallBack(round.barriers);
        }
    }

    private synchronized ConfirmedLeaders leadersOf(Map<Integer, NodeReport> reports) {
        if (leaders == null || !leaders.appliesTo(reports)) {
            leaders = new ConfirmedLeaders(partitionCount, reports);
        }
        return leaders;
    }

    private void pass(List<Barrier> barriers) {
        synchronized (this) {
            barriers.forEach(roundDependents::remove);
        }
        barriers.forEach(barrier -> barrier.complete(null));
    }

    private void fallBack(List<Barrier> barriers) {
        List<Barrier> first = new ArrayList<>(barriers);
        synchronized (this) {
            first.removeIf(barrier -> !roundDependents.remove(barrier));
        }
        first.forEach(barrier -> barrier.fallback.start(barrier::complete));
    }

    /** Gives up a lost round, and stops relying on rounds for the barriers that have waited. */
    void onTick(long nowNanos) {
        List<Barrier> late;
        synchronized (this) {
            if (inFlight != null && nowNanos - inFlight.sentNanos >= RequestSlot.LOST_NANOS) {
                inFlight = null;
            }
            late =
                    roundDependents.stream()
                            .filter(barrier -> nowNanos - barrier.startNanos >= PATIENCE_NANOS)
                            .toList();
        }
        fallBack(late);
        startRound();
    }

    /** Leaves all pending and future barriers to their fallbacks. */
    void close() {
        List<Barrier> pending;
        synchronized (this) {
            isClosed = true;
            inFlight = null;
            pending = List.copyOf(roundDependents);
        }
        fallBack(pending);
    }
}
