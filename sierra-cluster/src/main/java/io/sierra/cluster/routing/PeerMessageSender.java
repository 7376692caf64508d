package io.sierra.cluster.routing;

/** Sends messages to other nodes. */
@FunctionalInterface
public interface PeerMessageSender {
    /**
     * Sends a message; returns false if it was dropped locally. A sent message may still be lost,
     * duplicated or delayed, and reordering causes a retry. Thread-safe; never blocks.
     */
    boolean send(int node, byte[] message);
}
