package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import java.nio.ByteBuffer;

/**
 * Asks a leader for a partition's end, which the leader confirms with a round of heartbeats, and
 * answers such requests. Offline replicas poll their leaders in this way. Thread-safe.
 *
 * <p>A response repeats only the request's identifier, which is derived from the partition id.
 */
public final class LeaderRoundExchange {
    private final int partitionCount;
    private final ReplicaManager replicas;
    private final PeerMessageSender sender;
    private final RequestNumbers numbers;

    /** Set before messages arrive. */
    private PollReceiver pollReceiver = (_, _, _) -> {};

    /** Receives the responses to {@link #pollCommittedEnd}. */
    @FunctionalInterface
    public interface PollReceiver {
        /**
         * Receives the committed end, or {@link ReplicaManager#NO_END} if the node is not the
         * leader.
         */
        void onCommittedEnd(int node, int partitionId, long end);
    }

    LeaderRoundExchange(
            int partitionCount,
            ReplicaManager replicas,
            PeerMessageSender sender,
            RequestNumbers numbers) {
        this.partitionCount = partitionCount;
        this.replicas = replicas;
        this.sender = sender;
        this.numbers = numbers;
    }

    public void setPollReceiver(PollReceiver polled) {
        pollReceiver = polled;
    }

    /** Sends one request to a node that may be the leader, without retries. */
    public void pollCommittedEnd(int node, int partitionId) {
        ByteBuffer request =
                ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                        .put(MessageKinds.FIND_END)
                        .putInt(partitionId)
                        .putLong(numbers.toWire(partitionId));
        var _ = sender.send(node, request.array());
    }

    void onRequest(int node, ByteBuffer in) {
        int partitionId = in.getInt();
        long identifier = in.getLong();
        replicas.requestReadIndex(partitionId, end -> respond(node, identifier, end));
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
        long partitionId = numbers.fromWire(in.getLong());
        if (partitionId >= 0 && partitionId < partitionCount) {
            pollReceiver.onCommittedEnd(node, (int) partitionId, in.getLong());
        }
    }
}
