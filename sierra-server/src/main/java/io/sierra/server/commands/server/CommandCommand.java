package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.CommandEntry;
import io.sierra.server.commands.CommandMetadataReplies;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RefusedException;
import java.util.ArrayList;
import java.util.List;

/** {@code COMMAND [COUNT|LIST|INFO|DOCS|GETKEYS]}: metadata for shell completion and help. */
final class CommandCommand extends EventLoopCommand {
    /** Bounds the reply, which takes a few KB for each name, even for a repeated name. */
    private static final int MAX_NAMES = 1000;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        CommandMetadataReplies replies = new CommandMetadataReplies(client.commands().table());
        if (request.count() == 1) {
            replies.commands(client.reply());
            return;
        }
        switch (request.upperCaseText(1)) {
            case "COUNT" -> replies.count(client.reply());
            case "LIST" -> replies.list(client.reply());
            case "INFO" -> replies.info(names(request), client.reply());
            case "DOCS" -> replies.docs(names(request), client.reply());
            case "GETKEYS" -> getKeys(request.from(2), client);
            default -> throw unknownSubcommand(request);
        }
    }

    private static void getKeys(Arguments inner, CommandDispatcher client) {
        CommandEntry command = client.commands().find(inner.bytes(0));
        if (command == null) {
            throw new RefusedException("ERR Invalid command specified");
        }
        if (!command.acceptsCount(inner)) {
            throw new RefusedException("ERR Invalid number of arguments specified for command");
        }
        List<byte[]> keys =
                client.commands()
                        .keysIn(command, inner, client)
                        .orElseThrow(() ->
                                new RefusedException(
                                        "ERR Invalid arguments specified for command"));
        if (keys.isEmpty()) {
            throw new RefusedException("ERR The command has no key arguments");
        }
        client.reply().arrayHeader(keys.size());
        keys.forEach(client.reply()::bulk);
    }

    private static List<String> names(Arguments request) {
        if (request.count() - 2 > MAX_NAMES) {
            throw new RefusedException("ERR at most " + MAX_NAMES + " command names are allowed");
        }
        List<String> names = new ArrayList<>();
        for (int i = 2; i < request.count(); i++) {
            names.add(request.text(i));
        }
        return names;
    }
}
