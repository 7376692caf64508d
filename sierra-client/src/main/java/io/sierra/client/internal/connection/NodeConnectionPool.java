package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The client's pool of connections to one server address: one for reads and up to four for appends.
 * Replies arrive in request order, so an append that waits for a leader election blocks its
 * connection, and appends to other partitions then use another. Behind a load balancer, the
 * connections may reach different nodes.
 *
 * <p>Trims that may wait for consumer groups use up to eight further connections.
 */
final class NodeConnectionPool implements AppendQueue.Destination {
    private static final int APPEND_CONNECTIONS = 4;
    private static final int WAITING_CONNECTIONS = 8;
    private static final long OVERDUE_NANOS = 100_000_000;

    final NodeAddress node;
    private final RetryingCommandSender dispatcher;

    /** When the last health check started. Timer thread only. */
    private long lastHealthCheckNanos =
            System.nanoTime() - RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS;

    /** True once the connections went silent and get no new calls. Written by the timer thread. */
    @Published private volatile boolean isAbandoned;

    /** True if the newest connection has reached a single server. Written by its reader thread. */
    @Published private volatile boolean isSingleServer;

    /** Completes with the reason for closing, which closes all connections. */
    private final CompletableFuture<IOException> end = new CompletableFuture<>();

    private final List<PipelinedConnection> pipelines = new CopyOnWriteArrayList<>();

    // Guarded by this. Callers choose a connection on their own threads, which saves a hand-over.
    private @Nullable PipelinedConnection reads;
    private final @Nullable PipelinedConnection[] appends =
            new @Nullable PipelinedConnection[APPEND_CONNECTIONS];
    private final List<InFlightAppends> appendsInFlight;

    /** The connections for calls that may wait, least recently used first. */
    private final List<PipelinedConnection> waiting = new ArrayList<>();

    NodeConnectionPool(NodeAddress node, RetryingCommandSender dispatcher, int partitions) {
        this.node = node;
        this.dispatcher = dispatcher;
        this.appendsInFlight = Stream.generate(InFlightAppends::new).limit(partitions).toList();
    }

    @Override
    public void send(RemoteCall<?> call, long timeoutNanos) {
        PipelinedConnection chosen = choose(call);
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

    @Override
    public boolean isAbandoned() {
        return isAbandoned;
    }

    void abandon() {
        isAbandoned = true;
    }

    boolean isClosed() {
        return end.isDone();
    }

    private InFlightAppends appendsOf(int keyHash) {
        return appendsInFlight.get(keyHash % appendsInFlight.size());
    }

    /** Returns the connection for a call, or null if the session is closed. */
    private synchronized @Nullable PipelinedConnection choose(RemoteCall<?> call) {
        if (isClosed()) {
            return null;
        }
        if (!call.isAppend()) {
            return forReads();
        }
        InFlightAppends partition = appendsOf(call.keyHash);
        if (call.mayWait && !partition.hasKey(call.keyHash)) { // or it could overtake an append
            return forWaiting();
        }
        return pipeline(partition.add(call, this::leastOverdue));
    }

    private PipelinedConnection forWaiting() {
        PipelinedConnection chosen =
                waiting.stream().filter(PipelinedConnection::isIdle).findFirst().orElse(null);
        if (chosen == null) {
            chosen =
                    waiting.size() < WAITING_CONNECTIONS
                            ? newConnection("sierra-client-trims-" + waiting.size())
                            : waiting.get(0);
        }
        waiting.remove(chosen);
        waiting.add(chosen);
        return chosen;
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
    synchronized void resendBlockedAppends() {
        long now = System.nanoTime();
        for (int index = 0; index < appends.length && !isClosed(); index++) {
            PipelinedConnection pipeline = appends[index];
            RemoteCall<?> slow =
                    pipeline != null && pipeline.silentNanos(now) > OVERDUE_NANOS
                            ? pipeline.oldestCall()
                            : null;
            if (slow != null) {
                bypass(index, slow);
            }
        }
    }

    private void bypass(int blocked, RemoteCall<?> slow) {
        int other = leastOverdue();
        PipelinedConnection known = appends[other];
        if (other == blocked
                || (known != null && known.oldestNanos(System.nanoTime()) >= OVERDUE_NANOS)) {
            return;
        }
        for (InFlightAppends partition : appendsInFlight) {
            if (partition == appendsOf(slow.keyHash)) {
                if (!isSingleServer) {
                    continue; // a partition keeps its order through an election
                }
                partition.leaveBehind(slow.keyHash);
            }
            for (RemoteCall<?> call : partition.move(blocked, other)) {
                call.hasBypassed = true;
                call.mayHaveExecuted = true; // if one copy is rejected, the other may still succeed
                pipeline(other).send(call, /* timeoutNanos= */ 0);
            }
        }
    }

    /** Returns true if a connection appears to have been dropped. */
    boolean isSilent() {
        return pipelines.stream().anyMatch(PipelinedConnection::isSilent);
    }

    List<RemoteCall<?>> takeResendable() {
        return pipelines.stream()
                .flatMap(pipeline -> pipeline.takeResendable(call -> true).stream())
                .toList();
    }

    /**
     * Returns the unanswered reads if the oldest one is overdue, as on a node that is cut off from
     * the cluster. Each is returned once, and stays in flight.
     */
    synchronized List<RemoteCall<?>> takeOverdueReads() {
        if (reads == null
                || reads.silentNanos(System.nanoTime())
                        <= RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS) {
            return List.of();
        }
        RemoteCall<?> oldest = reads.oldestCall();
        if (oldest == null || !oldest.isRead()) {
            return List.of();
        }
        // The overdue read goes last, because its partition may lack a quorum on every node.
        return reads.takeResendable(RemoteCall::isRead).stream()
                .sorted(Comparator.comparing(call -> call.scope == oldest.scope))
                .toList();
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
        OpenedConnection opened = dispatcher.open(node);
        isSingleServer = opened.index() < 0;
        return opened;
    }

    void onReply(RemoteCall<?> call) {
        if (call.isAppend()) {
            appendsOf(call.keyHash).onReply();
            dispatcher.onAppendReply(call);
        }
    }

    void onRejected(RemoteCall<?> call, String rejection) {
        if (call.isAppend()) {
            appendsOf(call.keyHash).onRejected(call);
        }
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
                silentNanos() > RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS
                        && now - lastHealthCheckNanos
                                > RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS;
        lastHealthCheckNanos = isDue ? now : lastHealthCheckNanos;
        return isDue;
    }

    void expire() {
        long now = System.nanoTime();
        pipelines.forEach(pipeline -> pipeline.expire(dispatcher, now));
    }
}
