package io.sierra.cluster.routing;

import io.sierra.storage.agent.AppendRequest;

/** Attempt to have an append of a client judged by the node that seems to lead. */
final class Attempt extends AppendRequest {
    private final ClientAppend append;
    private final int node;
    private final long series;
    private final long step;
    private final long startNanos;

    /**
     * Creates an attempt.
     *
     * @param node that it goes to
     * @param series and {@code step} tell what went there before, see {@link ArrivalOrder}
     */
    Attempt(ClientAppend append, int node, long series, long step, long startNanos) {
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

    /** Number of the append that is tried. */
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

    /** Encodes the attempt for another node. */
    byte[] toBytes() {
        return new RouterMessage.Append(
                        series, step, number(), append.command(), reportsIdConflictLast())
                .toBytes();
    }
}
