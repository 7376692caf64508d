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
            case InvalidArgument(var problem) -> out.writeTypeCode(1).writeString(problem);
            case WrongExpectedVersion(var stream, var key, var expected, var actual) ->
                    out.writeTypeCode(2)
                            .writeStreamId(stream)
                            .writePartitionKey(key)
                            .writeExpectedVersion(expected)
                            .writeLong(actual.streamVersion());
            case EventIdConflict(var id, var stream, var version) ->
                    out.writeTypeCode(3)
                            .writeEventId(id)
                            .writeStreamId(stream)
                            .writeVarLong(version);
            case PartitionKeyConflict(var expected, var actual) ->
                    out.writeTypeCode(4).writePartitionKey(expected).writePartitionKey(actual);
            case TransactionTooLarge(var length, var max) ->
                    out.writeTypeCode(5).writeVarLong(length).writeVarLong(max);
            case DiskFull(var usable) -> out.writeTypeCode(6).writeVarLong(usable);
            case AllocationFailed(var bucket, var reason) ->
                    out.writeTypeCode(7).writeVarLong(bucket).writeString(reason);
            case IndexingFailed(var bucket, var reason) ->
                    out.writeTypeCode(8).writeVarLong(bucket).writeString(reason);
            case MemoryFull(var needed, var limit) ->
                    out.writeTypeCode(9).writeVarLong(needed).writeVarLong(limit);
            case MailboxFull(var bucket) -> out.writeTypeCode(10).writeVarLong(bucket);
            case NoSuchPartition(var partition, var count) ->
                    out.writeTypeCode(11).writeVarLong(partition).writeVarLong(count);
            case PartitionFailed(var partition, var reason) ->
                    out.writeTypeCode(12).writeVarLong(partition).writeString(reason);
            case PartitionLoading(var bucket, var percent) ->
                    out.writeTypeCode(13).writeVarLong(bucket).writeVarLong(percent);
            case WriteFailed(var bucket, var reason) ->
                    out.writeTypeCode(14).writeVarLong(bucket).writeString(reason);
            case WriteDelayed(var bucket) -> out.writeTypeCode(15).writeVarLong(bucket);
            case NoLeader(var partition) -> out.writeTypeCode(16).writeVarLong(partition);
            case OutcomeUnknown(var partition) -> out.writeTypeCode(17).writeVarLong(partition);
            case ReadFailed(var reason) -> out.writeTypeCode(18).writeString(reason);
            case NoSuchSubscription() -> out.writeTypeCode(19);
            case TooManySubscriptions(var max) -> out.writeTypeCode(20).writeVarLong(max);
            case ShuttingDown() -> out.writeTypeCode(21);
            case PartitionUnreachable(var partition) ->
                    out.writeTypeCode(22).writeVarLong(partition);
            case ListIncomplete(var bucket, var segments) ->
                    out.writeTypeCode(23).writeVarLong(bucket).writeVarLong(segments);
            case NoMajority() -> out.writeTypeCode(24);
            case UnconfirmedUsers() -> out.writeTypeCode(25);
            case AwaitingReplicas(var partition) -> out.writeTypeCode(26).writeVarLong(partition);
            case Sealed() -> out.writeTypeCode(27);
        }
    }

    static Failure read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case 1 -> new InvalidArgument(in.readString());
            case 2 ->
                    new WrongExpectedVersion(
                            in.readStreamId(),
                            in.readPartitionKey(),
                            in.readExpectedVersion(),
                            new CurrentVersion(in.readLong()));
            case 3 -> new EventIdConflict(in.readEventId(), in.readStreamId(), in.readVarLong());
            case 4 -> new PartitionKeyConflict(in.readPartitionKey(), in.readPartitionKey());
            case 5 -> new TransactionTooLarge(in.readVarLong(), in.readVarLong());
            case 6 -> new DiskFull(in.readVarLong());
            case 7 -> new AllocationFailed(in.readVarInt(), in.readString());
            case 8 -> new IndexingFailed(in.readVarInt(), in.readString());
            case 9 -> new MemoryFull(in.readVarLong(), in.readVarLong());
            case 10 -> new MailboxFull(in.readVarInt());
            case 11 -> new NoSuchPartition(in.readVarInt(), in.readVarInt());
            case 12 -> new PartitionFailed(in.readVarInt(), in.readString());
            case 13 -> new PartitionLoading(in.readVarInt(), in.readVarInt());
            case 14 -> new WriteFailed(in.readVarInt(), in.readString());
            case 15 -> new WriteDelayed(in.readVarInt());
            case 16 -> new NoLeader(in.readVarInt());
            case 17 -> new OutcomeUnknown(in.readVarInt());
            case 18 -> new ReadFailed(in.readString());
            case 19 -> new NoSuchSubscription();
            case 20 -> new TooManySubscriptions(in.readVarInt());
            case 21 -> new ShuttingDown();
            case 22 -> new PartitionUnreachable(in.readVarInt());
            case 23 -> new ListIncomplete(in.readVarInt(), in.readVarInt());
            case 24 -> new NoMajority();
            case 25 -> new UnconfirmedUsers();
            case 26 -> new AwaitingReplicas(in.readVarInt());
            case 27 -> new Sealed();
            default -> throw MessageReader.unknownCodeError("failure", code);
        };
    }
}
