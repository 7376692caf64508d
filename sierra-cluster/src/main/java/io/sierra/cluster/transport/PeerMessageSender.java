package io.sierra.cluster.transport;

/**
 * Sends messages to other nodes. A message may be lost, duplicated, reordered or minutes late.
 * Never blocks; callable from any thread, including listeners.
 */
@FunctionalInterface
public interface PeerMessageSender {
    /**
     * Queues a message for a node.
     *
     * @param message ownership passes to the sender
     * @return false if the message was dropped because the node is down or its queue is full
     */
    boolean send(int node, byte[] message);

    /**
     * Like {@link #send}, for a large message, which is closed in any case. Until then, later
     * messages may overtake it. Copies the message by default, which suits a network in memory.
     */
    default boolean stream(int node, StreamedMessage message) {
        byte[] copy = message.drain();
        return copy != null && send(node, copy);
    }
}
