package io.sierra.cluster.transport;

import io.sierra.storage.read.OffHeapBytes;
import java.io.IOException;

/** Discovers the other nodes, and carries messages between them. */
public interface PeerTransport extends PeerMessageSender, AutoCloseable {
    /** Receives messages on transport threads, so it must only queue them and return. */
    interface Listener {
        /**
         * Receives a process's new or changed handshake; each restart changes the incarnation.
         * Several processes may have the same index, even the index of this node.
         */
        void onHandshake(int node, long incarnation, byte[] hello);

        /** Receives a message from a node whose handshake has arrived. */
        void onMessage(int node, long incarnation, byte[] message);

        /**
         * Like {@link #onMessage}, above {@link StreamedMessage#THRESHOLD_BYTES}. The listener must
         * close the message soon, because further large messages need its memory.
         */
        void onLargeMessage(int node, long incarnation, OffHeapBytes message);

        /** Called early when a node may be down. False alarms are possible. */
        default void onSuspected(int node) {}

        /** Called when a process has left the group. The process may nevertheless be alive. */
        void onNodeDown(int node, long incarnation);
    }

    /** Starts listening and discovering other nodes. */
    void start(Listener listener) throws IOException;

    /** Sets the handshake that this node sends to current and future peers. */
    void setHandshake(byte[] hello);

    /**
     * Sends a node's messages to one of the processes that have its index. Until the first call,
     * the process that connected last receives the messages.
     */
    default void selectIncarnation(int node, long incarnation) {}

    /** Leaves the group gracefully, so that the other nodes need not detect a failure. */
    @Override
    void close();
}
