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
 * Replaces streams that a user may not see by streams that do not exist. The command then runs as
 * for everybody: in the same partition, with the same errors, in the same time. The names cannot be
 * guessed, so nobody can have such a stream.
 */
public final class HiddenStreams {
    /** The poll as it is carried out for {@code user}. */
    public Poll seenBy(User user, Poll command) {
        return switch (command) {
            case ReadStreams(var streams, var count, var blockMillis) ->
                    new ReadStreams(seenBy(user, streams), count, blockMillis);
            case Command.ReadPartitions _ -> command;
        };
    }

    /** The subscription as it is made for {@code user}. */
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

    /** The stream, or one that does not exist if the user may not see it. */
    public StreamId seenBy(User user, StreamId stream) {
        return user.sees(stream.utf8(), stream.lengthBytes()) ? stream : standIn(stream);
    }

    /** Returns the same replacement each time for the same stream. */
    private static StreamId standIn(StreamId stream) {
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
