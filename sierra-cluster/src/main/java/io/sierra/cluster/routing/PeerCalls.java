package io.sierra.cluster.routing;

import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Blocking calls to other nodes: numbers each request, and passes the reply with that number to the
 * thread that waits for it. Thread-safe.
 *
 * @param <R> the type of the replies
 */
public final class PeerCalls<R> implements AutoCloseable {
    private final PeerMessageSender sender;

    /** Starts at random, so that a reply from before a restart matches no call. */
    private final AtomicLong lastNumber = new AtomicLong(ThreadLocalRandom.current().nextLong());

    private final Map<Long, Call> inFlight = new ConcurrentHashMap<>();
    @Published private volatile boolean closed;

    public PeerCalls(PeerMessageSender sender) {
        this.sender = sender;
    }

    /**
     * Opens a call without sending its request. The caller must close the call.
     *
     * @param request encodes the request, given the number that the reply must repeat
     */
    public Call open(int node, LongFunction<byte[]> request) {
        Call call = new Call(node, lastNumber.incrementAndGet(), request);
        inFlight.put(call.number, call);
        call.whenDone(() -> inFlight.remove(call.number));
        if (closed) {
            call.fail("is unavailable");
        }
        return call;
    }

    /** Completes a call. Ignores a reply that is late, repeated or from another node. */
    public void onReply(int node, long number, R reply) {
        Call call = inFlight.get(number);
        if (call != null && call.node == node) {
            call.reply.complete(reply);
        }
    }

    /** Returns true if the call with this number still waits for its reply. */
    public boolean isInFlight(long number) {
        return inFlight.containsKey(number);
    }

    /** Fails the calls in flight to a node. */
    public void onNodeDown(int node) {
        inFlight.values().stream()
                .filter(call -> call.node == node)
                .forEach(call -> call.fail("has disconnected"));
    }

    public boolean isClosed() {
        return closed;
    }

    /** Fails the calls in flight, and all later ones. */
    @Override
    public void close() {
        closed = true;
        inFlight.values().forEach(call -> call.fail("has disconnected"));
    }

    /** One request, and the wait for its reply. */
    public final class Call implements AutoCloseable {
        private final int node;
        private final long number;
        private final LongFunction<byte[]> request;
        private final CompletableFuture<R> reply = new CompletableFuture<>();

        private Call(int node, long number, LongFunction<byte[]> request) {
            this.node = node;
            this.number = number;
            this.request = request;
        }

        /** Sends or resends the request; returns false if it was dropped on this node. */
        public boolean send() {
            return !closed && sender.send(node, request.apply(number));
        }

        /**
         * Waits for the reply. Returns null after the timeout, and leaves the call open.
         *
         * @throws InterruptedIOException if the thread is interrupted, which it remains
         * @throws IOException if the call has failed
         */
        public @Nullable R await(long timeoutNanos) throws IOException {
            try {
                return reply.get(timeoutNanos, TimeUnit.NANOSECONDS);
            } catch (TimeoutException _) {
                return null;
            } catch (ExecutionException e) {
                throw (IOException) e.getCause();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for node " + node);
            }
        }

        /** Runs an action once, as soon as the call has a reply, fails or is closed. */
        public void whenDone(Runnable action) {
            var _ =
                    reply.handle((_, _) -> {
                        action.run();
                        return true;
                    });
        }

        /**
         * Fails the call unless it has a reply; {@code problem} follows the node in the message.
         */
        public void fail(String problem) {
            if (!reply.isDone()) {
                reply.completeExceptionally(new IOException("node " + node + " " + problem));
            }
        }

        /** Stops waiting for the reply. */
        @Override
        public void close() {
            fail("is not responding");
        }
    }
}
