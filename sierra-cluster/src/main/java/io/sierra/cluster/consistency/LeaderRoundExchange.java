package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.routing.PeerMessageSender;
import io.sierra.cluster.transport.MessageKinds;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * Asks a leader for a partition's end, which the leader confirms with a round of heartbeats, and
 * answers such requests. This wakes the partition and costs two round trips. It serves the
 * partitions with a replica on a node that sends no term reports, and the polls of offline
 * replicas. Thread-safe.
 *
 * <p>A response repeats only an identifier, so that identifier combines the request's number with
 * the partition id.
 */
public final class LeaderRoundExchange {
    /** The request number of all polls. */
    private static final long POLL = 0;

    private final int ownNode;
    private final ReplicaManager replicas;
    private final PeerMessageSender sender;
    private final RequestNumbers numbers;
    private final LongSupplier nanoClock;
    private final Receiver receiver;

    /** By partition id. Guarded by this object. */
    private final Requests[] requests;

    /** Set before messages arrive. */
    private PollReceiver pollReceiver = (_, _, _) -> {};

    @FunctionalInterface
    interface Receiver {
        void onConfirmed(int partitionId, ReadIndex index);
    }

    /** Receives the responses to {@link #poll}. */
    @FunctionalInterface
    public interface PollReceiver {
        /**
         * Receives the committed end, or {@link ReplicaManager#NO_END} if the node is not the
         * leader.
         */
        void onEnd(int node, int partitionId, long end);
    }

    /** The request in flight for one partition, and whether another must follow it. */
    private static final class Requests {
        final RequestSlot slot = new RequestSlot();
        boolean isNextWanted;
    }

    LeaderRoundExchange(
            int ownNode,
            int partitionCount,
            ReplicaManager replicas,
            PeerMessageSender sender,
            RequestNumbers numbers,
            LongSupplier nanoClock,
            Receiver receiver) {
        this.ownNode = ownNode;
        this.replicas = replicas;
        this.sender = sender;
        this.numbers = numbers;
        this.nanoClock = nanoClock;
        this.receiver = receiver;
        this.requests = new Requests[partitionCount];
        Arrays.setAll(requests, _ -> new Requests());
    }

    public void onPolled(PollReceiver polled) {
        pollReceiver = polled;
    }

    /** Sends one request to a node that may be the leader, without retries. */
    public void poll(int node, int partitionId) {
        send(node, partitionId, POLL);
    }

    /** Asks a leader now, or else once the partition's request in flight is answered. */
    void ask(int leader, int partitionId) {
        long number;
        synchronized (this) {
            Requests partition = requests[partitionId];
            partition.isNextWanted = !partition.slot.isFree(nanoClock.getAsLong());
            if (partition.isNextWanted) {
                return;
            }
            number = numbers.next();
            partition.slot.onSent(number, nanoClock.getAsLong());
        }
        if (leader == ownNode) {
            replicas.findEnd(partitionId, end -> onEnd(leader, partitionId, number, end));
        } else {
            send(leader, partitionId, number);
        }
    }

    private void send(int node, int partitionId, long number) {
        ByteBuffer request =
                ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                        .put(MessageKinds.FIND_END)
                        .putInt(partitionId)
                        .putLong(numbers.toWire(number * requests.length + partitionId));
        var _ = sender.send(node, request.array());
    }

    void onRequest(int node, ByteBuffer in) {
        int partitionId = in.getInt();
        long identifier = in.getLong();
        replicas.findEnd(partitionId, end -> respond(node, identifier, end));
    }

    private void respond(int node, long identifier, long end) {
        ByteBuffer response =
                ByteBuffer.allocate(1 + 2 * Long.BYTES)
                        .put(MessageKinds.END)
                        .putLong(identifier)
                        .putLong(end);
        var _ = sender.send(node, response.array());
    }

    void onResponse(int node, ByteBuffer in) {
        long identifier = numbers.fromWire(in.getLong());
        long number = Math.floorDiv(identifier, requests.length);
        int partitionId = Math.floorMod(identifier, requests.length);
        long end = in.getLong();
        if (number == POLL) {
            pollReceiver.onEnd(node, partitionId, end);
        } else if (numbers.isIssued(number)) {
            onEnd(node, partitionId, number, end);
        }
    }

    private void onEnd(int node, int partitionId, long number, long end) {
        boolean isNextWanted;
        synchronized (this) {
            requests[partitionId].slot.onAnswered(number);
            isNextWanted = requests[partitionId].isNextWanted;
        }
        if (end != ReplicaManager.NO_END) {
            if (isNextWanted) {
                ask(node, partitionId);
            }
            receiver.onConfirmed(partitionId, new ReadIndex(number, end));
        }
    }
}
