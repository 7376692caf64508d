package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupCall;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.AsyncCommand;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.TransactionalCommand;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code XACK <stream_id> <group> <id> …}: acknowledges entries. In a transaction that appends
 * events, the acknowledgement is stored atomically with those events.
 */
final class AckCommand extends AbstractStreamGroupCommand {
    /** Approximate memory use of an XACK in a transaction, excluding its arguments and ids. */
    private static final int QUEUED_BYTES = 1024;

    @Override
    public @Nullable String transactionRejectionHint() {
        return null;
    }

    /** The command adds itself to the transaction, once the group has built its event. */
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        long heldBytes = reserveIds(words, client);
        List<TrackedEntry> entries = new ArrayList<>();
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
            CommandDispatcher client)
            implements TransactionalCommand {
        /** Lets the group build the event, and then joins the transaction. */
        void prepare() {
            CommandEntry command = (CommandEntry) Objects.requireNonNull(client.currentCommand());
            client.asyncCommand()
                    .begin(run ->
                            client.commands()
                                    .streamGroups()
                                    .submit(stream, new PrepareCall(command, run)));
        }

        @Override
        public void writeReply(@Nullable Appended appended) {
            if (appended == null) {
                client.replyWriter().writeInteger(0);
            } else {
                long version = appended.events().getFirst().streamVersion();
                client.commands()
                        .streamGroups()
                        .submit(stream, new StoredAckCall(newReply(), request, version));
            }
        }

        @Override
        public void runWithoutClientEvents() {
            InFlightGroupCalls.of(client)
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
            public void reply(CallBatch round) {
                Command.Append append =
                        round.groups().buildAckAppend(request.group(), request.entries());
                run.complete(() ->
                        client.transaction()
                                .queuePreparedCommand(command, words, append, QueuedAck.this));
            }

            @Override
            public void fail(String error) {
                run.complete(() -> client.transaction().reject(error));
            }
        }
    }

    private static boolean isAnyPending(GroupRequest.Acknowledge request, CallBatch round) {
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
        public boolean needsReadBarrier() {
            return false;
        }

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) {
            return isAnyPending(request, round) ? request : null;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            reply.send(out -> out.writeInteger(outcome.count()));
            return true;
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            reply.send(out -> out.writeInteger(0));
        }
    }

    /**
     * Replies with the number of entries that a transaction acknowledged. If the transaction was a
     * deduplicated retry, also acknowledges the entries that are pending again.
     */
    private record StoredAckCall(
            GroupCallReply reply, GroupRequest.Acknowledge request, long version)
            implements GroupCall {

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) {
            StreamGroup group = round.groups().group(request.group());
            boolean isRewound = group != null && group.epoch() > version;
            return !isRewound && isAnyPending(request, round) ? request : null;
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            reply.send(out -> out.writeInteger(outcome.count()));
            return true;
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            Long known = round.groups().acknowledgedCountAt(version);
            long count = known == null ? request.entries().stream().distinct().count() : known;
            reply.send(out -> out.writeInteger(count));
        }

        @Override
        public void fail(String error) {
            reply.reject(ErrorReplies.afterCommittedTransaction(error));
        }
    }
}
