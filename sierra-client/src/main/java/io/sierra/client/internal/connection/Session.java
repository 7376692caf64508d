package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespConnection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The connections to one node: one for reads and up to four for appends. Replies arrive in request
 * order, so an append that waits for a leader election blocks its connection. Appends to other
 * partitions then use another connection.
 */
final class Session {
    private static final int APPEND_CONNECTIONS = 4;
    private static final long OVERDUE_NANOS = 100_000_000;

    final NodeAddress node;
    private final Calls calls;

    /** When the last health check started. Timer thread only. */
    private long askedNanos = System.nanoTime() - Calls.SILENCE_NANOS;

    /** True once the connections went silent and get no new calls. Written by the timer thread. */
    @Published private volatile boolean isLeft;

    /** Completes with the reason for closing, which closes all connections. */
    private final CompletableFuture<IOException> end = new CompletableFuture<>();

    private final List<Pipeline> pipelines = new CopyOnWriteArrayList<>();

    // Guarded by this. Callers choose a connection on their own threads, which saves a hand-over.
    private @Nullable Pipeline reads;
    private final @Nullable Pipeline[] appends = new @Nullable Pipeline[APPEND_CONNECTIONS];
    private final int[] pipelineOf; // connection index by partition, while appends are in flight
    private final int[] underWay; // number of appends by partition

    Session(NodeAddress node, Calls calls, int partitions) {
        this.node = node;
        this.calls = calls;
        this.pipelineOf = new int[partitions];
        this.underWay = new int[partitions];
    }

    /** Sends a call, waiting up to the timeout for space in the connection's send buffer. */
    void send(Call<?> call, long patienceNanos) {
        Pipeline chosen = choose(call, /* overtakes= */ false);
        if (chosen == null) {
            onLost(
                    call,
                    new IOException("the client switched to another node"),
                    /* wasSent= */ false);
        } else {
            chosen.send(call, patienceNanos);
        }
    }

    /** Returns true if the session is usable and has appends in flight for the key's partition. */
    synchronized boolean isUsedFor(int keyHash) {
        return !isClosed() && !isLeft && underWay[keyHash % underWay.length] > 0;
    }

    boolean isClosed() {
        return end.isDone();
    }

    private int partitionOf(Call<?> call) {
        return call.keyHash % underWay.length;
    }

    /**
     * Returns the connection for a call, or null if the session is closed. A partition stays on one
     * connection while it has appends in flight, which preserves their order.
     *
     * @param overtakes true to choose a new connection even if appends are in flight
     */
    private synchronized @Nullable Pipeline choose(Call<?> call, boolean overtakes) {
        if (isClosed()) {
            return null;
        }
        if (!call.isAppend()) {
            return forReads();
        }
        int partition = partitionOf(call);
        if (underWay[partition]++ == 0 || overtakes) {
            pipelineOf[partition] = leastOverdue();
        }
        return pipeline(pipelineOf[partition]);
    }

    private Pipeline forReads() {
        if (reads == null) {
            reads = begin("sierra-client-reads");
        }
        return reads;
    }

    private Pipeline begin(String name) {
        Pipeline pipeline = new Pipeline(this, name);
        pipelines.add(pipeline);
        var unused = end.thenAccept(pipeline::close);
        return pipeline;
    }

    private Pipeline pipeline(int index) {
        Pipeline known = appends[index];
        if (known == null) {
            known = begin("sierra-client-appends-" + index);
            appends[index] = known;
        }
        return known;
    }

    /**
     * Resends appends that are stuck behind a slow call on another connection. The slow call may be
     * waiting for a leader election that does not affect them, and the server deduplicates appends.
     */
    void overtake() {
        long now = System.nanoTime();
        for (Pipeline pipeline : pipelines) {
            if (pipeline.oldestNanos(now) > OVERDUE_NANOS) {
                pipeline.takeHeldUp().forEach(this::sendOverAnother);
            }
        }
    }

    /**
     * Abandons the session and returns true if a connection is silent, as after a middlebox drop.
     */
    boolean leaveIfSilent() {
        boolean isSilent = pipelines.stream().anyMatch(Pipeline::isSilent);
        if (isSilent) {
            isLeft = true;
        }
        return isSilent;
    }

    /** Returns the calls to resend on new connections. */
    List<Call<?>> takeUnanswered() {
        return pipelines.stream().flatMap(pipeline -> pipeline.takeUnanswered().stream()).toList();
    }

    private void sendOverAnother(Call<?> call) {
        Pipeline other = choose(call, /* overtakes= */ true);
        if (other != null) {
            other.send(call, /* patienceNanos= */ 0);
        }
    }

    private int leastOverdue() {
        long now = System.nanoTime();
        int best = 0;
        long bestNanos = Long.MAX_VALUE;
        for (int i = 0; i < appends.length; i++) {
            Pipeline pipeline = appends[i];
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
    RespConnection open() throws IOException {
        return calls.open(node);
    }

    void onAnswered(Call<?> call) {
        if (call.isAppend()) {
            int partition = partitionOf(call);
            synchronized (this) {
                underWay[partition]--;
            }
            calls.onLeader(call.keyHash, call.leader);
        }
    }

    void onRefused(Call<?> call, String refusal) {
        onAnswered(call);
        calls.onRefused(call, this, refusal);
    }

    void onLost(Call<?> call, IOException reason, boolean wasSent) {
        calls.onLost(call, reason, wasSent);
    }

    void onUnreadable(Call<?> call, IOException reason) {
        calls.onUnreadable(call, reason);
    }

    /** Closes all connections when one breaks, because the node is most likely down. */
    void onEnd(IOException reason) {
        calls.onEnd(this, reason);
        close(reason);
    }

    void close(IOException reason) {
        end.complete(reason);
    }

    boolean isIdle() {
        return pipelines.stream().allMatch(Pipeline::isIdle);
    }

    /**
     * Returns the longest time for which any connection has had calls in flight without progress.
     */
    long silentNanos() {
        long now = System.nanoTime();
        return pipelines.stream().mapToLong(pipeline -> pipeline.silentNanos(now)).max().orElse(0);
    }

    /** Returns true if the caller must check the node's health now, and records the time. */
    boolean isToBeAsked() {
        long now = System.nanoTime();
        boolean isDue =
                silentNanos() > Calls.SILENCE_NANOS && now - askedNanos > Calls.SILENCE_NANOS;
        askedNanos = isDue ? now : askedNanos;
        return isDue;
    }

    void expire() {
        long now = System.nanoTime();
        pipelines.forEach(pipeline -> pipeline.expire(calls, now));
    }
}
