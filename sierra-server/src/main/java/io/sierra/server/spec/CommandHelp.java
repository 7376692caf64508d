package io.sierra.server.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Generates the text of a command's {@code HELP} subcommand from the command table. */
public final class CommandHelp {
    private CommandHelp() {}

    public static List<String> of(CommandSpec command) {
        List<String> lines = new ArrayList<>();
        String name = command.name().toUpperCase(Locale.ROOT);
        if (command.subcommands().isEmpty()) {
            return List.of(
                    name + ' ' + joined(command.arguments(), " "), "    " + command.summary());
        }
        lines.add(name + " <subcommand> [<argument> …]. Subcommands are:");
        for (CommandSpec subcommand : command.subcommands()) {
            String word = subcommand.name().toUpperCase(Locale.ROOT);
            lines.add((word + ' ' + joined(subcommand.arguments(), " ")).strip());
            lines.add("    " + subcommand.summary());
        }
        return lines;
    }

    private static String joined(List<ArgumentSpec> arguments, String separator) {
        return arguments.stream().map(CommandHelp::syntax).collect(Collectors.joining(separator));
    }

    /** The syntax of an argument, such as {@code [COUNT <count>]}. */
    public static String syntax(ArgumentSpec argument) {
        boolean isOptional = argument.flags().contains("optional");
        String token = argument.token() == null ? "" : argument.token();
        String value =
                switch (argument.type()) {
                    case "pure-token" -> "";
                    case "oneof" -> {
                        String choices = joined(argument.arguments(), " | ");
                        yield isOptional && token.isEmpty() ? choices : "(" + choices + ")";
                    }
                    case "block" -> joined(argument.arguments(), " ");
                    default -> "<" + argument.name() + ">";
                };
        String form = (token + ' ' + value).strip();
        if (argument.flags().contains("multiple")) {
            form = argument.type().equals("block") ? "(" + form + ") …" : form + " …";
        }
        return isOptional ? "[" + form + "]" : form;
    }
}
