package io.sierra.cluster.transport;

import java.io.IOException;

/**
 * Carries messages between the nodes of a cluster. Any of them may get lost, come twice, minutes
 * late or overtaken by others: their senders have to cope with that.
 */
public interface PeerTransport extends AutoCloseable {
    /**
     * Takes messages of other nodes. Called by threads that the transport needs back at once: it
     * copies into a queue and returns.
     */
    interface Listener {
        /**
         * Takes the hello of a node that has come; called again whenever that changes.
         *
         * @param incarnation another one each time that its process starts
         */
        void onHello(int node, long incarnation, byte[] hello);

        /** Takes a message of a node that has said hello. */
        void onMessage(int node, long incarnation, byte[] message);

        /** Called when a node may have gone. Comes soon, and is wrong now and then. */
        default void onSuspected(int node) {
            onDoubt(node);
        }

        /**
         * @deprecated Override {@link #onSuspected}, which calls this method by default.
         */
        @Deprecated
        default void onDoubt(int node) {}

        /** Called when a node seems to have gone. A hint: it may be alive. */
        void onGone(int node, long incarnation);
    }

    /** Joins the others, as soon as there are any. */
    void start(Listener listener) throws IOException;

    /** Sets the hello of this node, for nodes that are up and those to come. */
    void announce(byte[] hello);

    /**
     * Queues a message for a node. Never blocks. Any thread, those that call the listener included.
     *
     * @param message belongs to the transport from now on
     * @return false if it was dropped: the node is not up, or too much waits for it
     */
    boolean send(int node, byte[] message);

    /** Says goodbye, so that the others need not find out. */
    @Override
    void close();
}
