package io.sierra.cluster.writers.internal.reads;

import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.Sender;
import io.sierra.protocol.reply.Failure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Performs read-index requests: asks a partition's leader for the latest committed end, which the
 * leader returns after verifying its leadership with a quorum. Thread-safe.
 */
public final class ReadIndexClient {
    /** Time after which an unanswered request is resent. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final int ownNode;
    private final KnownPartitions known;
    private final Replicas replicas;
    private final Sender sender;
    private final VisibilityWaiter visibility;
    private final long timeoutNanos;
    private final LongSupplier nanoClock;
    private final AtomicLong lastNumber;
    private final Map<Long, PendingRequest> requests = new ConcurrentHashMap<>();

    /** A poll has this number minus its partition id. All other requests have higher numbers. */
    private final long pollNumber;

    /** Set before messages arrive. */
    private PollReceiver pollReceiver = (_, _, _) -> {};

    /** Receives the responses to {@link #poll}. */
    @FunctionalInterface
    public interface PollReceiver {
        /** Receives the committed end, or {@link Replicas#NO_END} if the node is not the leader. */
        void onEnd(int node, int partitionId, long end);
    }

    /**
     * A request whose callback has not been called yet.
     *
     * @param askedNanos when the request was last sent
     * @param isAnswered whether the leader has responded, so that only local visibility is pending
     */
    private record PendingRequest(
            long number,
            int partitionId,
            long deadlineNanos,
            LatestEnd receiver,
            long askedNanos,
            boolean isAnswered) {
        PendingRequest askedAt(long nanos) {
            return new PendingRequest(
                    number, partitionId, deadlineNanos, receiver, nanos, isAnswered);
        }

        PendingRequest answered() {
            return new PendingRequest(
                    number,
                    partitionId,
                    deadlineNanos,
                    receiver,
                    askedNanos,
                    /* isAnswered= */ true);
        }
    }

    /** Creates a client; a random {@code firstNumber} keeps stale responses from matching. */
    public ReadIndexClient(
            int ownNode,
            KnownPartitions known,
            Replicas replicas,
            Sender sender,
            VisibilityWaiter visibility,
            Duration timeout,
            LongSupplier nanoClock,
            long firstNumber) {
        this.ownNode = ownNode;
        this.known = known;
        this.replicas = replicas;
        this.sender = sender;
        this.visibility = visibility;
        this.timeoutNanos = timeout.toNanos();
        this.nanoClock = nanoClock;
        this.lastNumber = new AtomicLong(firstNumber);
        this.pollNumber = firstNumber;
    }

    public void onPolled(PollReceiver receiver) {
        pollReceiver = receiver;
    }

    /** Sends one request to a node that may be the leader, without retries. */
    public void poll(int node, int partitionId) {
        send(node, partitionId, pollNumber - partitionId);
    }

    /** Requests the latest end, and calls the receiver once local readers can see up to it. */
    public void find(int partitionId, LatestEnd receiver) {
        long now = nanoClock.getAsLong();
        PendingRequest request =
                new PendingRequest(
                        lastNumber.incrementAndGet(),
                        partitionId,
                        now + timeoutNanos,
                        receiver,
                        now,
                        /* isAnswered= */ false);
        requests.put(request.number, request);
        sendRequest(request);
    }

    /** Requests the latest end; the future fails on timeout. */
    public CompletableFuture<Long> find(int partitionId) {
        CompletableFuture<Long> found = new CompletableFuture<>();
        find(
                partitionId,
                (end, failure) -> {
                    if (failure == null) {
                        found.complete(end);
                    } else {
                        found.completeExceptionally(
                                new IOException("partition " + partitionId + " has no leader"));
                    }
                });
        return found;
    }

    private void sendRequest(PendingRequest request) {
        int leader = known.leaderOf(request.partitionId);
        if (leader == ownNode) {
            replicas.findEnd(request.partitionId, end -> onEnd(request.number, end));
        } else if (leader != PartitionTable.NOBODY) {
            send(leader, request.partitionId, request.number);
        }
    }

    private void send(int node, int partitionId, long number) {
        sender.send(
                node,
                ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                        .put(MessageKinds.FIND_END)
                        .putInt(partitionId)
                        .putLong(number)
                        .array());
    }

    public void onMessage(int node, ByteBuffer message) {
        if (message.get() == MessageKinds.END) {
            onResponse(node, message.getLong(), message.getLong());
            return;
        }
        int partitionId = message.getInt();
        long number = message.getLong();
        replicas.findEnd(
                partitionId,
                end ->
                        sender.send(
                                node,
                                ByteBuffer.allocate(1 + 2 * Long.BYTES)
                                        .put(MessageKinds.END)
                                        .putLong(number)
                                        .putLong(end)
                                        .array()));
    }

    private void onResponse(int node, long number, long end) {
        long polledId = pollNumber - number;
        if (polledId >= 0 && polledId < known.partitionCount()) {
            pollReceiver.onEnd(node, (int) polledId, end);
        } else {
            onEnd(number, end);
        }
    }

    /** Handles a response. If the responder is not the leader, a later tick retries. */
    private void onEnd(long number, long end) {
        if (end == Replicas.NO_END) {
            return;
        }
        PendingRequest request = requests.get(number);
        if (request != null && !request.isAnswered) {
            requests.replace(number, request.answered());
            visibility.whenVisible(request.partitionId, end, () -> onSeen(request, end));
        }
    }

    /** Completes the request if local readers can see up to {@code end}. */
    private void onSeen(PendingRequest request, long end) {
        if (visibility.confirmedEnd(request.partitionId) >= end
                && requests.remove(request.number) != null) {
            request.receiver.found(end, null);
        }
    }

    public void onTick(long nowNanos) {
        for (PendingRequest request : List.copyOf(requests.values())) {
            if (request.isAnswered) {
                continue; // the end becomes visible soon, possibly through remote reads
            }
            if (nowNanos - request.deadlineNanos >= 0) {
                if (requests.remove(request.number) != null) {
                    request.receiver.found(0, new Failure.NoLeader(request.partitionId));
                }
            } else if (nowNanos - request.askedNanos >= RETRY_NANOS
                    && requests.replace(
                            request.number, request, request.askedAt(nanoClock.getAsLong()))) {
                sendRequest(request);
            }
        }
    }

    public void close() {
        requests.values()
                .forEach(request -> {
                    if (requests.remove(request.number) != null) {
                        request.receiver.found(0, new Failure.ShuttingDown());
                    }
                });
    }
}
