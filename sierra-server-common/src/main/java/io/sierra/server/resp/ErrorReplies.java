package io.sierra.server.resp;

import static io.sierra.server.text.ExceptionMessageSimplifier.withoutClassNames;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.reply.Failure.AllocationFailed;
import io.sierra.protocol.reply.Failure.AwaitingReplicas;
import io.sierra.protocol.reply.Failure.DiskFull;
import io.sierra.protocol.reply.Failure.EventIdConflict;
import io.sierra.protocol.reply.Failure.IndexingFailed;
import io.sierra.protocol.reply.Failure.InvalidArgument;
import io.sierra.protocol.reply.Failure.ListIncomplete;
import io.sierra.protocol.reply.Failure.MailboxFull;
import io.sierra.protocol.reply.Failure.MemoryFull;
import io.sierra.protocol.reply.Failure.NoLeader;
import io.sierra.protocol.reply.Failure.NoMajority;
import io.sierra.protocol.reply.Failure.NoSuchPartition;
import io.sierra.protocol.reply.Failure.NoSuchSubscription;
import io.sierra.protocol.reply.Failure.OutcomeUnknown;
import io.sierra.protocol.reply.Failure.PartitionFailed;
import io.sierra.protocol.reply.Failure.PartitionKeyConflict;
import io.sierra.protocol.reply.Failure.PartitionLoading;
import io.sierra.protocol.reply.Failure.PartitionUnreachable;
import io.sierra.protocol.reply.Failure.ReadFailed;
import io.sierra.protocol.reply.Failure.Sealed;
import io.sierra.protocol.reply.Failure.ShuttingDown;
import io.sierra.protocol.reply.Failure.TooManySubscriptions;
import io.sierra.protocol.reply.Failure.TransactionTooLarge;
import io.sierra.protocol.reply.Failure.UnconfirmedUsers;
import io.sierra.protocol.reply.Failure.WriteDelayed;
import io.sierra.protocol.reply.Failure.WriteFailed;
import io.sierra.protocol.reply.Failure.WrongExpectedVersion;
import io.sierra.storage.resources.BulkWritePolicy;
import java.time.Duration;
import java.util.Set;
import java.util.regex.Pattern;

/** Formats each {@link Failure} as the text of an error reply. */
public final class ErrorReplies {
    /** Error codes that make libraries and applications retry a whole pipeline or transaction. */
    private static final Set<String> RETRYABLE_CODES =
            Set.of(
                    ErrorCode.TRYAGAIN.name(),
                    ErrorCode.MAILBOXFULL.name(),
                    ErrorCode.CLUSTERDOWN.name(),
                    ErrorCode.ACTORSTOPPED.name());

    private static final Pattern NOTHING_DONE = Pattern.compile("; (nothing was done|try again).*");

    private static final Pattern TRY_AGAIN = Pattern.compile("(?s)^((?:EXECABORT )?TRYAGAIN ).*");

    private ErrorReplies() {}

    /** Returns the error text, starting with its code. The writer replaces any line breaks. */
    public static String of(Failure failure) {
        return switch (failure) {
            case InvalidArgument(var problem) -> text(ErrorCode.INVALIDARG, problem);
            // Clients parse this text with a regular expression, so it must not change.
            case WrongExpectedVersion(var stream, var key, var expected, var actual) ->
                    text(
                            ErrorCode.WRONGVER,
                            "current stream version is "
                                    + actual
                                    + (" but expected " + expected)
                                    + (" for partition key " + key)
                                    + (" and stream id " + stream));
            case EventIdConflict(var id, var stream, var version) ->
                    text(
                            ErrorCode.IDCONFLICT,
                            ("event " + id + " already exists in stream " + stream)
                                    + (" at version " + version + " with other content"));
            case PartitionKeyConflict(var expected, var actual) ->
                    operationFailed(
                            "partition key must be the same for all events in a stream: "
                                    + ("expected " + expected + ", got " + actual));
            case TransactionTooLarge(var length, var max) ->
                    operationFailed(
                            "events exceed the size of a single segment: "
                                    + (length + " bytes, at most " + max));
            case DiskFull(var usable) ->
                    operationFailed(
                            "disk full, "
                                    + usable
                                    + " bytes are left; nothing was written, appends resume when"
                                    + " disk space is available"
                                    + inodeHint(usable));
            case AllocationFailed(var bucket, var reason) ->
                    operationFailed(
                            ("bucket "
                                            + bucket
                                            + " gets no room on the disk: "
                                            + withoutClassNames(reason))
                                    + "; nothing was written, appends resume when the server can"
                                    + " allocate disk space");
            case IndexingFailed(var bucket, var reason) ->
                    operationFailed(
                            ("bucket "
                                            + bucket
                                            + " cannot write its indexes: "
                                            + withoutClassNames(reason))
                                    + "; nothing was written, appends resume when the indexes can"
                                    + " be written");
            case MemoryFull(var needed, var limit) ->
                    needed > limit
                            ? text(
                                    ErrorCode.ERR,
                                    ("command needs " + needed + " bytes of memory or more,")
                                            + (" but limits.memory_bytes is " + limit)
                                            + "; nothing was done")
                            : text(
                                    ErrorCode.MAILBOXFULL,
                                    "limits.memory_bytes is used up: all clients share "
                                            + (limit + " bytes; nothing was done, try again"));
            case MailboxFull(var bucket) ->
                    text(
                            ErrorCode.MAILBOXFULL,
                            "queue of bucket " + bucket + " is full; nothing was done, try again");
            case NoSuchPartition(var partition, var count) ->
                    text(
                            ErrorCode.INVALIDARG,
                            ("partition " + partition + " does not exist,")
                                    + (" this cluster has " + count));
            case PartitionFailed(var partition, var reason) ->
                    text(
                            ErrorCode.CLUSTERDOWN,
                            "partition " + partition + " is offline: " + withoutClassNames(reason));
            // Not Redis's LOADING, which would make clients assume that the whole server is loading
            // and retry a whole pipeline, including appends that succeeded.
            case PartitionLoading(var bucket, var percent) ->
                    text(
                            ErrorCode.TRYAGAIN,
                            ("partitions of bucket " + bucket + " are loading:")
                                    + (" missing indexes are being rebuilt, " + percent)
                                    + " % done; nothing was done, try again");
            case ListIncomplete(var bucket, var segments) ->
                    text(
                            ErrorCode.TRYAGAIN,
                            ("the stream list of bucket " + bucket + " is being built: ")
                                    + (segments + " segments are left; try again"));
            case WriteFailed(var bucket, var reason) ->
                    text(
                            ErrorCode.WRITEERR,
                            ("outcome unknown, bucket " + bucket)
                                    + (" rejects writes until the server restarts: "
                                            + withoutClassNames(reason))
                                    + "; after the restart, you can safely retry with the same"
                                    + " EVENT_ID");
            case WriteDelayed(var bucket) ->
                    text(
                            ErrorCode.WRITEERR,
                            ("outcome unknown, the disk became full while bucket " + bucket)
                                    + " was writing: the write resumes when disk space is"
                                    + " available; you can safely retry with the same EVENT_ID");
            case NoLeader(var partition) ->
                    text(
                            ErrorCode.TRYAGAIN,
                            ("partition " + partition + " has no leader:")
                                    + " no quorum, or an election is in progress; nothing was done,"
                                    + " try again");
            case NoMajority() ->
                    text(
                            ErrorCode.TRYAGAIN,
                            "this node cannot reach a majority of the cluster, so its data may be"
                                    + " stale; try another node, or restart this node with"
                                    + " cluster.reads = local to read its data");
            case UnconfirmedUsers() ->
                    text(
                            ErrorCode.TRYAGAIN,
                            "this node cannot confirm its user accounts with a majority of the"
                                + " cluster; nothing was done, try another node, or restart this"
                                + " node with cluster.reads = local to use its last known users");
            case AwaitingReplicas(var partition) ->
                    text(
                            ErrorCode.TRYAGAIN,
                            ("partition "
                                            + partition
                                            + " was restored, and waits for its replicas;")
                                    + " nothing was done. Start the other nodes, and follow their"
                                    + " progress with `sierradb cluster status`, or accept a single"
                                    + " copy with ERESTORE ONECOPY");
            case Sealed() ->
                    text(
                            ErrorCode.CLUSTERDOWN,
                            "this store is sealed, because a restored store has taken over its"
                                    + " backup; nothing was done. Connect to the new store. If the"
                                    + " takeover was a mistake, run ERESTORE UNSEAL here, and then"
                                    + " `sierradb backup --take-over` with this store's address");
            case PartitionUnreachable(var partition) ->
                    text(
                            ErrorCode.TRYAGAIN,
                            ("partition " + partition + " is on other nodes,")
                                    + " and none of them is reachable; nothing was done, try"
                                    + " again");
            case OutcomeUnknown(var partition) ->
                    text(
                            ErrorCode.UNKNOWN,
                            ("outcome unknown, partition " + partition + " has lost its leader;")
                                    + " you can safely retry with the same EVENT_ID");
            case ReadFailed(var reason) ->
                    text(ErrorCode.READERR, "read error: " + withoutClassNames(reason));
            case NoSuchSubscription() -> text(ErrorCode.NOTFOUND, "subscription not found");
            case TooManySubscriptions(var max) ->
                    text(
                            ErrorCode.ERR,
                            "too many subscriptions: the limit for all subscriptions together is "
                                    + (max + " streams and partitions"));
            case ShuttingDown() ->
                    text(ErrorCode.ACTORSTOPPED, "server is shutting down; nothing was done");
        };
    }

    /**
     * Returns the error text for an append. Event ids are unique per partition, so an id conflict
     * names a custom partition key to distinguish streams with the same id.
     */
    public static String ofAppend(Failure failure, PartitionKey key) {
        return failure instanceof EventIdConflict(_, var stream, _)
                        && !key.equals(PartitionKeyRule.NAME.keyOf(stream))
                        && !key.equals(PartitionKeyRule.TAG.keyOf(stream))
                ? of(failure) + "; this append is for partition key " + key
                : of(failure);
    }

    /**
     * Returns the error text for a failed EXEC. {@code EXECABORT} guarantees that nothing was
     * written, so that code is omitted if the outcome is unknown.
     */
    public static String ofTransaction(Failure failure) {
        return ofTransaction(failure, of(failure));
    }

    /** Like {@link #ofTransaction(Failure)}, with a custom text for the failure. */
    public static String ofTransaction(Failure failure, String reason) {
        return failure.isOutcomeUnknown() ? reason : text(ErrorCode.EXECABORT, reason);
    }

    /**
     * Rewrites the error of one command in an EXEC whose events are committed. Libraries report the
     * first error as the transaction's error, so a retryable code would cause a duplicate append.
     *
     * @param text the error that the command would return outside a transaction
     */
    public static String afterCommittedTransaction(String text) {
        int codeEnd = text.indexOf(' ');
        String code = text.substring(0, codeEnd);
        String reason = NOTHING_DONE.matcher(text.substring(codeEnd + 1)).replaceFirst("");
        return (RETRYABLE_CODES.contains(code) ? ErrorCode.READERR.name() : code)
                + (' ' + reason)
                + "; the events of this transaction are stored";
    }

    /** Replaces the cause of a {@code TRYAGAIN} error, which on a fenced node is the fence. */
    public static String forFencedNode(String text) {
        return TRY_AGAIN
                .matcher(text)
                .replaceFirst(
                        "$1this node is fenced, and `sierradb cluster status` names the cause;"
                                + " nothing was done, try another node");
    }

    /** Returns the error for a consumer group member that timed out and lost its assignment. */
    public static String ofMemberTimeout(String group, Duration timeout) {
        return text(
                ErrorCode.TIMEOUT,
                ("this member of consumer group '"
                                + group
                                + "' had unacknowledged events and sent no")
                        + (" command for " + timeout.toMillis() + " ms (group.member_timeout_ms),")
                        + " so its events were reassigned: subscribe again, and send PING during"
                        + " long work");
    }

    /** Returns the error text for an append that the storage engine rejected without writing. */
    private static String operationFailed(String message) {
        return text(ErrorCode.DBOPFAILED, "database operation failed: " + message);
    }

    private static String text(ErrorCode code, String message) {
        return code.name() + ' ' + message;
    }

    /** The nodes of a cluster tell each other only that they cannot write, and their free space. */
    private static String inodeHint(long usableBytes) {
        return usableBytes > 2 * BulkWritePolicy.RESERVED_BYTES
                ? "; a node with this much space may have run out of inodes (see df -i), and logs"
                        + " the cause"
                : "";
    }
}
