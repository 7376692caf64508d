package io.sierra.cluster.routing;

import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import org.jspecify.annotations.Nullable;

/** A pending append of a local client. Guarded by the lock of its {@link AppendQueue}. */
final class PendingClientAppend {
    private final AppendRequest request;
    private final Command.Write command;
    private final int partitionId;
    private final AppendSink attemptSink;
    private final long deadlineNanos;
    private final long lengthBytes;
    private long number;
    private @Nullable AppendAttempt lastAttempt;
    private long firstSeries;

    /** The messages of a large append to the node of the last attempt. */
    private @Nullable StreamedAppend streamed;

    /** Whether an attempt before those of {@link #streamed} may have stored the events. */
    private boolean mayBeStoredElsewhere;

    /** Whether an attempt before the last one may have stored the events. */
    private boolean mayBeStoredBefore;

    private boolean mayBeStored;

    /** Creates a pending append, whose {@code command} has all event ids and timestamps. */
    PendingClientAppend(
            AppendRequest request,
            Command.Write command,
            int partitionId,
            AppendSink attemptSink,
            long deadlineNanos) {
        this.request = request;
        this.command = command;
        this.partitionId = partitionId;
        this.attemptSink = attemptSink;
        this.deadlineNanos = deadlineNanos;
        this.lengthBytes = ForwardedAppendCodec.lengthBytes(request.events(), request.checks());
    }

    /** Returns the approximate length of the forwarded append, rounded down. */
    long megabytes() {
        return lengthBytes >> 20;
    }

    /** Returns null unless the append is large and has been attempted. */
    @Nullable StreamedAppend streamed() {
        return streamed;
    }

    Command.Write command() {
        return command;
    }

    boolean reportsIdConflictLast() {
        return request.reportsIdConflictLast();
    }

    int partitionId() {
        return partitionId;
    }

    AppendSink attemptSink() {
        return attemptSink;
    }

    /** Returns this append's sequence number in its queue. */
    long number() {
        return number;
    }

    void number(long newNumber) {
        number = newNumber;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }

    @Nullable AppendAttempt lastAttempt() {
        return lastAttempt;
    }

    /**
     * Returns true if a series lies between those of the first and, exclusive, the last attempt.
     */
    boolean hasEarlierAttemptIn(long series) {
        return lastAttempt != null
                && series - firstSeries >= 0
                && series - lastAttempt.seriesId() < 0;
    }

    void onAttempt(AppendAttempt attempt) {
        if (lastAttempt == null) {
            firstSeries = attempt.seriesId();
        }
        if (lengthBytes > StreamedMessage.THRESHOLD_BYTES
                && (lastAttempt == null || lastAttempt.node() != attempt.node())) {
            withdrawMessages();
            streamed = new StreamedAppend(command);
            mayBeStoredElsewhere = mayBeStored;
        }
        lastAttempt = attempt;
        mayBeStoredBefore = mayBeStored;
        mayBeStored = true;
    }

    private void withdrawMessages() {
        if (streamed != null && streamed.withdraw()) {
            mayBeStored = mayBeStoredElsewhere;
        }
    }

    /** Returns true if the last attempt's result is final, and false if a retry is needed. */
    boolean isSettledBy(RetryDecision decision) {
        return switch (decision) {
            case DECIDED -> true;
            case REJECTED, NOT_LEADER -> {
                // This attempt had no effect, but an earlier attempt may have stored the events.
                mayBeStored = mayBeStoredBefore;
                yield decision == RetryDecision.REJECTED && !mayBeStored;
            }
            case UNKNOWN -> false;
        };
    }

    /**
     * Gives up, and returns {@code reason}, or an unknown outcome if an attempt may have stored the
     * events.
     */
    Failure failureOr(Failure reason) {
        withdrawMessages();
        return mayBeStored ? new Failure.OutcomeUnknown(partitionId) : reason;
    }

    /** Passes the result to the client's sink without flushing. Call only once. */
    void answer(AppendResult result) {
        withdrawMessages();
        request.sink().onCompleted(request, result);
    }

    void answerNow(AppendResult result) {
        answer(result);
        request.sink().flush();
    }
}
