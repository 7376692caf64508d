package io.sierra.cluster.routing;

import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.transport.StreamedMessage;

/** Sends messages to other nodes. */
@FunctionalInterface
public interface PeerMessageSender {
    /**
     * Sends a message; returns false if it was dropped locally. A sent message may still be lost,
     * duplicated or delayed, and reordering causes a retry. Thread-safe; never blocks.
     */
    boolean send(int node, byte[] message);

    /** Like {@link #send}, for a large message, which is closed in any case. Copies by default. */
    default boolean stream(int node, StreamedMessage message) {
        byte[] copy = message.drain();
        return copy != null && send(node, copy);
    }

    /** Returns a sender that streams large messages without a copy. */
    static PeerMessageSender of(PeerTransport transport) {
        return new PeerMessageSender() {
            @Override
            public boolean send(int node, byte[] message) {
                return transport.send(node, message);
            }

            @Override
            public boolean stream(int node, StreamedMessage message) {
                return transport.stream(node, message);
            }
        };
    }
}
