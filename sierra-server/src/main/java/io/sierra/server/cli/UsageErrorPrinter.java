package io.sierra.server.cli;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Prints the error for an invalid command line, with a suggested correction and a pointer to {@code
 * --help}.
 */
final class UsageErrorPrinter {
    /** SierraDB's equivalents of flags that users know from other servers. */
    private static final Map<String, String> EQUIVALENTS =
            Map.of(
                    "--port", "--client-address 127.0.0.1:PORT",
                    "-p", "--client-address 127.0.0.1:PORT",
                    "--host", "--client-address HOST:9090",
                    "--bind", "--client-address HOST:9090",
                    "--data-dir", "--dir DIRECTORY",
                    "--requirepass", "the variable SIERRA_ACCESS_PASSWORD");

    /** Picocli lists the constants of an enum as Java prints them. */
    private static final Pattern CHOICES =
            Pattern.compile("one of \\[([\\w, ]+)] \\(case-insensitive\\) but was");

    private UsageErrorPrinter() {}

    /** Prints the error, a suggestion if there is one, and a pointer to {@code --help}. */
    static void print(ParameterException error) {
        CommandLine command = error.getCommandLine();
        PrintWriter err = command.getErr();
        err.println("sierradb: " + problemOf(error));
        String equivalent =
                error instanceof UnmatchedArgumentException unmatched
                        ? equivalentOf(unmatched)
                        : null;
        if (equivalent == null) {
            UnmatchedArgumentException.printSuggestions(error, err);
        } else {
            err.println("use " + equivalent + " instead");
        }
        err.println("see " + command.getCommandSpec().qualifiedName() + " --help");
        err.flush();
    }

    private static @Nullable String equivalentOf(UnmatchedArgumentException error) {
        return EQUIVALENTS.get(error.getUnmatched().getFirst().replaceFirst("=.*", ""));
    }

    private static String problemOf(ParameterException error) {
        if (error instanceof UnmatchedArgumentException unmatched) {
            boolean hasCommands = !error.getCommandLine().getSubcommands().isEmpty();
            String what =
                    hasCommands
                            ? "unknown command or flag"
                            : unmatched.isUnknownOption() ? "unknown flag" : "unexpected argument";
            return "%s '%s'".formatted(what, unmatched.getUnmatched().getFirst());
        }
        String text = String.valueOf(error.getMessage()).replace("option option", "option");
        text =
                CHOICES.matcher(text)
                        .replaceFirst(choices ->
                                "one of " + choices.group(1).toLowerCase(Locale.ROOT) + ", not");
        return Character.toLowerCase(text.charAt(0)) + text.substring(1);
    }
}
