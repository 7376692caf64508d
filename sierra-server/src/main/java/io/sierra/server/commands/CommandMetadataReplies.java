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
public record CommandMetadataReplies(CommandTable table) {

    /** {@code COMMAND}: an array with all commands. */
    public void writeAllCommands(RespWriter writer) {
        infos(table.all(), writer);
    }

    public void writeCount(RespWriter writer) {
        writer.writeInteger(table.all().size());
    }

    /** {@code COMMAND LIST}: an array of names. */
    public void writeList(RespWriter writer) {
        writer.writeBulkStringArray(table.names());
    }

    /** {@code COMMAND INFO [name …]}: null for each unknown name; all commands if no names. */
    public void writeInfo(List<String> names, RespWriter writer) {
        if (names.isEmpty()) {
            writeAllCommands(writer);
            return;
        }
        writer.writeArrayHeader(names.size());
        for (String name : names) {
            CommandSpec command = table.find(name);
            if (command == null) {
                writer.writeNull();
            } else {
                writeInfo(command, writer);
            }
        }
    }

    /** {@code COMMAND DOCS [name …]}: omits unknown names; lists all commands if no names. */
    public void writeDocs(List<String> names, RespWriter writer) {
        Collection<CommandSpec> commands =
                names.isEmpty()
                        ? table.all()
                        : names.stream().map(table::find).filter(Objects::nonNull).toList();
        writeDocs(commands, writer);
    }

    private static void infos(Collection<CommandSpec> commands, RespWriter writer) {
        writer.writeArray(commands, command -> writeInfo(command, writer));
    }

    private static void writeInfo(CommandSpec command, RespWriter writer) {
        writer.writeArrayHeader(10);
        writer.writeBulkString(command.name());
        writer.writeInteger(command.arity());
        simpleSet(command.flags(), writer);
        writer.writeInteger(command.firstKey());
        writer.writeInteger(command.lastKey());
        writer.writeInteger(command.keyStep());
        simpleSet(command.aclCategories(), writer);
        writer.writeSetHeader(0); // no command tips
        writer.writeSetHeader(0); // no key specs: first key, last key and step suffice
        infos(subcommandsOf(command), writer);
    }

    private void writeDocs(Collection<CommandSpec> commands, RespWriter writer) {
        writer.writeMapHeader(commands.size());
        for (CommandSpec command : commands) {
            writer.writeBulkString(command.name());
            writeDocs(command, writer);
        }
    }

    private void writeDocs(CommandSpec command, RespWriter writer) {
        boolean hasArguments = !command.arguments().isEmpty();
        boolean hasSubcommands = !command.subcommands().isEmpty();
        writer.writeMapHeader(4 + (hasArguments ? 1 : 0) + (hasSubcommands ? 1 : 0));
        writer.writeField("summary", command.summary());
        writer.writeField("since", table.sinceVersion(command));
        writer.writeField("group", command.group());
        writer.writeField("complexity", command.complexity());
        if (hasArguments) {
            writer.writeBulkString("arguments");
            arguments(command.arguments(), writer);
        }
        if (hasSubcommands) {
            writer.writeBulkString("subcommands");
            writeDocs(subcommandsOf(command), writer);
        }
    }

    private static void arguments(List<ArgumentSpec> arguments, RespWriter writer) {
        writer.writeArray(arguments, argument -> argument(argument, writer));
    }

    private static void argument(ArgumentSpec argument, RespWriter writer) {
        String token = argument.token();
        boolean hasFlags = !argument.flags().isEmpty();
        boolean isGroup = !argument.arguments().isEmpty();
        writer.writeMapHeader(2 + (token == null ? 0 : 1) + (hasFlags ? 1 : 0) + (isGroup ? 1 : 0));
        writer.writeField("name", argument.name());
        writer.writeField("type", argument.type());
        if (token != null) {
            writer.writeField("token", token);
        }
        if (hasFlags) {
            writer.writeBulkString("flags");
            simpleSet(argument.flags(), writer);
        }
        if (isGroup) {
            writer.writeBulkString("arguments");
            arguments(argument.arguments(), writer);
        }
    }

    private static List<CommandSpec> subcommandsOf(CommandSpec command) {
        return command.subcommands().stream().map(sub -> sub.asSubcommandOf(command)).toList();
    }

    private static void simpleSet(List<String> words, RespWriter writer) {
        writer.writeSetHeader(words.size());
        words.forEach(writer::writeSimpleString);
    }
}
