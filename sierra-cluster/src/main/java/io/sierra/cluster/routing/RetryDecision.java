package io.sierra.cluster.routing;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;

/** Classifies the result of an append attempt, to decide whether the append is retried. */
enum RetryDecision {
    /** The leader validated the append against its log, so the result is final. */
    DECIDED,
    /** The attempt had no effect, for a reason to report to the client. */
    REJECTED,
    /** The attempt had no effect, because the node is not the leader. */
    NOT_LEADER,
    /** The outcome is unknown, and only a retry can determine it. */
    UNKNOWN;

    static RetryDecision of(AppendResult result) {
        return switch (result) {
            case Appended _ -> DECIDED;
            case Refused(Failure failure) -> of(failure);
        };
    }

    private static RetryDecision of(Failure failure) {
        return switch (failure) {
            case Failure.InvalidArgument _,
                    Failure.WrongExpectedVersion _,
                    Failure.EventIdConflict _,
                    Failure.PartitionKeyConflict _,
                    Failure.TransactionTooLarge _,
                    Failure.DiskFull _,
                    Failure.AllocationFailed _,
                    Failure.IndexingFailed _,
                    Failure.WriteFailed _,
                    Failure.WriteDelayed _ ->
                    DECIDED;
            case Failure.MemoryFull _,
                    Failure.MailboxFull _,
                    Failure.NoSuchPartition _,
                    Failure.PartitionFailed _,
                    Failure.PartitionLoading _,
                    Failure.PartitionUnreachable _,
                    Failure.NoMajority _,
                    Failure.UnconfirmedUsers _,
                    Failure.AwaitingReplicas _,
                    Failure.Sealed _,
                    Failure.ListIncomplete _,
                    Failure.ReadFailed _,
                    Failure.NoSuchSubscription _,
                    Failure.TooManySubscriptions _,
                    Failure.ShuttingDown _ ->
                    REJECTED;
            case Failure.NoLeader _ -> NOT_LEADER;
            case Failure.OutcomeUnknown _ -> UNKNOWN;
        };
    }
}
