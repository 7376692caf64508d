package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequest.GiveBack;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.TrackedEntry;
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
 * {@code XNACK <stream_id> <group> SILENT|FAIL|FATAL IDS <n> <id> … [RETRYCOUNT <n>] [FORCE]}:
 * releases pending entries, so that other consumers can claim them immediately.
 */
final class NackCommand extends AbstractStreamGroupCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        boolean isSilent = words.takeKeyword("SILENT");
        boolean isFatal = !isSilent && words.takeKeyword("FATAL");
        if (!isSilent && !isFatal && !words.takeKeyword("FAIL")) {
            throw new CommandRejectedException("ERR mode must be SILENT, FAIL, or FATAL");
        }
        long heldBytes = reserveIds(words, client);
        List<TrackedEntry> entries = List.of();
        long deliveries = isFatal ? GiveBack.FATAL : GroupRequest.NONE;
        boolean isForced = false;
        while (!words.atEnd()) {
            if (takeOption(words, "IDS")) {
                entries = takeIds(words);
            } else if (words.takeKeyword("FORCE")) {
                isForced = true;
            } else if (takeOption(words, "RETRYCOUNT")) {
                deliveries = takeNumber(words, NO_INTEGER);
                if (deliveries < 0) {
                    throw new CommandRejectedException(
                            "ERR Invalid RETRYCOUNT value, must be >= 0");
                }
            } else {
                throw new CommandRejectedException(
                        "ERR Unrecognized XNACK option '%s'"
                                .formatted(
                                        TextExcerpt.of(words.request().bytes(words.position()))));
            }
        }
        if (entries.isEmpty()) {
            throw new CommandRejectedException("ERR syntax error, expected IDS keyword");
        }
        GiveBack nack = new GiveBack(group, entries, deliveries, isSilent);
        boolean forces = isForced;
        return request(
                stream,
                client,
                GroupCallReply.Kind.EXCLUSIVE,
                heldBytes,
                reply -> new NackCall(reply, nack, forces));
    }

    private static List<TrackedEntry> takeIds(ArgumentCursor words) {
        String notPositive = "ERR numids must be a positive integer";
        long count = takeNumber(words, notPositive);
        if (count < 1 || count > words.remaining()) {
            throw new CommandRejectedException(
                    count < 1 ? notPositive : "ERR number of IDs doesn't match numids");
        }
        List<TrackedEntry> entries = new ArrayList<>();
        while (entries.size() < count) {
            entries.add(entryOf(EntryId.take(words)));
        }
        return entries;
    }

    private static final class NackCall extends SingleReplyCall {
        private final GiveBack nack;
        private final boolean isForced;

        NackCall(GroupCallReply reply, GiveBack nack, boolean isForced) {
            super(reply);
            this.nack = nack;
            this.isForced = isForced;
        }

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
            StreamGroup group = round.groups().group(nack.group());
            if (group == null) {
                return null;
            }
            List<TrackedEntry> entries =
                    isForced
                            ? round.groups().stream().resolveEntrySizes(nack.entries())
                            : nack.entries();
            return entries.stream()
                            .anyMatch(entry ->
                                    entry.size() > 0 || group.pending().find(entry) != null)
                    ? new GiveBack(nack.group(), entries, nack.deliveries(), nack.undoesDelivery())
                    : null;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            if (!outcome.isRejected()) {
                reply.send(out -> out.writeInteger(outcome.count()));
            }
            return !outcome.isRejected();
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            var _ = existing(round, nack.group());
            reply.send(out -> out.writeInteger(0));
        }
    }
}
