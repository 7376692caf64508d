package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** {@code TIME}: returns the Unix time as seconds and microseconds. */
final class TimeCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        Instant now = Instant.now();
        RespWriter out = client.replyWriter();
        out.writeArrayHeader(2);
        out.writeBulkString(Long.toString(now.getEpochSecond()));
        out.writeBulkString(Long.toString(TimeUnit.NANOSECONDS.toMicros(now.getNano())));
    }
}
