package io.sierra.server.commands.workers;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.streams.Entry;
import io.sierra.server.streams.GroupCall;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.Outcome;
import io.sierra.server.streams.Round;
import io.sierra.server.streams.StreamGroup;
import io.sierra.server.streams.StreamGroups;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code XACK <stream_id> <group> <id> …}: acknowledges entries. Inside a transaction, the
 * acknowledgement is stored atomically with the other events.
 */
public final class AckCommand extends WorkerCommand {
    @Override
    public @Nullable String insteadInTransaction() {
        return null;
    }

    /** The command adds itself to the transaction, once the group has built its event. */
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        List<Entry> entries = new ArrayList<>();
        while (!words.atEnd()) {
            entries.add(entryOf(EntryId.take(words)));
        }
        GroupRequest.Acknowledge request = new GroupRequest.Acknowledge(group, entries);
        if (client.transaction().isOpen()) {
            return new Request.Now(() -> prepare(stream, request, words.request(), client));
        }
        return request(
                stream,
                client,
                GroupCallReply.Kind.PIPELINED,
                reply -> new AckCall(reply, request));
    }

    private static void prepare(
            StreamId stream, GroupRequest.Acknowledge request, Arguments words, Client client) {
        CommandEntry command = (CommandEntry) Objects.requireNonNull(client.current());
        StreamGroups groups = client.commands().streamGroups();
        client.async()
                .begin(run ->
                        groups.submit(
                                stream,
                                new GroupCall() {
                                    @Override
                                    public void answer(Round round) {
                                        Command.Append append =
                                                round.groups()
                                                        .acknowledgement(
                                                                request.group(), request.entries());
                                        Consumer<@Nullable Appended> answer =
                                                appended -> {
                                                    if (appended == null) {
                                                        client.reply().integer(0);
                                                    } else {
                                                        long version =
                                                                appended.events()
                                                                        .getFirst()
                                                                        .streamVersion();
                                                        groups.submit(
                                                                stream,
                                                                new StoredAckCall(
                                                                        begin(
                                                                                client,
                                                                                GroupCallReply.Kind
                                                                                        .PIPELINED),
                                                                        request,
                                                                        version));
                                                    }
                                                };
                                        run.goOn(() ->
                                                client.transaction()
                                                        .addPrepared(
                                                                command, words, append, answer));
                                    }

                                    @Override
                                    public void fail(String error) {
                                        run.goOn(() -> client.transaction().refuse(error));
                                    }
                                }));
    }

    private static boolean isAnyPending(GroupRequest.Acknowledge request, Round round) {
        StreamGroup group = round.groups().group(request.group());
        return group != null
                && request.entries().stream()
                        .anyMatch(entry -> group.pending().find(entry) != null);
    }

    private static final class AckCall extends SingleReplyCall {
        private final GroupRequest.Acknowledge request;

        AckCall(GroupCallReply reply, GroupRequest.Acknowledge request) {
            super(reply);
            this.request = request;
        }

        @Override
        public boolean needsLatest() {
            return false;
        }

        @Override
        public @Nullable GroupRequest plan(Round round) {
            return isAnyPending(request, round) ? request : null;
        }

        @Override
        public boolean answer(Round round, Outcome outcome) throws IOException {
            reply.send(out -> out.integer(outcome.count()));
            return true;
        }

        @Override
        public void answer(Round round) throws IOException {
            reply.send(out -> out.integer(0));
        }
    }

    /**
     * Replies with the number of entries that a transaction acknowledged. If the transaction was a
     * deduplicated retry, also acknowledges the entries that are pending again.
     */
    private static final class StoredAckCall implements GroupCall {
        private final GroupCallReply reply;
        private final GroupRequest.Acknowledge request;
        private final long version;

        StoredAckCall(GroupCallReply reply, GroupRequest.Acknowledge request, long version) {
            this.reply = reply;
            this.request = request;
            this.version = version;
        }

        @Override
        public @Nullable GroupRequest plan(Round round) {
            StreamGroup group = round.groups().group(request.group());
            boolean isRewound = group != null && group.epoch() > version;
            return !isRewound && isAnyPending(request, round) ? request : null;
        }

        @Override
        public boolean answer(Round round, Outcome outcome) throws IOException {
            reply.send(out -> out.integer(outcome.count()));
            return true;
        }

        @Override
        public void answer(Round round) throws IOException {
            Long known = round.groups().acknowledgedAt(version);
            long count = known == null ? request.entries().stream().distinct().count() : known;
            reply.send(out -> out.integer(count));
        }

        @Override
        public void fail(String error) {
            reply.refuse(ErrorReplies.besideStored(error));
        }
    }
}
