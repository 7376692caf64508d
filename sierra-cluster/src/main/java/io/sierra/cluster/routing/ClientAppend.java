package io.sierra.cluster.routing;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import org.jspecify.annotations.Nullable;

/**
 * An append that a client of this node waits for. Its mutable state belongs to its {@link
 * AppendQueue} and is guarded by the queue's lock.
 */
final class ClientAppend {
    private final AppendRequest request;
    private final Command.Write command;
    private final int partitionId;
    private final AppendSink attemptSink;
    private final long deadlineNanos;
    private long number;
    private @Nullable Attempt lastAttempt;

    /** Whether an attempt before the last one may have stored the events. */
    private boolean mayBeStoredBefore;

    private boolean mayBeStored;

    /**
     * Creates an append that waits for its first attempt.
     *
     * @param command the request's, with all event ids and times
     * @param attemptSink takes the results of attempts on this node
     */
    ClientAppend(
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

    /** Position in its queue. */
    long number() {
        return number;
    }

    void number(long newNumber) {
        number = newNumber;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }

    /** Last attempt; null before the first one. */
    @Nullable Attempt lastAttempt() {
        return lastAttempt;
    }

    void onAttempt(Attempt attempt) {
        lastAttempt = attempt;
        mayBeStoredBefore = mayBeStored;
        mayBeStored = true;
    }

    /** Whether the client is told this result of the last attempt; else there is another one. */
    boolean isSettledBy(Verdict verdict) {
        return switch (verdict) {
            case JUDGED -> true;
            case REFUSED, NOT_LED -> {
                // The attempt did nothing, but the effect of those before it is unknown.
                mayBeStored = mayBeStoredBefore;
                yield verdict == Verdict.REFUSED && !mayBeStored;
            }
            case UNKNOWN -> false;
        };
    }

    /** Reason for no further attempt, or an unknown outcome if the events may be stored. */
    Failure failureOr(Failure reason) {
        return mayBeStored ? new Failure.OutcomeUnknown(partitionId) : reason;
    }

    /** Gives the client its answer, which it finds after the next flush. To be called once. */
    void answer(AppendResult result) {
        request.sink().completed(request, result);
    }

    void answerNow(AppendResult result) {
        answer(result);
        request.sink().flush();
    }
}
