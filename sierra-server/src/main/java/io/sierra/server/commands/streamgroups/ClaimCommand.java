package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.DeliveryLimit;
import io.sierra.consumers.streamgroups.GroupDeliveryPosition;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequest.Claim;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.GroupStreamView;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.consumers.streamgroups.UnackedEntry;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code XCLAIM <stream_id> <group> <consumer> <min-idle-ms> <id> … [IDLE <ms>] [TIME <ms>]
 * [RETRYCOUNT <n>] [FORCE] [JUSTID] [LASTID <id>]}: claims pending entries, including parked
 * entries.
 */
final class ClaimCommand extends AbstractStreamGroupCommand {
    /** The XCLAIM options that follow the ids. */
    private static final class Options {
        long idleMillis;
        long timeMillis = GroupRequest.NONE;
        long deliveries = GroupRequest.NONE;
        boolean isForced;
        boolean isJustId;
        EntryId lastId = EntryId.MIN;

        Options(ArgumentCursor words) {
            while (!words.atEnd()) {
                if (words.takeKeyword("FORCE")) {
                    isForced = true;
                } else if (words.takeKeyword("JUSTID")) {
                    isJustId = true;
                } else if (takeOption(words, "IDLE")) {
                    idleMillis = takeValue(words, "IDLE");
                    timeMillis = GroupRequest.NONE;
                } else if (takeOption(words, "TIME")) {
                    timeMillis = takeValue(words, "TIME");
                    idleMillis = 0;
                } else if (takeOption(words, "RETRYCOUNT")) {
                    deliveries = Math.max(GroupRequest.NONE, takeValue(words, "RETRYCOUNT"));
                } else if (takeOption(words, "LASTID")) {
                    lastId = EntryId.take(words);
                } else {
                    throw new CommandRejectedException(
                            "ERR Unrecognized XCLAIM option '%s'"
                                    .formatted(
                                            TextExcerpt.of(
                                                    words.request().bytes(words.position()))));
                }
            }
        }

        private static long takeValue(ArgumentCursor words, String option) {
            return takeNumber(words, "ERR Invalid " + option + " option argument for XCLAIM");
        }

        /** Returns the delivery time. As in Redis, a negative or future time is replaced by now. */
        long deliveredMillis(long nowMillis) {
            long millis = timeMillis == GroupRequest.NONE ? nowMillis - idleMillis : timeMillis;
            return millis < 0 || millis > nowMillis ? nowMillis : millis;
        }
    }

    private record ClaimArguments(
            String group,
            String consumer,
            long minIdleMillis,
            List<TrackedEntry> entries,
            Options options,
            long replyBytes) {}

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        String consumer = takeName(words, "consumer");
        long minIdleMillis =
                Math.max(0, takeNumber(words, "ERR Invalid min-idle-time argument for XCLAIM"));
        long heldBytes = reserveIds(words, client);
        List<TrackedEntry> entries = new ArrayList<>();
        for (EntryId id = takeId(words); id != null; id = takeId(words)) {
            entries.add(entryOf(id));
        }
        Options options = new Options(words);
        long replyBytes =
                options.isJustId
                        ? Long.MAX_VALUE
                        : ReplySizeLimit.entryBytes(client.connectionServices().options());
        ClaimArguments args =
                new ClaimArguments(group, consumer, minIdleMillis, entries, options, replyBytes);
        return request(
                stream,
                client,
                GroupCallReply.Kind.EXCLUSIVE,
                heldBytes,
                reply -> new ClaimCall(reply, args));
    }

    private static @Nullable EntryId takeId(ArgumentCursor words) {
        byte[] word = words.peekWord();
        EntryId id = word == null ? null : EntryId.parse(word, /* missingVersion= */ 0);
        if (id != null) {
            words.skip();
        }
        return id;
    }

    private static final class ClaimCall extends SingleReplyCall {
        private final ClaimArguments args;

        ClaimCall(GroupCallReply reply, ClaimArguments args) {
            super(reply);
            this.args = args;
        }

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
            StreamGroup group = round.groups().group(args.group());
            if (group == null) {
                return null;
            }
            GroupStreamView stream = round.groups().stream();
            Options options = args.options();
            List<TrackedEntry> entries =
                    options.isForced ? stream.resolveEntrySizes(args.entries()) : args.entries();
            GroupDeliveryPosition atLeast =
                    XGroupCommand.positionAfter(
                            options.lastId, stream, GroupDeliveryPosition.UNKNOWN);
            ReplySizeLimit limit =
                    new ReplySizeLimit(
                            args.replyBytes(), "claim fewer ids at a time, or use JUSTID");
            boolean changes =
                    atLeast.next() > group.position().next()
                            || !group.consumers().containsKey(args.consumer());
            for (TrackedEntry entry : entries) {
                UnackedEntry pending = group.pending().find(entry);
                if (pending == null
                        ? entry.size() > 0
                        : pending.isClaimable(round.nowMillis(), args.minIdleMillis())) {
                    limit.add((pending == null ? entry : pending.entry()).sizeBytes());
                    changes = true;
                }
            }
            return changes
                    ? new Claim(
                            args.group(),
                            args.consumer(),
                            new DeliveryLimit(
                                    entries.size(), DeliveryLimit.of(0, args.replyBytes()).size()),
                            entries,
                            args.minIdleMillis(),
                            options.deliveredMillis(round.nowMillis()),
                            options.deliveries,
                            /* isDelivery= */ !options.isJustId,
                            atLeast)
                    : null;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            if (!outcome.isRejected()) {
                DeliveredEntryWriter entries =
                        new DeliveredEntryWriter(
                                outcome.deliveries(),
                                args.options().isJustId
                                        ? DeliveredEntryWriter.Form.ID
                                        : DeliveredEntryWriter.Form.ENTRY);
                reply.send(out -> entries.write(round.groups(), args.group(), reply, out));
            }
            return !outcome.isRejected();
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            var _ = existing(round, args.group());
            round.groups().onPoll(args.group(), args.consumer(), round.nowMillis());
            reply.send(out -> out.writeArrayHeader(0));
        }
    }
}
