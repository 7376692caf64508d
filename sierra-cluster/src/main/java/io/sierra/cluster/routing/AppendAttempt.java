package io.sierra.cluster.routing;

import io.sierra.cluster.transport.PeerMessageSender;

/** One attempt to submit a client's append to the presumed leader. */
final class AppendAttempt extends RoutedAppend {
    private final PendingClientAppend append;
    private final int node;
    private final long startNanos;

    /** Creates an attempt; see {@link AppendOrderGuard} for {@code series} and {@code step}. */
    AppendAttempt(
            PendingClientAppend append,
            int node,
            OrderedAppendSeries series,
            long step,
            long startNanos) {
        super(append.command(), series, step, append.attemptSink());
        this.append = append;
        this.node = node;
        this.startNanos = startNanos;
    }

    int partitionId() {
        return append.partitionId();
    }

    int node() {
        return node;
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

    /** Forwards this attempt; returns false if the message was dropped on this node. */
    boolean forward(PeerMessageSender sender) {
        var message =
                new AppendForwardingMessage.Append(
                        seriesId(), step(), number(), append.command(), reportsIdConflictLast());
        StreamedAppend streamed = append.streamed();
        return streamed == null
                ? sender.send(node, message.toBytes())
                : sender.stream(node, streamed.messageOf(message));
    }
}
