package io.sierra.server.cli;

import java.io.PrintWriter;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Answers a command line that cannot be understood. */
final class WrongUsage {
    /** Replacements for flags of other servers. */
    private static final Map<String, String> INSTEAD =
            Map.of(
                    "--port", "--client-address 127.0.0.1:PORT",
                    "-p", "--client-address 127.0.0.1:PORT",
                    "--host", "--client-address HOST:9090",
                    "--bind", "--client-address HOST:9090",
                    "--data-dir", "--dir DIRECTORY",
                    "--requirepass", "the variable SIERRA_ACCESS_PASSWORD");

    private WrongUsage() {}

    /** Prints the mistake, what may have been meant, and where the usage is. */
    static void print(ParameterException wrong) {
        CommandLine command = wrong.getCommandLine();
        PrintWriter err = command.getErr();
        err.println("sierradb: " + problemOf(wrong));
        String instead =
                wrong instanceof UnmatchedArgumentException unmatched ? insteadOf(unmatched) : null;
        if (instead == null) {
            UnmatchedArgumentException.printSuggestions(wrong, err);
        } else {
            err.println("use " + instead + " instead");
        }
        err.println("see " + command.getCommandSpec().qualifiedName() + " --help");
        err.flush();
    }

    private static @Nullable String insteadOf(UnmatchedArgumentException wrong) {
        return INSTEAD.get(wrong.getUnmatched().getFirst().replaceFirst("=.*", ""));
    }

    private static String problemOf(ParameterException wrong) {
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            boolean hasCommands = !wrong.getCommandLine().getSubcommands().isEmpty();
            String what =
                    hasCommands
                            ? "unknown command or flag"
                            : unmatched.isUnknownOption() ? "unknown flag" : "unexpected argument";
            return "%s '%s'".formatted(what, unmatched.getUnmatched().getFirst());
        }
        String text = String.valueOf(wrong.getMessage());
        return Character.toLowerCase(text.charAt(0)) + text.substring(1);
    }
}
