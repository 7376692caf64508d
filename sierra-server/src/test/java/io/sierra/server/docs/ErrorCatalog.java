package io.sierra.server.docs;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.List;
import java.util.UUID;

/** Explanations of the error codes and of the failures behind them. */
final class ErrorCatalog {
    /**
     * An error code.
     *
     * @param retry empty if {@code ErrorCode} says whether to retry
     * @param details Markdown
     */
    record Code(String name, String meaning, String retry, String details) {}

    /** An example of a failure, with its cause and remedy. The page shows the real reply text. */
    record Example(Failure failure, String advice) {}

    private static final String NO = "No";
    private static final String BY_ENUM = "";

    /** The {@code ErrorCode}s that only the Rust SierraDB sends, never this server. */
    static final List<String> NEVER_SENT = List.of("INSUFFICIENTREPLICAS", "QUORUMFAILED");

    static final List<Code> CODES =
            List.of(
                    new Code("ACTORSTOPPED", "The server is shutting down.", BY_ENUM, ""),
                    new Code(
                            "BUSYGROUP",
                            "`XGROUP CREATE` named a consumer group that already exists.",
                            NO,
                            "An application that creates its group at every startup can ignore this"
                                    + " error."),
                    new Code(
                            "CLUSTERDOWN",
                            "The partition is offline, or the store is sealed.",
                            BY_ENUM,
                            "A single-node server returns this code too. Retries fail until an"
                                    + " operator has fixed the cause."),
                    new Code(
                            "DBOPFAILED",
                            "The storage engine rejected the append.",
                            "After you fix the cause",
                            "If the message contains `appends resume when`, the disk is full or"
                                + " temporarily unwritable, and a later retry can succeed. These"
                                + " words are stable. Every other `DBOPFAILED` is permanent."),
                    new Code(
                            "DENIED",
                            "The server does not accept this connection.",
                            NO,
                            """
                            In [protected mode](../operate/security.md), a server without a password rejects clients on other machines.
                            The console also gets this error if the server requires a client certificate, or requires TLS for remote clients.
                            """),
                    new Code(
                            "DIVERGED",
                            "The store no longer has the events that a consumer has passed.",
                            NO,
                            """
                            The store was restored from a backup, or an `EFEED` token is from another store. [Rebuild the read model](../operate/restore.md#what-consumers-must-do-after-a-restore), from the first event or with an empty token.

                            If the position lies in the [jump of a restore](backup.md#sequence-jumps) or beyond a restored end, the text starts with fields that never change:

                            ```text
                            DIVERGED partition=7 restored_end=10 start=20: the consumer has read events ...
                            DIVERGED partition=7 stream_end=10 start=20: the consumer has read events ...
                            ```

                            | Field | Meaning |
                            |---|---|
                            | `partition` | The first partition in which the request has diverged. |
                            | `restored_end` | The sequence after the last restored event. `EPREAD` and `EPSUB` can resume there. |
                            | `stream_end` | The next version of the stream, for `EREAD` and `ESUB`. The text ends with the stream id. |
                            | `start` | The rejected sequence or version. |

                            Other causes, such as a token with a different event hash, have a text without fields.
                            """),
                    new Code(
                            "ERR",
                            "A general error, as in Redis.",
                            NO,
                            """
                            Typical causes are an unknown command, a wrong number of arguments, a syntax error in a Redis command, and a `HELLO` that changes the protocol version while the connection has subscriptions. After `EERASE`, it can mean that [receipts remain](commands/eerase.md#receipts).

                            After `ERR Protocol error` and `ERR max number of clients reached`, the server closes the connection.
                            You can retry later if the server reports too many clients or too many failed logins.
                            """),
                    new Code(
                            "EXECABORT",
                            "The server rejected the whole transaction.",
                            "Depends on the nested error",
                            """
                            If an append failed, its error follows the code, as in `EXECABORT WRONGVER ...`. Handle the nested error as you would outside a transaction.
                            `EXEC` also returns `EXECABORT` if the server rejected a command instead of queuing it.
                            An error with an unknown outcome is never wrapped in `EXECABORT`. See [Transactions](../develop/transactions.md).
                            """),
                    new Code(
                            "EXPIRED",
                            "A consumer would miss expired, lost or erased events.",
                            NO,
                            """
                            The message names the stream or prefix, or the partition of lost events. A poll's `ACK` and `REJECT` still apply, and a subscription ends with an `error` push.
                            To accept the gap, pass the `ALLOWEXPIRED` time in the message. See [Complete polls](feed.md#complete-polls).
                            """),
                    new Code(
                            "IDCONFLICT",
                            "The event id already belongs to an event with different content.",
                            NO,
                            ""),
                    new Code("INVALIDARG", "An argument is invalid.", NO, ""),
                    new Code("MAILBOXFULL", "The server is overloaded.", BY_ENUM, ""),
                    new Code(
                            "NOAUTH",
                            "The connection is not authenticated.",
                            "After you log in",
                            "Send `AUTH`, or `HELLO` with the `AUTH` option. See"
                                + " [Security](../operate/security.md). If the message contains"
                                + " `the store requires a login`, the node [lacks its"
                                + " password](../operate/security.md#the-store-remembers-its-login)."),
                    new Code(
                            "NOGROUP",
                            "The stream or the Redis Streams consumer group does not exist.",
                            NO,
                            "Create the group with `XGROUP CREATE`. See [Redis"
                                    + " Streams](../develop/redis-streams.md)."),
                    new Code(
                            "NOPERM",
                            "The user lacks a permission.",
                            NO,
                            """
                            The user may not run the command, read or append to the stream, or listen on the channel.
                            A subscription also ends with this error if its connection logs in as another user. See [Permissions](../operate/permissions.md).
                            """),
                    new Code(
                            "NOPROTO",
                            "The protocol version is unsupported, or the command needs RESP3.",
                            NO,
                            "`HELLO` accepts the versions 2 and 3. `ESUB` and `EPSUB` deliver"
                                    + " events as pushes, so send `HELLO 3` first."),
                    new Code(
                            "NOTFOUND",
                            "The subscription, consumer group or retention policy does not exist.",
                            NO,
                            ""),
                    new Code(
                            "OOM",
                            "The command needs more memory than a limit allows.",
                            "After you free memory",
                            """
                            Nothing was done. The message names the limit and says how to free memory. Most limits follow from `limits.memory_bytes`; see [Memory](limits.md#memory).

                            If a Redis Streams consumer group has too many pending entries, `XREADGROUP` delivers no new entries until consumers acknowledge some. You can still claim and reread pending entries.
                            """),
                    new Code(
                            "READERR",
                            "The server could not read stored data.",
                            "After you fix the cause",
                            """
                            If the message names a file and an offset, the data is corrupt or the disk has a bad sector.
                            A cluster node immediately checks the segment, as does a single server if the segment is sealed. If the partition then goes offline, see [Corruption](../operate/corruption.md).

                            While [cold storage](../operate/cold-storage.md) is unavailable, every command that needs an event from cold storage returns `READERR`.
                            That includes appends, trims, retention policies and Redis Streams consumer groups.

                            In the reply of a transaction that has stored its events, `READERR` replaces `TRYAGAIN`, `CLUSTERDOWN`, `MAILBOXFULL` and `ACTORSTOPPED`.
                            The different code keeps client libraries from retrying the stored transaction.
                            """),
                    new Code(
                            "TIMEOUT",
                            "A consumer group member was silent for too long and lost its"
                                    + " partitions.",
                            "Subscribe again",
                            """
                            The server sends this code in an `error` push when a member with unacknowledged events sends no command for `group.member_timeout_ms`.
                            The other members receive the events. Send `PING` during long work. See [Consumer groups](../develop/consumer-groups.md).

                            This server never answers an append with `TIMEOUT`. Treat a timeout in your client like [`UNKNOWN`](#unknown).
                            """),
                    new Code(
                            "TRYAGAIN",
                            "The partition or another resource is temporarily unavailable.",
                            BY_ENUM,
                            """
                            Besides the cases below, the server returns `TRYAGAIN` if a consumer group or a retention policy is being changed concurrently, or if a node has not loaded the users yet.
                            """),
                    new Code(
                            "UNACKED",
                            "A consumer group could miss an event that a trim would remove.",
                            "After the remedy in the message",
                            """
                            Nothing was removed. See [Consumers and deleted events](../concepts/deleting-events.md#consumers-and-deleted-events).
                            """),
                    new Code(
                            "UNKNOWN",
                            "The partition lost its leader during the append.",
                            BY_ENUM,
                            """
                            A Redis Streams group command also returns `UNKNOWN` if its request is stored but the node cannot read the result. Entries that the command delivered are then in the pending list of the consumer.
                            """),
                    new Code(
                            "WRITEERR",
                            "The disk failed or filled up during the append.",
                            BY_ENUM,
                            ""),
                    new Code(
                            "WRONGPASS",
                            "The user name or password is wrong, or the user is disabled.",
                            NO,
                            "After repeated failures, the server temporarily rejects logins from"
                                    + " the client's address with `ERR`."),
                    new Code(
                            "WRONGTYPE",
                            "`GET` named a stream.",
                            NO,
                            "Read the stream with `ESCAN` or `XRANGE`."),
                    new Code(
                            "WRONGVER",
                            "The stream is not at the expected version.",
                            "After you reread the stream",
                            ""));

    private static final StreamId STREAM = StreamId.of("order-1");
    private static final PartitionKey KEY = STREAM.defaultPartitionKey();
    private static final EventId ID =
            EventId.of(UUID.fromString("0191e2a4-7c3b-7d10-8a5e-3f2b6c9d1e04"));
    private static final String REASON = "<reason>";
    private static final long MB = 1 << 20;

    static final List<Example> EXAMPLES =
            List.of(
                    new Example(
                            new Failure.ShuttingDown(),
                            "Reconnect to another node, or wait for the restart, and send the"
                                    + " command again."),
                    new Example(
                            new Failure.PartitionFailed(7, REASON),
                            "The reason is usually corruption of acknowledged events, with a file"
                                + " and an offset. See [Corruption](../operate/corruption.md)."),
                    new Example(
                            new Failure.DiskFull(30 * MB),
                            "The disk is full. Free some disk space, and appends resume"
                                    + " automatically. See [Capacity](../operate/capacity.md)."),
                    new Example(
                            new Failure.AllocationFailed(0, REASON),
                            "The disk has free space, but the server could not allocate it. Typical"
                                    + " reasons are an I/O error, a quota and too many open files."
                                    + " Appends resume automatically when you remove the cause."),
                    new Example(
                            new Failure.IndexingFailed(0, REASON),
                            "The server cannot write index files and has no memory for more"
                                + " unwritten indexes. Appends resume automatically when you remove"
                                + " the cause."),
                    new Example(
                            new Failure.TransactionTooLarge(300 * MB, 256 * MB),
                            "The events of one append must fit into one segment"
                                    + " (`segment.size_bytes`), or in a cluster into a quarter of a"
                                    + " segment. Split the append."),
                    new Example(
                            new Failure.PartitionKeyConflict(
                                    KEY, StreamId.of("order-2").defaultPartitionKey()),
                            "The stream already exists in this partition with a different partition"
                                    + " key. Use the same key for every append to a stream."),
                    new Example(
                            new Failure.MemoryFull(300 * MB, 256 * MB),
                            "The command alone needs more memory than all clients together may use."
                                    + " Send a smaller command, or raise `limits.memory_bytes`."),
                    new Example(
                            new Failure.TooManySubscriptions(100_000),
                            "The subscriptions on this server follow too many streams and"
                                    + " partitions in total. Close some subscriptions."),
                    new Example(
                            new Failure.EventIdConflict(ID, STREAM, 3),
                            "Use a new `EVENT_ID` for each new event. When you retry an append,"
                                + " send the same content as the first time, including the due time"
                                + " of a deadline in the same transaction. The message also names"
                                + " what differs."),
                    new Example(
                            new Failure.InvalidArgument(REASON),
                            "The message names the argument and the expected form, and quotes up to"
                                    + " 64 bytes of an unexpected value. Correct the command."),
                    new Example(
                            new Failure.NoSuchPartition(40, 32),
                            "Partition ids range from 0 to `partition.count` minus 1."),
                    new Example(
                            new Failure.MailboxFull(0),
                            "A bounded queue is full. The `cause` label of"
                                + " `sierradb_appends_backpressure_total` shows which: appends that"
                                + " wait for the bucket's writer (`writer_queue`) or for the"
                                + " partition's leader (`router_queue`), entries that await a"
                                + " quorum (`uncommitted`), indexes that wait to be written"
                                + " (`indexing`), or tombstones that await compaction"
                                + " (`tombstones`). Reads get a similar error when their queue is"
                                + " full."),
                    new Example(
                            new Failure.MemoryFull(MB, 256 * MB),
                            "Clients have used most of `limits.memory_bytes`. Large commands and"
                                    + " replies are [rejected first](limits.md#overload). The"
                                    + " memory is released as commands complete and clients read"
                                    + " their replies."),
                    new Example(
                            new Failure.NoSuchSubscription(),
                            "The subscription id is unknown, or the subscription has ended. A"
                                    + " missing consumer group or retention policy has a similar"
                                    + " message."),
                    new Example(
                            new Failure.ReadFailed(REASON),
                            "The reason says which data the server could not read."),
                    new Example(
                            new Failure.NoLeader(7),
                            "The partition has no quorum, or a leader election is in progress. The"
                                    + " server has already waited for `cluster.append_timeout_ms`."
                                    + " Check the nodes with `sierradb cluster status`."),
                    new Example(
                            new Failure.NoMajority(),
                            "The node cannot confirm that it has all acknowledged events. Check the"
                                + " nodes with `sierradb cluster status`. To read the events of the"
                                + " last surviving node, send `READONLY`, or set `cluster.reads` if"
                                + " the store has logins."),
                    new Example(
                            new Failure.UnconfirmedUsers(),
                            "The node may have missed a change of the users. `PING`, `INFO`,"
                                + " `sierradb cluster status` and the recovery commands [still"
                                + " work](../operate/permissions.md#users-on-a-node-that-is-cut-off)."
                                + " A login with a wrong password also gets this error."),
                    new Example(
                            new Failure.AwaitingReplicas(7),
                            "A restored cluster [accepts"
                                + " appends](../operate/disaster-recovery.md#if-only-one-node-is-available)"
                                + " once a majority of each partition's replicas have the events."),
                    new Example(
                            new Failure.Sealed(),
                            "The store has [learned of its"
                                + " replacement](../operate/disaster-recovery.md#stop-the-old-region)."
                                + " Reads, exports, erasures and changes to users still work."),
                    new Example(
                            new Failure.PartitionUnreachable(7),
                            "This node has no replica of the partition and cannot reach a node that"
                                    + " has one, or this node is fenced after a restore. Check the"
                                    + " nodes with `sierradb cluster status`."),
                    new Example(
                            new Failure.PartitionLoading(0, 40),
                            "The server is rebuilding missing indexes after startup. The partitions"
                                    + " of other buckets are available."),
                    new Example(
                            new Failure.ListIncomplete(0, 12),
                            "`ESTREAMS` and `ECOUNT` are unavailable until the server has built its"
                                + " list of streams, which it does once for a store without that"
                                + " list. Other commands work."),
                    new Example(
                            new Failure.OutcomeUnknown(7),
                            "The append may or may not be committed. Send it again with the same"
                                    + " `EVENT_ID` and partition key, to any node. The events are"
                                    + " stored exactly once."),
                    new Example(
                            new Failure.WriteDelayed(0),
                            "The disk filled up during the write. Free some disk space, then retry"
                                    + " with the same `EVENT_ID`."),
                    new Example(
                            new Failure.WriteFailed(0, REASON),
                            "A write or a sync failed, so the server cannot trust the page cache."
                                + " Check for disk errors (`dmesg`), restart the server, then retry"
                                + " with the same `EVENT_ID`."),
                    new Example(
                            new Failure.WrongExpectedVersion(
                                    STREAM,
                                    KEY,
                                    new ExpectedVersion.Exactly(2),
                                    new CurrentVersion(3)),
                            "The optimistic concurrency check failed, usually because another"
                                + " writer appended first. Read the new events, decide again, and"
                                + " append with the current version. The format of this message is"
                                + " stable, so clients may parse it."));

    private ErrorCatalog() {}
}
