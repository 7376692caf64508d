package io.sierra.cluster.routing;

import io.sierra.storage.agent.AppendRequest;

/** One attempt to submit a client's append to the presumed leader. */
final class AppendAttempt extends AppendRequest {
    private final PendingClientAppend append;
    private final int node;
    private final long series;
    private final long step;
    private final long startNanos;

    /** Creates an attempt; see {@link AppendOrderGuard} for {@code series} and {@code step}. */
    AppendAttempt(PendingClientAppend append, int node, long series, long step, long startNanos) {
        super(
                append.command().partitionKey(),
                append.command().events(),
                append.command().checks(),
                append.attemptSink());
        this.append = append;
        this.node = node;
        this.series = series;
        this.step = step;
        this.startNanos = startNanos;
    }

    int partitionId() {
        return append.partitionId();
    }

    int node() {
        return node;
    }

    long series() {
        return series;
    }

    /** Returns the append's sequence number in its {@link AppendQueue}. */
    long number() {
        return append.number();
    }

    long startNanos() {
        return startNanos;
    }

    @Override
    public boolean reportsIdConflictLast() {
        return append.reportsIdConflictLast();
    }

    byte[] toBytes() {
        return new RouterMessage.Append(
                        series, step, number(), append.command(), reportsIdConflictLast())
                .toBytes();
    }
}
