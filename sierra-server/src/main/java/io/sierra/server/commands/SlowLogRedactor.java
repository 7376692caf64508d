package io.sierra.server.commands;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.sierra.server.resp.Arguments;
import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandSpec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a request for the slow log, which no erasure reaches. An argument is replaced by its
 * length unless the command's syntax identifies it as a keyword, a number or a name.
 */
final class SlowLogRedactor {
    /** The text arguments of {@code commands.json} that never hold the contents of an event. */
    private static final Set<String> NAMES =
            Set.of(
                    "consumer",
                    "cursor",
                    "duration",
                    "end",
                    "event_id",
                    "event_name",
                    "group",
                    "id",
                    "key",
                    "name",
                    "parameter",
                    "partition_key",
                    "prefix",
                    "start",
                    "stream_id",
                    "subscription_id",
                    "time",
                    "version");

    /** The fields of an entry have arbitrary names, so they can be mistaken for options. */
    private static final String COMMAND_WITH_FIELDS = "xadd";

    private SlowLogRedactor() {}

    /**
     * Returns the request as the slow log shows it.
     *
     * @param hasFailed true hides all arguments, because they may be in the wrong positions
     */
    static Arguments redact(CommandSpec command, Arguments request, boolean hasFailed) {
        CommandSpec subcommand = command.subcommandOf(request);
        int firstArgument = subcommand == null ? 1 : 2;
        BitSet shown = new BitSet();
        shown.set(0, firstArgument);
        if (!hasFailed) {
            List<ArgumentSpec> syntax = (subcommand == null ? command : subcommand).arguments();
            int firstOption = firstArgument + countLeadingNames(syntax);
            shown.set(firstArgument, firstOption);
            showKeys(command, request, shown);
            if (!command.name().equals(COMMAND_WITH_FIELDS)) {
                showOptions(syntax, request, firstOption, shown);
            }
        }
        if (request.isTruncated()) {
            shown.set(request.count() - 1);
        }
        List<byte[]> words = new ArrayList<>();
        for (int i = 0; i < request.count(); i++) {
            byte[] word = request.bytes(i);
            words.add(shown.get(i) ? word : ("(" + word.length + " bytes)").getBytes(US_ASCII));
        }
        return Arguments.of(words);
    }

    /** Counts the required arguments at the start, up to the first that may hold contents. */
    private static int countLeadingNames(List<ArgumentSpec> syntax) {
        return (int)
                syntax.stream()
                        .takeWhile(argument ->
                                argument.token() == null
                                        && !argument.flags().contains("optional")
                                        && beginsSafely(argument))
                        .count();
    }

    private static void showKeys(CommandSpec command, Arguments request, BitSet shown) {
        if (command.firstKey() > 0 && command.lastKey() < 0) {
            shown.set(command.firstKey(), request.count());
        }
    }

    private static void showOptions(
            List<ArgumentSpec> syntax, Arguments request, int first, BitSet shown) {
        for (int i = first; i < request.count(); i++) {
            ArgumentSpec option = optionAt(syntax, request, i);
            if (option != null) {
                shown.set(i);
                if (!option.type().equals("pure-token")) {
                    i++;
                    shown.set(i, beginsSafely(option));
                }
            }
        }
    }

    private static @Nullable ArgumentSpec optionAt(
            List<ArgumentSpec> syntax, Arguments request, int index) {
        for (ArgumentSpec argument : syntax) {
            String token = argument.token();
            ArgumentSpec option =
                    token != null && request.isKeyword(index, token.toUpperCase(Locale.ROOT))
                            ? argument
                            : optionAt(argument.arguments(), request, index);
            if (option != null) {
                return option;
            }
        }
        return null;
    }

    /** Returns true if the first word of the argument's value cannot hold contents. */
    private static boolean beginsSafely(ArgumentSpec argument) {
        return switch (argument.type()) {
            case "key", "integer", "pure-token" -> true;
            case "block" -> beginsSafely(argument.arguments().getFirst());
            case "oneof" -> argument.arguments().stream().allMatch(SlowLogRedactor::beginsSafely);
            default -> NAMES.contains(argument.name());
        };
    }
}
