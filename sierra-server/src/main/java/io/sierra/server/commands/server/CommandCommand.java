package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.CommandMetadataReplies;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import java.util.List;

/** {@code COMMAND [COUNT|LIST|INFO|DOCS|GETKEYS]}: metadata for shell completion and help. */
final class CommandCommand extends EventLoopCommand {
    /** Bounds the reply, which takes a few KB for each name, even for a repeated name. */
    private static final int MAX_NAMES = 1000;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        CommandMetadataReplies replies = new CommandMetadataReplies(client.commands().table());
        if (request.count() == 1) {
            replies.writeAllCommands(client.replyWriter());
            return;
        }
        switch (request.upperCaseText(1)) {
            case "COUNT" -> replies.writeCount(client.replyWriter());
            case "LIST" -> replies.writeList(client.replyWriter());
            case "INFO" -> replies.writeInfo(names(request), client.replyWriter());
            case "DOCS" -> replies.writeDocs(names(request), client.replyWriter());
            case "GETKEYS" -> getKeys(request.sliceFrom(2), client);
            default -> throw unknownSubcommand(request);
        }
    }

    private static void getKeys(Arguments inner, CommandDispatcher client) {
        CommandEntry command = client.commands().find(inner.bytes(0));
        if (command == null) {
            throw new CommandRejectedException("ERR Invalid command specified");
        }
        if (!command.hasValidArity(inner)) {
            throw new CommandRejectedException(
                    "ERR Invalid number of arguments specified for command");
        }
        List<byte[]> keys =
                client.commands()
                        .extractKeys(command, inner, client)
                        .orElseThrow(() ->
                                new CommandRejectedException(
                                        "ERR Invalid arguments specified for command"));
        if (keys.isEmpty()) {
            throw new CommandRejectedException("ERR The command has no key arguments");
        }
        client.replyWriter().writeArray(keys, client.replyWriter()::writeBulkString);
    }

    private static List<String> names(Arguments request) {
        if (request.count() - 2 > MAX_NAMES) {
            throw new CommandRejectedException(
                    "ERR at most " + MAX_NAMES + " command names are allowed");
        }
        return request.textsFrom(2);
    }
}
