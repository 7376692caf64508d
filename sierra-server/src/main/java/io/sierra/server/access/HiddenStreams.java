package io.sierra.server.access;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.StreamId;
import java.util.List;

/**
 * Replaces the id of a stream that a user may not read with the id of a stream that does not exist.
 * The command then runs normally, with the same partition, errors and timing. The replacement ids
 * cannot be guessed, so no client can create such a stream.
 */
public final class HiddenStreams {
    /** Returns the poll with the streams that {@code user} may not read replaced. */
    public Poll seenBy(User user, Poll command) {
        return switch (command) {
            case ReadStreams(var streams, var count, var blockMillis) ->
                    new ReadStreams(seenBy(user, streams), count, blockMillis);
            case Command.ReadPartitions _ -> command;
        };
    }

    /** Returns the subscription with the streams that {@code user} may not read replaced. */
    public Subscribe seenBy(User user, Subscribe command) {
        return switch (command) {
            case SubscribeStreams(var streams, var window, var options) ->
                    new SubscribeStreams(seenBy(user, streams), window, options);
            case Command.SubscribePartitions _ -> command;
        };
    }

    private List<StreamStart> seenBy(User user, List<StreamStart> streams) {
        return streams.stream()
                .map(stream ->
                        new StreamStart(
                                seenBy(user, stream.streamId()),
                                stream.partitionKey(),
                                stream.start()))
                .toList();
    }

    /** Returns {@code stream} if the user may read it, or else the id of a nonexistent stream. */
    public StreamId seenBy(User user, StreamId stream) {
        return user.sees(stream.utf8(), stream.lengthBytes()) ? stream : replacementFor(stream);
    }

    /** Always returns the same replacement for the same stream. */
    private static StreamId replacementFor(StreamId stream) {
        return StreamId.of(KeyedHash.of(stream.utf8()));
    }

    /**
     * @deprecated Use the overload for the type of the command.
     */
    @Deprecated
    public Command seenBy(User user, Command command) {
        return command instanceof Poll poll ? seenBy(user, poll) : command;
    }
}
