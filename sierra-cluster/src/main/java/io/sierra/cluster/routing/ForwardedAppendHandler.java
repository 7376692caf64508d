package io.sierra.cluster.routing;

import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Handles the appends that one other node forwards to this node, and batches the responses. */
final class ForwardedAppendHandler implements AppendSink {
    /** Size at which buffered responses are sent without waiting for a flush. */
    private static final int MAX_WAITING_BYTES = 1 << 16;

    private static final int EXPECTED_BYTES = 1 << 10;

    /** Appends up to this length need no reservation, because the queues limit their number. */
    private static final int UNRESERVED_BYTES = 1 << 10;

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

    private record Reservation(AppendMemory memory, long lengthBytes) {
        static void release(@Nullable Reservation reservation) {
            if (reservation != null) {
                reservation.memory.release(reservation.lengthBytes);
            }
        }
    }

    private static final class ForwardedAppend extends RoutedAppend {
        final int partitionId;
        final long number;
        private final boolean reportsIdConflictLast;
        final @Nullable Reservation reservation;

        ForwardedAppend(
                AppendForwardingMessage.Append append,
                int partitionId,
                OrderedAppendSeries series,
                AppendSink sink,
                @Nullable Reservation reservation) {
            super(append.command(), series, append.step(), sink);
            this.partitionId = partitionId;
            this.number = append.number();
            this.reservation = reservation;
            this.reportsIdConflictLast = append.reportsIdConflictLast();
        }

        @Override
        public boolean reportsIdConflictLast() {
            return reportsIdConflictLast;
        }
    }

    /**
     * Decodes an append if the budget has room for it, and otherwise rejects it. Retains nothing of
     * the message.
     *
     * @throws IllegalArgumentException if the message is malformed
     * @throws java.nio.BufferUnderflowException if the message is truncated
     */
    void onAppend(ByteBuffer message, AppendMemory memory) {
        Reservation reservation = null;
        if (message.remaining() > UNRESERVED_BYTES) {
            var head = AppendForwardingMessage.AppendHead.read(message);
            Failure rejection = memory.tryReserve(head.heapBytes());
            if (rejection != null) {
                reject(head, rejection);
                return;
            }
            reservation = new Reservation(memory, head.heapBytes());
        }
        AppendForwardingMessage.Append append;
        try {
            append = (AppendForwardingMessage.Append) AppendForwardingMessage.read(message);
        } catch (IllegalArgumentException e) {
            Reservation.release(reservation);
            throw e;
        }
        offer(append, reservation);
    }

    private void reject(AppendForwardingMessage.AppendHead head, Failure rejection) {
        int partitionId = partitioning.partitionOf(head.partitionKey());
        var arrival = order.arrive(partitionId, head.series(), head.step());
        if (arrival == AppendOrderGuard.Arrival.PAST) {
            return;
        }
        order.seriesOf(partitionId, head.series()).endAt(head.step());
        Failure failure =
                arrival == AppendOrderGuard.Arrival.NEXT
                        ? rejection
                        : new Failure.NoLeader(partitionId);
        var _ =
                add(
                        new AppendForwardingMessage.Response(
                                partitionId,
                                head.series(),
                                head.number(),
                                /* revealedEnd= */ 0,
                                new Refused(failure)));
        flush();
    }

    /** Passes an append to the local replica. A forwarded append is never forwarded again. */
    private void offer(AppendForwardingMessage.Append append, @Nullable Reservation reservation) {
        int partitionId = partitioning.partitionOf(append.command().partitionKey());
        var arrival = order.arrive(partitionId, append.series(), append.step());
        OrderedAppendSeries series = order.seriesOf(partitionId, append.series());
        ForwardedAppend request =
                new ForwardedAppend(append, partitionId, series, this, reservation);
        Failure rejection =
                switch (arrival) {
                    case NEXT -> localAppends.offer(request);
                    case AFTER_GAP -> new Failure.NoLeader(partitionId);
                    case PAST -> { // a duplicate: the original gets the response
                        Reservation.release(reservation);
                        yield null;
                    }
                };
        if (rejection != null) {
            onCompleted(request, new Refused(rejection));
            flush();
        }
    }

    @Override
    public void onCompleted(AppendRequest request, AppendResult result) {
        ForwardedAppend append = (ForwardedAppend) request;
        Reservation.release(append.reservation);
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
