package io.sierra.server.commands.streams;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;

/** {@code XLEN <stream_id>}: returns the number of events in a stream. */
final class LengthCommand implements ServerCommand.NonTransactional {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        words.requireEnd();
        return new RedisStreamRead(
                streamId,
                (stream, context, out, _) ->
                        out.writeInteger(stream == null ? 0 : stream.eventCount(context)));
    }
}
