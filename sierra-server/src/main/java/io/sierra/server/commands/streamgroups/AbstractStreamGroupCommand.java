package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupCall;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.commands.streams.RedisIntegerParser;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Base class of the Redis Streams consumer group commands, such as XREADGROUP and XACK. Parses
 * their common arguments, and submits their work to the thread of the stream.
 */
abstract class AbstractStreamGroupCommand implements ServerCommand {
    private static final int MAX_NAME_LENGTH_BYTES = 1024;

    /** Approximate memory use of an entry id in a call: parsed, stored and replayed. */
    static final int ID_BYTES = 128;

    static final String SYNTAX_ERROR = "ERR syntax error";
    static final String NO_INTEGER = "ERR value is not an integer or out of range";

    @Override
    public @Nullable String transactionRejectionHint() {
        return "";
    }

    /** A group call that sends exactly one reply. */
    abstract static class SingleReplyCall implements GroupCall {
        final GroupCallReply reply;

        SingleReplyCall(GroupCallReply reply) {
            this.reply = reply;
        }

        @Override
        public final void fail(String error) {
            reply.reject(error);
        }
    }

    /**
     * Reserves memory for the objects that a command is about to parse, or rejects the command.
     *
     * @return the memory that the command holds until it is answered, including its arguments
     */
    static long reserve(CommandDispatcher client, long parsedBytes) {
        long heldBytes = client.connection().lastRequestBytes() + parsedBytes;
        CommandRejectedException.throwIfPresent(
                client.connection().reserveMemory(parsedBytes, heldBytes));
        return heldBytes;
    }

    /** Reserves memory for the remaining arguments as entry ids. See {@link #reserve}. */
    static long reserveIds(ArgumentCursor words, CommandDispatcher client) {
        return reserve(client, (long) ID_BYTES * words.remaining());
    }

    /** Returns the request for a call that later requests wait for, and that has no list of ids. */
    static Request request(
            StreamId stream, CommandDispatcher client, Function<GroupCallReply, GroupCall> call) {
        return request(
                stream,
                client,
                GroupCallReply.Kind.EXCLUSIVE,
                client.connection().lastRequestBytes(),
                call);
    }

    /** Returns a request that submits a call after the client's earlier appends and reads. */
    static Request request(
            StreamId stream,
            CommandDispatcher client,
            GroupCallReply.Kind kind,
            long heldBytes,
            Function<GroupCallReply, GroupCall> call) {
        return new Request.Follow(
                List.of(stream),
                () ->
                        client.commands()
                                .streamGroups()
                                .submit(stream, call.apply(begin(client, kind, heldBytes))));
    }

    /** Defers the reply to the current command, so that another thread can send it. */
    static GroupCallReply begin(
            CommandDispatcher client, GroupCallReply.Kind kind, long heldBytes) {
        GroupCallReply reply =
                new GroupCallReply(
                        client.connection(),
                        Objects.requireNonNull(client.currentCommand()),
                        InFlightGroupCalls.of(client),
                        client.connectionServices().memory(),
                        kind,
                        heldBytes);
        client.connection().enqueueReply(reply);
        client.deferReply();
        return reply;
    }

    /** Parses the id of a stream that can have consumer groups. */
    static StreamId takeStream(ArgumentCursor words) {
        StreamId stream = words.takeStreamId("stream id");
        if (!RedisGroupStateStreams.canHaveGroups(stream)) {
            throw ArgumentCursor.invalidArgument(
                    "id of a stream with consumer groups must be at most %d bytes in length, but got %d"
                            .formatted(
                                    RedisGroupStateStreams.MAX_STREAM_LENGTH_BYTES,
                                    stream.lengthBytes()));
        }
        var _ =
                words.resolvePartitionKey(
                        stream, /* explicitKey= */ null); // throws while the key rule is unknown
        return stream;
    }

    /** Like {@link #takeStream}, and checks the permission to change the stream's groups. */
    static StreamId takeStreamToChange(ArgumentCursor words, CommandDispatcher client) {
        StreamId stream = takeStream(words);
        User limits = client.permissions().userIfRestricted();
        if (limits != null
                && !(limits.mayRead(stream)
                        && limits.mayAppendTo(RedisGroupStateStreams.of(stream)))) {
            throw new CommandRejectedException(
                    "NOPERM No permissions to access a key: a consumer needs permission to read %s and append to %s"
                            .formatted(stream, RedisGroupStateStreams.of(stream)));
        }
        return stream;
    }

    static String takeName(ArgumentCursor words, String of) {
        int lengthBytes = words.atEnd() ? 0 : words.request().bytes(words.position()).length;
        if (lengthBytes > MAX_NAME_LENGTH_BYTES) {
            throw ArgumentCursor.invalidArgument(
                    "name of a %s must be at most %d bytes in length, but got %d"
                            .formatted(of, MAX_NAME_LENGTH_BYTES, lengthBytes));
        }
        return words.takeText("name of a " + of + " in UTF-8");
    }

    /** Parses a signed integer, or rejects the command with {@code error}. */
    static long takeNumber(ArgumentCursor words, String error) {
        try {
            return RedisIntegerParser.take(words);
        } catch (CommandRejectedException _) {
            throw new CommandRejectedException(error);
        }
    }

    /** Consumes {@code option} and returns true if it is next and a value follows it. */
    static boolean takeOption(ArgumentCursor words, String option) {
        return words.remaining() > 1 && words.takeKeyword(option);
    }

    static TrackedEntry entryOf(EntryId id) {
        return new TrackedEntry(id.millis(), id.version());
    }

    static CommandRejectedException noGroup(StreamId stream, String group) {
        return new CommandRejectedException(
                "NOGROUP No such key '%s' or consumer group '%s'".formatted(stream, group));
    }

    /** Returns the named group, or rejects the command with {@code NOGROUP}. */
    static StreamGroup existing(CallBatch round, String name) {
        StreamGroup group = round.groups().group(name);
        if (group == null) {
            throw noGroup(round.groups().stream().id(), name);
        }
        return group;
    }
}
