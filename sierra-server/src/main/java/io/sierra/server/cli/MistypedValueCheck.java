package io.sierra.server.cli;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Rejects the values that an unset or unexpanded shell variable leaves behind. As a path or the
 * value of a server flag, such a value would create a store or a backup in an unintended place.
 */
final class MistypedValueCheck {
    private static final Set<String> PATH_LABELS = Set.of("FILE", "PATH", "TARGET");

    /** The name of standard input and output. */
    private static final String STANDARD_STREAM = "-";

    private MistypedValueCheck() {}

    /** Throws a usage error for the first mistyped value. */
    static void check(ParseResult parsed) {
        for (CommandLine command : parsed.asCommandLineList()) {
            for (ArgSpec argument : command.getParseResult().matchedArgs()) {
                if (isServerFlag(argument) || PATH_LABELS.contains(argument.paramLabel())) {
                    argument.originalStringValues()
                            .forEach(value -> checkValue(command, argument, value));
                }
            }
        }
        for (OptionSpec flag : parsed.matchedOptions()) {
            flag.originalStringValues().forEach(value -> checkIsNoCommand(parsed, flag, value));
        }
    }

    private static void checkValue(CommandLine command, ArgSpec argument, String value) {
        boolean mayBeStream = argument.paramLabel().equals("FILE") && !isServerFlag(argument);
        if (ServerArguments.isPlausible(value) || (mayBeStream && value.equals(STANDARD_STREAM))) {
            return;
        }
        throw new ParameterException(
                command,
                value.isBlank()
                        ? "the value of %s is empty".formatted(nameOf(argument))
                        : implausible(argument, value));
    }

    /** Catches {@code --dir $UNSET verify}, and allows {@code --dir=verify}. */
    private static void checkIsNoCommand(ParseResult parsed, OptionSpec flag, String value) {
        boolean isSeparateWord =
                Stream.of(flag.names())
                        .map(name -> List.of(name, value))
                        .anyMatch(pair ->
                                Collections.indexOfSubList(parsed.originalArgs(), pair) >= 0);
        if (ServerArguments.COMMANDS.contains(value) && isSeparateWord) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(),
                    "%1$s has no value before the command %2$s: if '%2$s' is the value, write %1$s=%2$s"
                            .formatted(flag.longestName(), value));
        }
    }

    private static String implausible(ArgSpec argument, String value) {
        String problem =
                "the value '%s' of %s must not start with %s"
                        .formatted(value, nameOf(argument), value.charAt(0));
        return PATH_LABELS.contains(argument.paramLabel())
                ? problem + ": if that is the name, write './%s'".formatted(value)
                : problem;
    }

    private static boolean isServerFlag(ArgSpec argument) {
        return ServerFlag.named(nameOf(argument)) != null;
    }

    private static String nameOf(ArgSpec argument) {
        return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
    }
}
