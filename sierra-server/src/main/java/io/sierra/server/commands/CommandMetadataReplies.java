package io.sierra.server.commands;

import io.sierra.server.resp.RespWriter;
import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

/**
 * Writes the replies to {@code COMMAND} and its subcommands. String types matter: redis-cli aborts
 * unless keys and texts are bulk strings and flags are simple strings.
 */
public final class CommandMetadataReplies {
    private final CommandTable table;

    public CommandMetadataReplies(CommandTable table) {
        this.table = table;
    }

    /** {@code COMMAND}: an array with all commands. */
    public void commands(RespWriter writer) {
        infos(table.all(), writer);
    }

    /** {@code COMMAND COUNT}. */
    public void count(RespWriter writer) {
        writer.integer(table.all().size());
    }

    /** {@code COMMAND LIST}: an array of names. */
    public void list(RespWriter writer) {
        writer.arrayHeader(table.all().size());
        table.all().forEach(command -> writer.bulk(command.name()));
    }

    /** {@code COMMAND INFO [name …]}: null for each unknown name; all commands if no names. */
    public void info(List<String> names, RespWriter writer) {
        if (names.isEmpty()) {
            commands(writer);
            return;
        }
        writer.arrayHeader(names.size());
        for (String name : names) {
            CommandSpec command = table.find(name);
            if (command == null) {
                writer.nullValue();
            } else {
                info(command, writer);
            }
        }
    }

    /** {@code COMMAND DOCS [name …]}: omits unknown names; lists all commands if no names. */
    public void docs(List<String> names, RespWriter writer) {
        Collection<CommandSpec> commands =
                names.isEmpty()
                        ? table.all()
                        : names.stream().map(table::find).filter(Objects::nonNull).toList();
        docs(commands, writer);
    }

    private static void infos(Collection<CommandSpec> commands, RespWriter writer) {
        writer.arrayHeader(commands.size());
        commands.forEach(command -> info(command, writer));
    }

    private static void info(CommandSpec command, RespWriter writer) {
        writer.arrayHeader(10);
        writer.bulk(command.name());
        writer.integer(command.arity());
        simpleSet(command.flags(), writer);
        writer.integer(command.firstKey());
        writer.integer(command.lastKey());
        writer.integer(command.keyStep());
        simpleSet(command.aclCategories(), writer);
        writer.setHeader(0); // no command tips
        writer.setHeader(0); // no key specs: first key, last key and step suffice
        infos(subcommandsOf(command), writer);
    }

    private void docs(Collection<CommandSpec> commands, RespWriter writer) {
        writer.mapHeader(commands.size());
        for (CommandSpec command : commands) {
            writer.bulk(command.name());
            docs(command, writer);
        }
    }

    private void docs(CommandSpec command, RespWriter writer) {
        boolean hasArguments = !command.arguments().isEmpty();
        boolean hasSubcommands = !command.subcommands().isEmpty();
        writer.mapHeader(4 + (hasArguments ? 1 : 0) + (hasSubcommands ? 1 : 0));
        text("summary", command.summary(), writer);
        text("since", table.since(command), writer);
        text("group", command.group(), writer);
        text("complexity", command.complexity(), writer);
        if (hasArguments) {
            writer.bulk("arguments");
            arguments(command.arguments(), writer);
        }
        if (hasSubcommands) {
            writer.bulk("subcommands");
            docs(subcommandsOf(command), writer);
        }
    }

    private static void arguments(List<ArgumentSpec> arguments, RespWriter writer) {
        writer.arrayHeader(arguments.size());
        arguments.forEach(argument -> argument(argument, writer));
    }

    private static void argument(ArgumentSpec argument, RespWriter writer) {
        String token = argument.token();
        boolean hasFlags = !argument.flags().isEmpty();
        boolean isGroup = !argument.arguments().isEmpty();
        writer.mapHeader(2 + (token == null ? 0 : 1) + (hasFlags ? 1 : 0) + (isGroup ? 1 : 0));
        text("name", argument.name(), writer);
        text("type", argument.type(), writer);
        if (token != null) {
            text("token", token, writer);
        }
        if (hasFlags) {
            writer.bulk("flags");
            simpleSet(argument.flags(), writer);
        }
        if (isGroup) {
            writer.bulk("arguments");
            arguments(argument.arguments(), writer);
        }
    }

    private static List<CommandSpec> subcommandsOf(CommandSpec command) {
        return command.subcommands().stream().map(sub -> sub.below(command)).toList();
    }

    private static void text(String key, String value, RespWriter writer) {
        writer.bulk(key);
        writer.bulk(value);
    }

    private static void simpleSet(List<String> words, RespWriter writer) {
        writer.setHeader(words.size());
        words.forEach(writer::simple);
    }
}
