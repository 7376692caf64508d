package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.DeliveryLimit;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code XAUTOCLAIM <stream_id> <group> <consumer> <min-idle-ms> <start> [COUNT <n>] [JUSTID]}:
 * claims the pending entries that have been idle long enough.
 */
final class AutoClaimCommand extends AbstractStreamGroupCommand {
    private static final long DEFAULT_COUNT = 100;
    private static final String BAD_COUNT = "ERR COUNT must be > 0";

    private record AutoClaimArguments(
            String group,
            String consumer,
            long minIdleMillis,
            PendingRangeBound start,
            DeliveryLimit limit,
            boolean isJustId) {}

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        String consumer = takeName(words, "consumer");
        long minIdleMillis =
                Math.max(0, takeNumber(words, "ERR Invalid min-idle-time argument for XAUTOCLAIM"));
        PendingRangeBound start = PendingRangeBound.takeStart(words);
        long count = DEFAULT_COUNT;
        boolean isJustId = false;
        while (!words.atEnd()) {
            if (takeOption(words, "COUNT")) {
                count = takeNumber(words, BAD_COUNT);
                if (count < 1) {
                    throw new CommandRejectedException(BAD_COUNT);
                }
            } else if (words.takeKeyword("JUSTID")) {
                isJustId = true;
            } else {
                throw new CommandRejectedException(SYNTAX_ERROR);
            }
        }
        long pageBytes =
                isJustId
                        ? Long.MAX_VALUE
                        : client.connectionServices().options().reads().pageBytes();
        AutoClaimArguments args =
                new AutoClaimArguments(
                        group,
                        consumer,
                        minIdleMillis,
                        start,
                        DeliveryLimit.of(count, pageBytes),
                        isJustId);
        return request(stream, client, reply -> new AutoClaimCall(reply, args));
    }

    private static final class AutoClaimCall extends SingleReplyCall {
        private final AutoClaimArguments args;

        AutoClaimCall(GroupCallReply reply, AutoClaimArguments args) {
            super(reply);
            this.args = args;
        }

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
            LoadedConsumerGroups groups = round.groups();
            StreamGroup group = groups.group(args.group());
            if (group == null) {
                return null;
            }
            long first = args.start().first(groups.stream(), group.pending());
            boolean changes =
                    !group.consumers().containsKey(args.consumer())
                            || group.pending()
                                    .claimableFrom(
                                            first,
                                            round.nowMillis(),
                                            args.minIdleMillis(),
                                            !groups.parks())
                                    .iterator()
                                    .hasNext();
            return changes
                    ? new GroupRequest.AutoClaim(
                            args.group(),
                            args.consumer(),
                            args.limit(),
                            first,
                            args.minIdleMillis(),
                            /* isDelivery= */ !args.isJustId())
                    : null;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            if (!outcome.isRejected()) {
                send(round, outcome.deliveries(), outcome.cursor());
            }
            return !outcome.isRejected();
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            var _ = existing(round, args.group());
            round.groups().onPoll(args.group(), args.consumer(), round.nowMillis());
            send(round, List.of(), /* cursor= */ null);
        }

        private void send(
                CallBatch round,
                List<GroupRequestResult.Delivery> deliveries,
                @Nullable TrackedEntry cursor)
                throws IOException {
            DeliveredEntryWriter entries =
                    new DeliveredEntryWriter(
                            deliveries,
                            args.isJustId()
                                    ? DeliveredEntryWriter.Form.ID
                                    : DeliveredEntryWriter.Form.ENTRY);
            reply.send(out -> {
                out.writeArrayHeader(3);
                out.writeBulkString(cursor == null ? EntryId.MIN.toString() : cursor.id());
                entries.write(round.groups(), args.group(), reply, out);
                out.writeArray(entries.deleted(), entry -> out.writeBulkString(entry.id()));
            });
        }
    }
}
