package io.sierra.cluster.routing;

import io.sierra.cluster.MessageKinds;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import org.jspecify.annotations.Nullable;

/** Another node that forwards appends of its clients, which are judged and answered here. */
final class ForwardingNode implements AppendSink {
    /** Length from which on answers do not wait for others. */
    private static final int MAX_WAITING_BYTES = 1 << 16;

    /** Initial room, for some answers. */
    private static final int EXPECTED_BYTES = 1 << 10;

    private final int node;
    private final Partitioning partitioning;
    private final LocalAppends localAppends;
    private final Sender sender;
    private final Visibility visibility;
    private final ArrivalOrder order;

    /** Answers that wait for the next flush, or null; guarded by this object's lock. */
    private @Nullable MessageWriter answers;

    ForwardingNode(
            int node,
            Partitioning partitioning,
            LocalAppends localAppends,
            Sender sender,
            Visibility visibility) {
        this.node = node;
        this.partitioning = partitioning;
        this.localAppends = localAppends;
        this.sender = sender;
        this.visibility = visibility;
        this.order = new ArrivalOrder(partitioning.partitionCount());
    }

    private static final class ForwardedAppend extends AppendRequest {
        final int partitionId;
        final long series;
        final long number;
        private final boolean reportsIdConflictLast;

        ForwardedAppend(RouterMessage.Append append, int partitionId, AppendSink sink) {
            super(
                    append.command().partitionKey(),
                    append.command().events(),
                    append.command().checks(),
                    sink);
            this.partitionId = partitionId;
            this.series = append.series();
            this.number = append.number();
            this.reportsIdConflictLast = append.reportsIdConflictLast();
        }

        @Override
        public boolean reportsIdConflictLast() {
            return reportsIdConflictLast;
        }
    }

    /** Hands an append to its partition if this node leads; never forwards it again. */
    void onAppend(RouterMessage.Append append) {
        int partitionId = partitioning.partitionOf(append.command().partitionKey());
        ForwardedAppend request = new ForwardedAppend(append, partitionId, this);
        Failure refusal =
                switch (order.arrive(partitionId, append.series(), append.step())) {
                    case NEXT -> localAppends.offer(request);
                    case AFTER_GAP -> new Failure.NoLeader(partitionId);
                    case PAST -> null; // its sender gets an answer to the first one
                };
        if (refusal != null) {
            completed(request, new Refused(refusal));
            flush();
        }
    }

    @Override
    public void completed(AppendRequest request, AppendResult result) {
        ForwardedAppend append = (ForwardedAppend) request;
        int partitionId = append.partitionId;
        AppendResult told =
                result instanceof Refused(Failure.ShuttingDown _)
                        ? new Refused(new Failure.NoLeader(partitionId)) // the other node stays
                        : result;
        if (Verdict.of(told) != Verdict.JUDGED) {
            order.end(partitionId, append.series); // it may be sent again
        }
        long shownEnd = shownEnd(partitionId, told);
        if (add(
                new RouterMessage.Answer(
                        partitionId, append.series, append.number, shownEnd, told))) {
            flush();
        }
    }

    /** End that the other node has to know of the partition before it passes the result on. */
    private long shownEnd(int partitionId, AppendResult result) {
        return switch (result) {
            case Appended appended -> appended.firstPartitionSequence() + appended.events().size();
            case Refused(Failure.WrongExpectedVersion _),
                    Refused(Failure.EventIdConflict _),
                    Refused(Failure.PartitionKeyConflict _) ->
                    visibility.confirmedEnd(partitionId);
            case Refused _ -> 0;
        };
    }

    /** Adds an answer; true if it is time to send. */
    private synchronized boolean add(RouterMessage.Answer answer) {
        MessageWriter out = answers;
        if (out == null) {
            out = new MessageWriter(EXPECTED_BYTES).code(MessageKinds.APPEND_ANSWERS);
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

    /** Sends the answers. If one gets lost, the node that waits for it asks again. */
    @Override
    public void flush() {
        MessageWriter message = takeAnswers();
        if (message != null) {
            var _ = sender.send(node, message.toBytes());
        }
    }
}
