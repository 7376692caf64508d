package io.sierra.cluster.clone;

import io.sierra.cluster.routing.MessageReader;
import java.nio.BufferUnderflowException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded queue that passes the messages of cloning (copying a node's data files) from the
 * network threads to one consumer. Drops messages when full, as the network may.
 */
final class CloneMessageQueue {
    private static final Logger LOG = LoggerFactory.getLogger(CloneMessageQueue.class);

    /** Queued only to end a wait. */
    private static final Letter WAKE_UP = new Letter(-1, new MessageReader(new byte[0]));

    private final BlockingQueue<Letter> queue;

    private record Letter(int node, MessageReader message) {}

    interface Handler {
        /** Receives a message, positioned after the request's number. */
        void onMessage(int node, long number, MessageReader message);
    }

    CloneMessageQueue(int capacity) {
        this.queue = new ArrayBlockingQueue<>(capacity);
    }

    void add(int node, MessageReader message) {
        var _ = queue.offer(new Letter(node, message));
    }

    void wake() {
        var _ = queue.offer(WAKE_UP);
    }

    /** Handles the queued messages, after waiting up to the timeout for the first. */
    void drain(long timeoutMillis, Handler handler) {
        for (Letter letter = await(timeoutMillis); letter != null; letter = queue.poll()) {
            try {
                if (!letter.equals(WAKE_UP)) {
                    handler.onMessage(letter.node, letter.message.readLong(), letter.message);
                }
            } catch (IllegalArgumentException | BufferUnderflowException e) {
                LOG.warn("cannot decode a message from node {}: {}", letter.node, e.toString());
            }
        }
    }

    private @Nullable Letter await(long timeoutMillis) {
        try {
            return queue.poll(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            return null; // the flag stays clear, because it would close the consumer's files
        }
    }
}
