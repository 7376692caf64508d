package io.sierra.cluster.replica;

import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.transport.StreamedMessage;

/** Sends encoded replication messages to other nodes. Never blocks; messages may get lost. */
@FunctionalInterface
public interface ReplicationSender {
    /** Queues encoded replication messages for a node, and takes ownership of the array. */
    void send(int node, byte[] messages);

    /**
     * Like {@link #send}, for one large message, which is closed in any case. Copies by default.
     */
    default void stream(int node, StreamedMessage message) {
        byte[] copy = message.drain();
        if (copy != null) {
            send(node, copy);
        }
    }

    /** Returns a sender that streams large messages without a copy. */
    static ReplicationSender of(PeerTransport transport) {
        return new ReplicationSender() {
            @Override
            public void send(int node, byte[] messages) {
                var _ = transport.send(node, messages);
            }

            @Override
            public void stream(int node, StreamedMessage message) {
                var _ = transport.stream(node, message);
            }
        };
    }
}
