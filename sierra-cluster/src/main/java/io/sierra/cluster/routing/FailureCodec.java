package io.sierra.cluster.routing;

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
import io.sierra.protocol.version.CurrentVersion;

/**
 * Encodes failures with all their details, so that a client gets the same error from any node.
 * Never reuse a code, because nodes of different releases communicate during an upgrade.
 */
final class FailureCodec {
    private FailureCodec() {}

    static void write(Failure failure, MessageWriter out) {
        switch (failure) {
            case InvalidArgument(var problem) -> out.code(1).text(problem);
            case WrongExpectedVersion(var stream, var key, var expected, var actual) ->
                    out.code(2)
                            .streamId(stream)
                            .partitionKey(key)
                            .expectedVersion(expected)
                            .int64(actual.streamVersion());
            case EventIdConflict(var id, var stream, var version) ->
                    out.code(3).eventId(id).streamId(stream).number(version);
            case PartitionKeyConflict(var expected, var actual) ->
                    out.code(4).partitionKey(expected).partitionKey(actual);
            case TransactionTooLarge(var length, var max) -> out.code(5).number(length).number(max);
            case DiskFull(var usable) -> out.code(6).number(usable);
            case AllocationFailed(var bucket, var reason) ->
                    out.code(7).number(bucket).text(reason);
            case IndexingFailed(var bucket, var reason) -> out.code(8).number(bucket).text(reason);
            case MemoryFull(var needed, var limit) -> out.code(9).number(needed).number(limit);
            case MailboxFull(var bucket) -> out.code(10).number(bucket);
            case NoSuchPartition(var partition, var count) ->
                    out.code(11).number(partition).number(count);
            case PartitionFailed(var partition, var reason) ->
                    out.code(12).number(partition).text(reason);
            case PartitionLoading(var bucket, var percent) ->
                    out.code(13).number(bucket).number(percent);
            case WriteFailed(var bucket, var reason) -> out.code(14).number(bucket).text(reason);
            case WriteDelayed(var bucket) -> out.code(15).number(bucket);
            case NoLeader(var partition) -> out.code(16).number(partition);
            case OutcomeUnknown(var partition) -> out.code(17).number(partition);
            case ReadFailed(var reason) -> out.code(18).text(reason);
            case NoSuchSubscription() -> out.code(19);
            case TooManySubscriptions(var max) -> out.code(20).number(max);
            case ShuttingDown() -> out.code(21);
            case PartitionUnreachable(var partition) -> out.code(22).number(partition);
            case ListIncomplete(var bucket, var segments) ->
                    out.code(23).number(bucket).number(segments);
            case NoMajority() -> out.code(24);
            case UnconfirmedUsers() -> out.code(25);
            case AwaitingReplicas(var partition) -> out.code(26).number(partition);
            case Sealed() -> out.code(27);
        }
    }

    static Failure read(MessageReader in) {
        int code = in.code();
        return switch (code) {
            case 1 -> new InvalidArgument(in.text());
            case 2 ->
                    new WrongExpectedVersion(
                            in.streamId(),
                            in.partitionKey(),
                            in.expectedVersion(),
                            new CurrentVersion(in.int64()));
            case 3 -> new EventIdConflict(in.eventId(), in.streamId(), in.number());
            case 4 -> new PartitionKeyConflict(in.partitionKey(), in.partitionKey());
            case 5 -> new TransactionTooLarge(in.number(), in.number());
            case 6 -> new DiskFull(in.number());
            case 7 -> new AllocationFailed(in.smallNumber(), in.text());
            case 8 -> new IndexingFailed(in.smallNumber(), in.text());
            case 9 -> new MemoryFull(in.number(), in.number());
            case 10 -> new MailboxFull(in.smallNumber());
            case 11 -> new NoSuchPartition(in.smallNumber(), in.smallNumber());
            case 12 -> new PartitionFailed(in.smallNumber(), in.text());
            case 13 -> new PartitionLoading(in.smallNumber(), in.smallNumber());
            case 14 -> new WriteFailed(in.smallNumber(), in.text());
            case 15 -> new WriteDelayed(in.smallNumber());
            case 16 -> new NoLeader(in.smallNumber());
            case 17 -> new OutcomeUnknown(in.smallNumber());
            case 18 -> new ReadFailed(in.text());
            case 19 -> new NoSuchSubscription();
            case 20 -> new TooManySubscriptions(in.smallNumber());
            case 21 -> new ShuttingDown();
            case 22 -> new PartitionUnreachable(in.smallNumber());
            case 23 -> new ListIncomplete(in.smallNumber(), in.smallNumber());
            case 24 -> new NoMajority();
            case 25 -> new UnconfirmedUsers();
            case 26 -> new AwaitingReplicas(in.smallNumber());
            case 27 -> new Sealed();
            default -> throw MessageReader.unknown("failure", code);
        };
    }
}
