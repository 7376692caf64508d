package io.sierra.server.commands.keys;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/** {@code XLEN <stream_id>}: returns the number of events in a stream. */
public final class LengthCommand extends KeyCommand {
    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        words.requireEnd();
        return new RedisStreamRead(
                streamId,
                (stream, context, out, _) ->
                        out.integer(stream == null ? 0 : stream.length(context)));
    }
}
