package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The connections to one address, which a load balancer may lead to different nodes: one for reads
 * and up to four for appends. Replies arrive in request order, so an append that waits for a leader
 * election blocks its connection. Appends to other partitions then use another connection.
 */
final class NodeSession {
    private static final int APPEND_CONNECTIONS = 4;
    private static final long OVERDUE_NANOS = 100_000_000;

    final NodeAddress node;
    private final RetryingDispatcher dispatcher;

    /** When the last health check started. Timer thread only. */
    private long lastHealthCheckNanos =
            System.nanoTime() - RetryingDispatcher.HEALTH_CHECK_AFTER_NANOS;

    /** True once the connections went silent and get no new calls. Written by the timer thread. */
    @Published private volatile boolean isAbandoned;

    /** Completes with the reason for closing, which closes all connections. */
    private final CompletableFuture<IOException> end = new CompletableFuture<>();

    /** Completes when the node proves to be of a release without the option {@code FIELDS}. */
    final CompletableFuture<Void> lacksFields = new CompletableFuture<>();

    private final List<PipelinedConnection> pipelines = new CopyOnWriteArrayList<>();

    // Guarded by this. Callers choose a connection on their own threads, which saves a hand-over.
    private @Nullable PipelinedConnection reads;
    private final @Nullable PipelinedConnection[] appends =
            new @Nullable PipelinedConnection[APPEND_CONNECTIONS];
    private final int[] pipelineOf; // connection index by partition, while appends are in flight
    private final int[] appendsInFlight; // number of appends by partition

    NodeSession(NodeAddress node, RetryingDispatcher dispatcher, int partitions) {
        this.node = node;
        this.dispatcher = dispatcher;
        this.pipelineOf = new int[partitions];
        this.appendsInFlight = new int[partitions];
    }

    /** Sends a call, waiting up to the timeout for space in the connection's send buffer. */
    void send(RemoteCall<?> call, long timeoutNanos) {
        PipelinedConnection chosen = choose(call, /* bypass= */ false);
        if (chosen == null) {
            onLost(
                    call,
                    new IOException(
                            "the client switched to another node before it sent this attempt; the"
                                    + " client retries the call until its timeout expires"),
                    /* wasSent= */ false);
        } else {
            chosen.send(call, timeoutNanos);
        }
    }

    /** Returns true if the session is usable and has appends in flight for the key's partition. */
    synchronized boolean hasAppendsInFlight(int keyHash) {
        return !isClosed() && !isAbandoned && appendsInFlight[keyHash % appendsInFlight.length] > 0;
    }

    /** Returns true if a read of the partition is known to need a barrier. */
    synchronized boolean isBehind(int partition) {
        return reads != null && reads.isBehind(partition);
    }

    boolean lacksQuorum(int partition, boolean hasBarrierFailed) {
        return dispatcher.lacksQuorum(partition, hasBarrierFailed);
    }

    boolean isClosed() {
        return end.isDone();
    }

    private int partitionOf(RemoteCall<?> call) {
        return call.keyHash % appendsInFlight.length;
    }

    /**
     * Returns the connection for a call, or null if the session is closed. A partition stays on one
     * connection while it has appends in flight, which preserves their order.
     *
     * @param bypass true to choose a new connection even if appends are in flight
     */
    private synchronized @Nullable PipelinedConnection choose(RemoteCall<?> call, boolean bypass) {
        if (isClosed()) {
            return null;
        }
        if (!call.isAppend()) {
            return forReads();
        }
        int partition = partitionOf(call);
        if (appendsInFlight[partition]++ == 0 || bypass) {
            pipelineOf[partition] = leastOverdue();
        }
        return pipeline(pipelineOf[partition]);
    }

    private PipelinedConnection forReads() {
        if (reads == null) {
            reads = newConnection("sierra-client-reads");
        }
        return reads;
    }

    private PipelinedConnection newConnection(String name) {
        PipelinedConnection pipeline = new PipelinedConnection(this, name);
        pipelines.add(pipeline);
        var unused = end.thenAccept(pipeline::close);
        return pipeline;
    }

    private PipelinedConnection pipeline(int index) {
        PipelinedConnection known = appends[index];
        if (known == null) {
            known = newConnection("sierra-client-appends-" + index);
            appends[index] = known;
        }
        return known;
    }

    /**
     * Resends appends that are stuck behind a slow call on another connection. The slow call may be
     * waiting for a leader election that does not affect them, and the server deduplicates appends.
     */
    void resendBlockedAppends() {
        long now = System.nanoTime();
        for (PipelinedConnection pipeline : pipelines) {
            if (pipeline.oldestNanos(now) > OVERDUE_NANOS) {
                pipeline.takeBlockedAppends().forEach(this::sendOnOtherConnection);
            }
        }
    }

    /** If a connection appears to have been dropped, abandons the session and returns true. */
    boolean abandonIfSilent() {
        boolean isSilent = pipelines.stream().anyMatch(PipelinedConnection::isSilent);
        if (isSilent) {
            isAbandoned = true;
        }
        return isSilent;
    }

    List<RemoteCall<?>> takeResendable() {
        return pipelines.stream().flatMap(pipeline -> pipeline.takeResendable().stream()).toList();
    }

    private void sendOnOtherConnection(RemoteCall<?> call) {
        PipelinedConnection other = choose(call, /* bypass= */ true);
        if (other != null) {
            other.send(call, /* timeoutNanos= */ 0);
        }
    }

    private int leastOverdue() {
        long now = System.nanoTime();
        int best = 0;
        long bestNanos = Long.MAX_VALUE;
        for (int i = 0; i < appends.length; i++) {
            PipelinedConnection pipeline = appends[i];
            long nanos = pipeline == null ? 0 : pipeline.oldestNanos(now);
            if (nanos < OVERDUE_NANOS) {
                return i;
            }
            if (nanos < bestNanos) {
                best = i;
                bestNanos = nanos;
            }
        }
        return best;
    }

    /** Opens a socket connection. Called by the reader thread of a new connection. */
    OpenedConnection open() throws IOException {
        return dispatcher.open(node);
    }

    void onReply(RemoteCall<?> call) {
        if (call.isAppend()) {
            int partition = partitionOf(call);
            synchronized (this) {
                appendsInFlight[partition]--;
            }
            dispatcher.onLeader(call.keyHash, call.leader);
        }
    }

    void onRejected(RemoteCall<?> call, String rejection) {
        onReply(call);
        dispatcher.onRejected(call, this, rejection);
    }

    void onLost(RemoteCall<?> call, IOException reason, boolean wasSent) {
        dispatcher.onLost(call, reason, wasSent);
    }

    void onUnreadable(RemoteCall<?> call, IOException reason) {
        dispatcher.onUnreadable(call, reason);
    }

    /** Closes all connections when one breaks, because the node is most likely down. */
    void onEnd(IOException reason) {
        dispatcher.onEnd(this, reason);
        close(reason);
    }

    void close(IOException reason) {
        end.complete(reason);
    }

    boolean isIdle() {
        return pipelines.stream().allMatch(PipelinedConnection::isIdle);
    }

    /** Returns the longest time that any connection has had calls in flight without progress. */
    long silentNanos() {
        long now = System.nanoTime();
        return pipelines.stream().mapToLong(pipeline -> pipeline.silentNanos(now)).max().orElse(0);
    }

    /** Returns true if the caller must check the node's health now, and records the time. */
    boolean claimHealthCheck() {
        long now = System.nanoTime();
        boolean isDue =
                silentNanos() > RetryingDispatcher.HEALTH_CHECK_AFTER_NANOS
                        && now - lastHealthCheckNanos > RetryingDispatcher.HEALTH_CHECK_AFTER_NANOS;
        lastHealthCheckNanos = isDue ? now : lastHealthCheckNanos;
        return isDue;
    }

    void expire() {
        long now = System.nanoTime();
        pipelines.forEach(pipeline -> pipeline.expire(dispatcher, now));
    }
}
