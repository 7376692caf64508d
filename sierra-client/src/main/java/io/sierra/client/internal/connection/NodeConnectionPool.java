package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The client's pool of connections to one server address: normally one for reads and one for
 * appends, and {@linkplain ConnectionLanes more} while slow calls block them. Behind a load
 * balancer, the connections may reach different nodes.
 *
 * <p>Trims that may wait for consumer groups use up to eight further connections.
 */
final class NodeConnectionPool implements AppendQueue.Destination {
    private static final int WAITING_CONNECTIONS = 8;

    final NodeAddress node;
    private final RetryingCommandSender dispatcher;
    private final LeaderlessPartitions leaderless;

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
    private final ConnectionLanes reads;
    private final ConnectionLanes appends;
    private final List<InFlightAppends> appendsInFlight;

    /** The connections for calls that may wait, least recently used first. */
    private final List<PipelinedConnection> waiting = new ArrayList<>();

    NodeConnectionPool(NodeAddress node, RetryingCommandSender dispatcher, LeaderRouter leaders) {
        this.node = node;
        this.dispatcher = dispatcher;
        this.leaderless = leaders.leaderless();
        this.reads =
                new ConnectionLanes(leaderless, i -> newConnection("sierra-client-reads-" + i));
        this.appends =
                new ConnectionLanes(leaderless, i -> newConnection("sierra-client-appends-" + i));
        this.appendsInFlight =
                Stream.generate(InFlightAppends::new).limit(leaders.partitions()).toList();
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
            return forRead(call);
        }
        InFlightAppends partition = appendsOf(call.keyHash);
        if (call.mayWait && !partition.hasKey(call.keyHash)) { // or it could overtake an append
            return forWaiting();
        }
        return appends.get(partition.add(call, () -> appends.choose(call)));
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

    /** Raw commands and the reads of unknown partitions share one connection, in call order. */
    private PipelinedConnection forRead(RemoteCall<?> call) {
        if (call.scope < 0 || isSingleServer) {
            return reads.get(0);
        }
        PipelinedConnection chosen = reads.get(reads.choose(call));
        call.readConnection = chosen;
        return chosen;
    }

    private PipelinedConnection newConnection(String name) {
        PipelinedConnection pipeline = new PipelinedConnection(this, name);
        pipelines.add(pipeline);
        var unused = end.thenAccept(pipeline::close);
        return pipeline;
    }

    /**
     * Resends calls that are stuck behind a slow call on another connection. The slow call may be
     * waiting for a leader election that does not affect them, and the server deduplicates appends.
     */
    synchronized void resendBlockedCalls() {
        for (int index = 0; index < ConnectionLanes.COUNT && !isClosed(); index++) {
            RemoteCall<?> append = appends.blockerOf(index);
            if (append != null) {
                resendAppends(index, append);
            }
            RemoteCall<?> read = reads.blockerOf(index);
            if (read != null && leaderless.mayContain(read) && reads.unblocked() >= 0) {
                resendReads(reads.get(index), read);
            }
        }
    }

    private void resendAppends(int blocked, RemoteCall<?> slow) {
        int other = appends.unblocked();
        if (other < 0 || other == blocked) {
            return;
        }
        // Without a known cause, an append moves once, or a slow node would get many copies.
        boolean isCauseKnown = leaderless.contains(slow);
        Predicate<RemoteCall<?>> needsMove =
                call -> !leaderless.contains(call) && (isCauseKnown || !call.hasBypassed);
        for (InFlightAppends partition : appendsInFlight) {
            if (partition == appendsOf(slow.keyHash)) {
                if (!isSingleServer) {
                    continue; // a partition keeps its order through an election
                }
                partition.leaveBehind(slow.keyHash);
            }
            for (RemoteCall<?> call : partition.move(blocked, other, needsMove)) {
                call.hasBypassed = true;
                call.mayHaveExecuted = true; // if one copy is rejected, the other may still succeed
                appends.get(other).send(call, /* timeoutNanos= */ 0);
            }
        }
    }

    private void resendReads(PipelinedConnection blocked, RemoteCall<?> slow) {
        for (RemoteCall<?> call : blocked.unfinishedCalls()) {
            if (call != slow && call.readConnection == blocked && !leaderless.contains(call)) {
                forRead(call).send(call, /* timeoutNanos= */ 0);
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
     * Returns the unanswered reads of each connection whose oldest call is an overdue read, as on a
     * node that is cut off from the cluster. Each is returned once, and stays in flight.
     */
    List<RemoteCall<?>> takeOverdueReads() {
        return pipelines.stream().flatMap(NodeConnectionPool::takeOverdueReads).toList();
    }

    private static Stream<RemoteCall<?>> takeOverdueReads(PipelinedConnection pipeline) {
        RemoteCall<?> oldest = pipeline.oldestCall();
        if (oldest == null
                || !oldest.isRead()
                || pipeline.silentNanos(System.nanoTime())
                        <= RetryingCommandSender.HEALTH_CHECK_AFTER_NANOS) {
            return Stream.empty();
        }
        // The overdue read goes last, because its partition may lack a quorum on every node.
        return pipeline.takeResendable(RemoteCall::isRead).stream()
                .sorted(Comparator.comparing(call -> call.scope == oldest.scope));
    }

    /** Opens a socket connection. Called by the reader thread of a new connection. */
    OpenedConnection open() throws IOException {
        OpenedConnection opened = dispatcher.open(node);
        isSingleServer = opened.index() < 0;
        return opened;
    }

    void onReply(RemoteCall<?> call) {
        if (call.isAppend() || !dispatcher.readsLocally()) { // a local read needs no leader
            leaderless.set(call.scope, /* isLeaderless= */ false);
        }
        onAnswered(call);
    }

    void onRejected(RemoteCall<?> call, String rejection) {
        if (!isSingleServer && RetryingCommandSender.isRetryable(rejection)) {
            leaderless.set(call.scope, /* isLeaderless= */ true);
        }
        if (call.isAppend()) {
            appendsOf(call.keyHash).onRejected(call);
        }
        onAnswered(call);
        dispatcher.onRejected(call, this, rejection);
    }

    private void onAnswered(RemoteCall<?> call) {
        if (call.isAppend()) {
            appendsOf(call.keyHash).onReply();
            dispatcher.onAppendReply(call);
        }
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
