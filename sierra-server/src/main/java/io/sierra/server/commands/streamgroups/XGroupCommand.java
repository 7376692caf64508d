package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupDeliveryPosition;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequest.AddConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.Destroy;
import io.sierra.consumers.streamgroups.GroupRequest.ForgetConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.SetPosition;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.GroupStreamView;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.commands.streams.EntryIdResolver;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates, repositions and deletes Redis Streams consumer groups and their consumers: {@code XGROUP
 * CREATE <stream_id> <group> <id|$> [MKSTREAM] [ENTRIESREAD <n>]}, {@code SETID <stream_id> <group>
 * <id|$> [ENTRIESREAD <n>]}, {@code DESTROY <stream_id> <group>}, {@code DESTROYALL <stream_id>},
 * and {@code CREATECONSUMER} or {@code DELCONSUMER <stream_id> <group> <consumer>}.
 */
final class XGroupCommand extends AbstractStreamGroupCommand {
    private static final String NO_STREAM =
            "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want"
                    + " to use the MKSTREAM option to create an empty stream automatically.";

    private enum Subcommand {
        CREATE,
        SETID,
        DESTROY,
        CREATECONSUMER,
        DELCONSUMER
    }

    /** Builds the request of a subcommand from the current state of the stream. */
    private interface RequestFactory {
        GroupRequest create(GroupStreamView stream) throws IOException;
    }

    private record ParsedSubcommand(
            Subcommand subcommand, String group, boolean makesStream, RequestFactory plan) {}

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        if (words.isHelp()) {
            List<String> lines = words.helpLines();
            return new Request.Now(() -> client.replyWriter().writeBulkStringArray(lines));
        }
        if (words.takeKeyword("DESTROYALL")) {
            requireDestroyPermission(client);
            StreamId stream = takeStreamToChange(words, client);
            return new Request.Follow(List.of(stream), () -> destroyAll(stream, client));
        }
        Subcommand subcommand = takeSubcommand(words);
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        ParsedSubcommand change =
                switch (subcommand) {
                    case CREATE, SETID -> takePosition(words, subcommand, group);
                    case DESTROY -> changeOf(subcommand, new Destroy(group));
                    case CREATECONSUMER ->
                            changeOf(
                                    subcommand,
                                    new AddConsumer(group, takeName(words, "consumer")));
                    case DELCONSUMER ->
                            changeOf(
                                    subcommand,
                                    new ForgetConsumer(group, takeName(words, "consumer")));
                };
        return request(stream, client, reply -> new ChangeCall(reply, change));
    }

    /** Keeps rules such as {@code +xgroup -xgroup|destroy} from allowing the deletion of groups. */
    private static void requireDestroyPermission(CommandDispatcher client) {
        User user = client.permissions().userIfRestricted();
        if (user != null && !user.mayRun("xgroup|destroy")) {
            throw new CommandRejectedException(
                    "NOPERM User %s has no permissions to run the 'xgroup|destroy' command"
                            .formatted(client.permissions().userName()));
        }
    }

    private static void destroyAll(StreamId stream, CommandDispatcher client) {
        StreamGroupManager groups = client.commands().streamGroups();
        GroupCallReply reply =
                begin(
                        client,
                        GroupCallReply.Kind.EXCLUSIVE,
                        client.connection().lastRequestBytes());
        Thread.startVirtualThread(() -> {
            try {
                if (groups.destroyAll(stream)) {
                    reply.send(out -> out.writeSimpleString("OK"));
                } else {
                    reply.reject(NO_STREAM);
                }
            } catch (CommandRejectedException e) {
                reply.reject(e.errorReply());
            } catch (IOException | RuntimeException e) {
                reply.reject(ErrorReplies.of(ReadExceptionMapper.toFailure(e)));
            }
        });
    }

    private static Subcommand takeSubcommand(ArgumentCursor words) {
        for (Subcommand subcommand : Subcommand.values()) {
            if (words.takeKeyword(subcommand.name())) {
                return subcommand;
            }
        }
        throw new CommandRejectedException(
                "ERR unknown subcommand '%s'. Try XGROUP HELP."
                        .formatted(TextExcerpt.of(words.request().bytes(1))));
    }

    private static ParsedSubcommand changeOf(Subcommand subcommand, GroupRequest request) {
        return new ParsedSubcommand(
                subcommand, request.group(), /* makesStream= */ false, _ -> request);
    }

    private static ParsedSubcommand takePosition(
            ArgumentCursor words, Subcommand subcommand, String group) {
        boolean isNew = subcommand == Subcommand.CREATE;
        boolean isAtEnd = words.takeKeyword("$") || (!isNew && words.takeKeyword("+"));
        EntryId id =
                isAtEnd
                        ? EntryId.MAX
                        : !isNew && words.takeKeyword("-") ? EntryId.MIN : EntryId.take(words);
        boolean makesStream = false;
        long given = GroupDeliveryPosition.UNKNOWN;
        while (!words.atEnd()) {
            if (isNew && words.takeKeyword("MKSTREAM")) {
                makesStream = true;
            } else if (takeOption(words, "ENTRIESREAD")) {
                given = takeNumber(words, NO_INTEGER);
                if (given < GroupDeliveryPosition.UNKNOWN) {
                    throw new CommandRejectedException(
                            "ERR value for ENTRIESREAD must be positive or -1");
                }
            } else {
                throw new CommandRejectedException(
                        "ERR unknown subcommand or wrong number of arguments for '%s'. Try XGROUP HELP."
                                .formatted(TextExcerpt.of(words.request().bytes(1))));
            }
        }
        long entriesRead = given;
        return new ParsedSubcommand(
                subcommand,
                group,
                makesStream,
                stream -> {
                    GroupDeliveryPosition position = positionAfter(id, stream, entriesRead);
                    return isNew ? new Create(group, position) : new SetPosition(group, position);
                });
    }

    /** Returns the position of a group that has received all entries up to {@code id}. */
    static GroupDeliveryPosition positionAfter(EntryId id, GroupStreamView stream, long entriesRead)
            throws IOException {
        EntryIdResolver positions = PendingRangeBound.positionsIn(stream);
        long read = Math.min(entriesRead, stream.nextVersion());
        if (!id.equals(EntryId.MAX)) {
            return new GroupDeliveryPosition(positions.firstVersionAfter(id), entryOf(id), read);
        }
        return new GroupDeliveryPosition(
                stream.nextVersion(), entryOf(positions.lastId(stream.nextVersion() - 1)), read);
    }

    private static final class ChangeCall extends SingleReplyCall {
        private final ParsedSubcommand change;

        ChangeCall(GroupCallReply reply, ParsedSubcommand change) {
            super(reply);
            this.change = change;
        }

        @Override
        public @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
            GroupStreamView stream = round.groups().stream();
            boolean isNew = change.subcommand() == Subcommand.CREATE;
            boolean hasGroup = round.groups().group(change.group()) != null;
            if (isNew == hasGroup || !(stream.exists() || change.makesStream())) {
                return null;
            }
            return change.plan().create(stream);
        }

        @Override
        public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
            if (outcome.isRejected()) {
                reply(round);
            } else if (change.subcommand() == Subcommand.CREATE
                    || change.subcommand() == Subcommand.SETID) {
                reply.send(out -> out.writeSimpleString("OK"));
            } else {
                reply.send(out -> out.writeInteger(outcome.count()));
            }
            return true;
        }

        @Override
        public void reply(CallBatch round) throws IOException {
            GroupStreamView stream = round.groups().stream();
            if (!stream.exists()) {
                throw new CommandRejectedException(NO_STREAM);
            }
            switch (change.subcommand()) {
                case CREATE ->
                        throw new CommandRejectedException(
                                "BUSYGROUP Consumer Group name already exists");
                case DESTROY -> reply.send(out -> out.writeInteger(0));
                case SETID, CREATECONSUMER, DELCONSUMER ->
                        throw GroupInfoWriter.noSuchGroup(stream.id(), change.group());
            }
        }
    }
}
