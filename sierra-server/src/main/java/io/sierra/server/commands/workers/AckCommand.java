package io.sierra.server.commands.workers;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.commands.AsyncCommand;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.PreparedCommand;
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
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code XACK <stream_id> <group> <id> …}: acknowledges entries. In a transaction that appends
 * events, the acknowledgement is stored atomically with those events.
 */
public final class AckCommand extends WorkerCommand {
    /** Approximate memory use of an XACK in a transaction, excluding its arguments and ids. */
    private static final int QUEUED_BYTES = 1024;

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
        long heldBytes = reserveIds(words, client);
        List<Entry> entries = new ArrayList<>();
        while (!words.atEnd()) {
            entries.add(entryOf(EntryId.take(words)));
        }
        GroupRequest.Acknowledge request = new GroupRequest.Acknowledge(group, entries);
        if (client.transaction().isOpen()) {
            return new Request.Now(
                    new QueuedAck(
                                    stream,
                                    request,
                                    words.request(),
                                    heldBytes + QUEUED_BYTES,
                                    client)
                            ::prepare);
        }
        return request(
                stream,
                client,
                GroupCallReply.Kind.PIPELINED,
                heldBytes,
                reply -> new AckCall(reply, request));
    }

    /** An XACK between MULTI and EXEC. */
    private record QueuedAck(
            StreamId stream,
            GroupRequest.Acknowledge request,
            Arguments words,
            long heldBytes,
            Client client)
            implements PreparedCommand {
        /** Lets the group build the event, and then joins the transaction. */
        void prepare() {
            CommandEntry command = (CommandEntry) Objects.requireNonNull(client.current());
            client.async()
                    .begin(run ->
                            client.commands()
                                    .streamGroups()
                                    .submit(stream, new PrepareCall(command, run)));
        }

        @Override
        public void answer(@Nullable Appended appended) {
            if (appended == null) {
                client.reply().integer(0);
            } else {
                long version = appended.events().getFirst().streamVersion();
                client.commands()
                        .streamGroups()
                        .submit(stream, new StoredAckCall(newReply(), request, version));
            }
        }

        @Override
        public void runAlone() {
            ClientCalls.of(client)
                    .submitAfterExec(stream, new AckCall(newReply(), request), client);
        }

        private GroupCallReply newReply() {
            return begin(client, GroupCallReply.Kind.PIPELINED, heldBytes);
        }

        private final class PrepareCall implements GroupCall {
            private final CommandEntry command;
            private final AsyncCommand.Run run;

            PrepareCall(CommandEntry command, AsyncCommand.Run run) {
                this.command = command;
                this.run = run;
            }

            @Override
            public void answer(Round round) {
                Command.Append append =
                        round.groups().acknowledgement(request.group(), request.entries());
                run.goOn(() ->
                        client.transaction().addPrepared(command, words, append, QueuedAck.this));
            }

            @Override
            public void fail(String error) {
                run.goOn(() -> client.transaction().refuse(error));
            }
        }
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
