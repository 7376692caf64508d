package io.sierra.server.command;

import io.sierra.server.resp.RespWriter;
import io.sierra.server.spec.CommandHelp;
import java.util.List;

/**
 * @deprecated Send {@code COMMAND} or {@code HELP} to a server.
 */
@Deprecated
public final class CommandReplies {
    private final io.sierra.server.commands.internal.CommandReplies replies;

    public CommandReplies(CommandTable table) {
        replies = new io.sierra.server.commands.internal.CommandReplies(table.unwrap());
    }

    public void commands(RespWriter writer) {
        replies.commands(writer);
    }

    public void count(RespWriter writer) {
        replies.count(writer);
    }

    public void list(RespWriter writer) {
        replies.list(writer);
    }

    public void info(List<String> names, RespWriter writer) {
        replies.info(names, writer);
    }

    public void docs(List<String> names, RespWriter writer) {
        replies.docs(names, writer);
    }

    public static void help(CommandSpec command, RespWriter writer) {
        List<String> lines = CommandHelp.of(command.unwrap());
        writer.arrayHeader(lines.size());
        lines.forEach(writer::bulk);
    }
}
