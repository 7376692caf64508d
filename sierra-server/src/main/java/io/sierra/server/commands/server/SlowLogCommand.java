package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.info.SlowLog;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.util.List;

/** {@code SLOWLOG GET|LEN|RESET}: lists, counts or clears the recent slow commands, as in Redis. */
final class SlowLogCommand extends EventLoopCommand {
    private static final int DEFAULT_COUNT = 10;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        SlowLog log = client.connectionServices().slowLog();
        switch (request.upperCaseText(1)) {
            case "GET" -> get(request, log, client);
            case "LEN" -> client.replyWriter().writeInteger(log.length());
            case "RESET" -> {
                log.reset();
                client.replyOk();
            }
            default -> throw unknownSubcommand(request);
        }
    }

    /** {@code GET [count]}, where a count of -1 returns all entries. */
    private static void get(Arguments request, SlowLog log, CommandDispatcher client) {
        if (request.count() > 2 && !request.text(2).matches("-1|\\d{1,18}")) {
            throw new CommandRejectedException("ERR count should be greater than or equal to -1");
        }
        long count = request.count() > 2 ? Long.parseLong(request.text(2)) : DEFAULT_COUNT;
        write(log.newest(count < 0 ? Long.MAX_VALUE : count), client);
    }

    private static void write(List<SlowLog.Entry> entries, CommandDispatcher client) {
        RespWriter out = client.replyWriter();
        out.writeArrayHeader(entries.size());
        for (SlowLog.Entry entry : entries) {
            out.writeArrayHeader(6);
            out.writeInteger(entry.id());
            out.writeInteger(entry.seconds());
            out.writeInteger(entry.micros());
            Arguments shown = redact(Arguments.of(entry.arguments()), client);
            out.writeArrayHeader(shown.count());
            for (int i = 0; i < shown.count(); i++) {
                out.writeBulkString(shown.bytes(i));
            }
            out.writeBulkString(entry.clientAddress());
            out.writeBulkString(entry.clientName());
        }
    }

    /** Redacts a logged command's arguments unless the client may read all of its streams. */
    private static Arguments redact(Arguments request, CommandDispatcher client) {
        CommandEntry command = client.commands().find(request.bytes(0));
        boolean isShown =
                request.count() == 1
                        || client.permissions().mayReadAllStreams()
                        || (command != null
                                && client.commands()
                                        .extractKeys(command, request, client)
                                        .filter(client.permissions()::mayReadAll)
                                        .isPresent());
        return isShown ? request : request.truncate(1, SlowLog.REDACTED);
    }
}
