package io.sierra.cluster.routing;

import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import org.jspecify.annotations.Nullable;

/** Handles the appends that one other node forwards to this node, and batches the responses. */
final class ForwardedAppendHandler implements AppendSink {
    /** Size at which buffered responses are sent without waiting for a flush. */
    private static final int MAX_WAITING_BYTES = 1 << 16;

    private static final int EXPECTED_BYTES = 1 << 10;

    private final int node;
    private final Partitioning partitioning;
    private final LocalAppender localAppends;
    private final PeerMessageSender sender;
    private final CommitVisibility visibility;
    private final AppendOrderGuard order;

    /** Responses buffered until the next flush, or null; guarded by {@code this}. */
    private @Nullable MessageWriter answers;

    ForwardedAppendHandler(
            int node,
            Partitioning partitioning,
            LocalAppender localAppends,
            PeerMessageSender sender,
            CommitVisibility visibility) {
        this.node = node;
        this.partitioning = partitioning;
        this.localAppends = localAppends;
        this.sender = sender;
        this.visibility = visibility;
        this.order = new AppendOrderGuard(partitioning.partitionCount());
    }

    private static final class ForwardedAppend extends RoutedAppend {
        final int partitionId;
        final long number;
        private final boolean reportsIdConflictLast;

        ForwardedAppend(
                AppendForwardingMessage.Append append,
                int partitionId,
                OrderedAppendSeries series,
                AppendSink sink) {
            super(append.command(), series, append.step(), sink);
            this.partitionId = partitionId;
            this.number = append.number();
            this.reportsIdConflictLast = append.reportsIdConflictLast();
        }

        @Override
        public boolean reportsIdConflictLast() {
            return reportsIdConflictLast;
        }
    }

    /** Passes an append to the local replica. A forwarded append is never forwarded again. */
    void onAppend(AppendForwardingMessage.Append append) {
        int partitionId = partitioning.partitionOf(append.command().partitionKey());
        var arrival = order.arrive(partitionId, append.series(), append.step());
        OrderedAppendSeries series = order.seriesOf(partitionId, append.series());
        ForwardedAppend request = new ForwardedAppend(append, partitionId, series, this);
        Failure rejection =
                switch (arrival) {
                    case NEXT -> localAppends.offer(request);
                    case AFTER_GAP -> new Failure.NoLeader(partitionId);
                    case PAST -> null; // a duplicate: the original gets the response
                };
        if (rejection != null) {
            onCompleted(request, new Refused(rejection));
            flush();
        }
    }

    @Override
    public void onCompleted(AppendRequest request, AppendResult result) {
        ForwardedAppend append = (ForwardedAppend) request;
        int partitionId = append.partitionId;
        AppendResult response =
                result instanceof Refused(Failure.ShuttingDown _)
                        ? new Refused(new Failure.NoLeader(partitionId)) // so the sender retries
                        : result;
        if (RetryDecision.of(response) != RetryDecision.DECIDED) {
            append.endSeries();
        }
        long revealedEnd = revealedEnd(partitionId, response);
        if (add(
                new AppendForwardingMessage.Response(
                        partitionId, append.seriesId(), append.number, revealedEnd, response))) {
            flush();
        }
    }

    /** Returns the end that must be visible on the sender before it replies to its client. */
    private long revealedEnd(int partitionId, AppendResult result) {
        return switch (result) {
            case Appended appended -> appended.firstPartitionSequence() + appended.events().size();
            case Refused(Failure.WrongExpectedVersion _),
                    Refused(Failure.EventIdConflict _),
                    Refused(Failure.PartitionKeyConflict _) ->
                    visibility.committedEnd(partitionId);
            case Refused _ -> 0;
        };
    }

    /** Buffers a response; returns true if the buffer should be sent now. */
    private synchronized boolean add(AppendForwardingMessage.Response answer) {
        MessageWriter out = answers;
        if (out == null) {
            out = new MessageWriter(EXPECTED_BYTES).writeTypeCode(MessageKinds.APPEND_ANSWERS);
            answers = out;
        }
        answer.write(out);
        return out.lengthBytes() >= MAX_WAITING_BYTES;
    }

    private synchronized @Nullable MessageWriter takeAnswers() {
        MessageWriter taken = answers;
        answers = null;
        return taken;
    }

    /** Sends the buffered responses. If they are lost, the other node resends the appends. */
    @Override
    public void flush() {
        MessageWriter message = takeAnswers();
        if (message != null) {
            var _ = sender.send(node, message.toBytes());
        }
    }
}
