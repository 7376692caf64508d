package io.sierra.server.commands.workers;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Excerpt;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.commands.keys.EntryPosition;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadFailures;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.GroupRequest.AddConsumer;
import io.sierra.server.streams.GroupRequest.Create;
import io.sierra.server.streams.GroupRequest.Destroy;
import io.sierra.server.streams.GroupRequest.ForgetConsumer;
import io.sierra.server.streams.GroupRequest.SetPosition;
import io.sierra.server.streams.Outcome;
import io.sierra.server.streams.Position;
import io.sierra.server.streams.Round;
import io.sierra.server.streams.StoredStream;
import io.sierra.server.streams.StreamGroups;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code XGROUP CREATE <stream_id> <group> <id|$> [MKSTREAM] [ENTRIESREAD <n>]}, {@code SETID
 * <stream_id> <group> <id|$> [ENTRIESREAD <n>]}, {@code DESTROY <stream_id> <group>}, {@code
 * DESTROYALL <stream_id>}, and {@code CREATECONSUMER} or {@code DELCONSUMER <stream_id> <group>
 * <consumer>}.
 */
public final class StreamGroupCommand extends WorkerCommand {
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
        GroupRequest in(StoredStream stream) throws IOException;
    }

    private record ParsedSubcommand(
            Subcommand subcommand, String group, boolean makesStream, RequestFactory plan) {}

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        if (words.isHelp()) {
            List<String> lines = words.help();
            return new Request.Now(() -> {
                client.reply().arrayHeader(lines.size());
                lines.forEach(line -> client.reply().bulk(line));
            });
        }
        if (words.takeKeyword("DESTROYALL")) {
            requireDestroyPermission(client);
            StreamId stream = takeStreamToChange(words, client);
            return new Request.Follow(
                    List.of(stream), IntStream::empty, () -> destroyAll(stream, client));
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
        StreamGroups groups = client.commands().streamGroups();
        return request(stream, client, reply -> new ChangeCall(reply, change, groups));
    }

    /** Keeps rules such as {@code +xgroup -xgroup|destroy} from allowing the deletion of groups. */
    private static void requireDestroyPermission(Client client) {
        User user = client.access().limits();
        if (user != null && !user.mayRun("xgroup|destroy")) {
            throw new RefusedException(
                    "NOPERM User %s has no permissions to run the 'xgroup|destroy' command"
                            .formatted(client.access().userName()));
        }
    }

    private static void destroyAll(StreamId stream, Client client) {
        StreamGroups groups = client.commands().streamGroups();
        GroupCallReply reply =
                begin(client, GroupCallReply.Kind.EXCLUSIVE, client.connection().requestBytes());
        Thread.startVirtualThread(() -> {
            try {
                if (groups.destroyAll(stream)) {
                    reply.send(out -> out.simple("OK"));
                } else {
                    reply.refuse(NO_STREAM);
                }
            } catch (RefusedException e) {
                reply.refuse(e.text());
            } catch (IOException | RuntimeException e) {
                reply.refuse(ErrorReplies.of(ReadFailures.of(e)));
            }
        });
    }

    private static Subcommand takeSubcommand(Words words) {
        for (Subcommand subcommand : Subcommand.values()) {
            if (words.takeKeyword(subcommand.name())) {
                return subcommand;
            }
        }
        throw new RefusedException(
                "ERR unknown subcommand '%s'. Try XGROUP HELP."
                        .formatted(Excerpt.of(words.request().bytes(1))));
    }

    private static ParsedSubcommand changeOf(Subcommand subcommand, GroupRequest request) {
        return new ParsedSubcommand(
                subcommand, request.group(), /* makesStream= */ false, _ -> request);
    }

    private static ParsedSubcommand takePosition(Words words, Subcommand subcommand, String group) {
        boolean isNew = subcommand == Subcommand.CREATE;
        boolean isAtEnd = words.takeKeyword("$") || (!isNew && words.takeKeyword("+"));
        EntryId id =
                isAtEnd
                        ? EntryId.MAX
                        : !isNew && words.takeKeyword("-") ? EntryId.MIN : EntryId.take(words);
        boolean makesStream = false;
        long given = Position.UNKNOWN;
        while (!words.atEnd()) {
            if (isNew && words.takeKeyword("MKSTREAM")) {
                makesStream = true;
            } else if (takeOption(words, "ENTRIESREAD")) {
                given = takeNumber(words, NO_INTEGER);
                if (given < Position.UNKNOWN) {
                    throw new RefusedException("ERR value for ENTRIESREAD must be positive or -1");
                }
            } else {
                throw new RefusedException(
                        "ERR unknown subcommand or wrong number of arguments for '%s'. Try XGROUP HELP."
                                .formatted(Excerpt.of(words.request().bytes(1))));
            }
        }
        long entriesRead = given;
        return new ParsedSubcommand(
                subcommand,
                group,
                makesStream,
                stream -> {
                    Position position = positionAfter(id, stream, entriesRead);
                    return isNew ? new Create(group, position) : new SetPosition(group, position);
                });
    }

    /** Returns the position of a group that has received all entries up to {@code id}. */
    static Position positionAfter(EntryId id, StoredStream stream, long entriesRead)
            throws IOException {
        EntryPosition positions = PendingRangeBound.positionsIn(stream);
        long read = Math.min(entriesRead, stream.end());
        if (!id.equals(EntryId.MAX)) {
            return new Position(positions.after(id), entryOf(id), read);
        }
        return new Position(stream.end(), entryOf(positions.lastId(stream.end() - 1)), read);
    }

    private static final class ChangeCall extends SingleReplyCall {
        private final ParsedSubcommand change;
        private final StreamGroups groups;

        ChangeCall(GroupCallReply reply, ParsedSubcommand change, StreamGroups groups) {
            super(reply);
            this.change = change;
            this.groups = groups;
        }

        @Override
        public @Nullable GroupRequest plan(Round round) throws IOException {
            StoredStream stream = round.groups().stream();
            boolean isNew = change.subcommand() == Subcommand.CREATE;
            boolean hasGroup = round.groups().group(change.group()) != null;
            if (isNew == hasGroup || !(stream.exists() || change.makesStream())) {
                return null;
            }
            if (isNew) {
                groups.requireCapability();
            }
            return change.plan().in(stream);
        }

        @Override
        public boolean answer(Round round, Outcome outcome) throws IOException {
            if (outcome.isRefused()) {
                answer(round);
            } else if (change.subcommand() == Subcommand.CREATE
                    || change.subcommand() == Subcommand.SETID) {
                reply.send(out -> out.simple("OK"));
            } else {
                reply.send(out -> out.integer(outcome.count()));
            }
            return true;
        }

        @Override
        public void answer(Round round) throws IOException {
            StoredStream stream = round.groups().stream();
            if (!stream.exists()) {
                throw new RefusedException(NO_STREAM);
            }
            switch (change.subcommand()) {
                case CREATE ->
                        throw new RefusedException("BUSYGROUP Consumer Group name already exists");
                case DESTROY -> reply.send(out -> out.integer(0));
                case SETID, CREATECONSUMER, DELCONSUMER ->
                        throw GroupInfo.noSuchGroup(stream.id(), change.group());
            }
        }
    }
}
