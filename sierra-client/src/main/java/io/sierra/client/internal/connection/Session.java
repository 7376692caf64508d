package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespConnection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The connections to one node: one for reads, and several for appends if needed. Answers come in
 * the order of the commands, so an append that waits for a new leader delays all after it.
 * Meanwhile other partitions use another connection.
 */
final class Session {
    private static final int APPEND_CONNECTIONS = 4;
    private static final long OVERDUE_NANOS = 100_000_000;

    final NodeAddress node;
    private final Calls calls;

    /** Time of the last question for a sign of life; for the timer's thread. */
    private long askedNanos = System.nanoTime() - Calls.SILENCE_NANOS;

    /** Whether its connections are silent, and get no more calls. Written by the timer's thread. */
    @Published private volatile boolean isLeft;

    /** Completes with the reason for closing, which closes each connection. */
    private final CompletableFuture<IOException> end = new CompletableFuture<>();

    private final List<Pipeline> pipelines = new CopyOnWriteArrayList<>();

    // Guarded by this. Callers choose on their own threads, which saves a hand-over.
    private @Nullable Pipeline reads;
    private final @Nullable Pipeline[] appends = new @Nullable Pipeline[APPEND_CONNECTIONS];
    private final int[] pipelineOf; // connection by partition, while appends are under way
    private final int[] underWay; // appends by partition

    Session(NodeAddress node, Calls calls, int partitions) {
        this.node = node;
        this.calls = calls;
        this.pipelineOf = new int[partitions];
        this.underWay = new int[partitions];
    }

    /**
     * Sends a call over one of the connections.
     *
     * @param patienceNanos longest time to wait while the node accepts no more commands
     */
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

    /** Whether appends of a key's partition are under way, and further ones can follow them. */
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
     * Chooses the connection for a call; null if the session is closed. A partition stays on one
     * while its appends are under way, so that they keep their order.
     *
     * @param overtakes whether the partition leaves its connection nevertheless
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
     * Sends appends that are held up by the one before them once more, over another connection. The
     * first one may wait for a new leader while the others have theirs, and repeating is exact.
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
     * Leaves connections that are silent although the node is alive: a device in between may have
     * dropped them.
     *
     * @return false if none is
     */
    boolean leaveIfSilent() {
        boolean isSilent = pipelines.stream().anyMatch(Pipeline::isSilent);
        if (isSilent) {
            isLeft = true;
        }
        return isSilent;
    }

    /** Calls to be sent over new connections. */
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

    /** Connects; called by the thread of a pipeline. */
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

    /** Closes all connections if one breaks: most probably the node is gone. */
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

    /** Longest time for which a connection has owed answers without getting any. */
    long silentNanos() {
        long now = System.nanoTime();
        return pipelines.stream().mapToLong(pipeline -> pipeline.silentNanos(now)).max().orElse(0);
    }

    /** Whether the caller has to ask the node for a sign of life. Notes the time if so. */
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
