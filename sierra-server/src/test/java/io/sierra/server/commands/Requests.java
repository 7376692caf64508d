package io.sierra.server.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.spec.CommandTable;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;

/** Parses space-separated command lines into requests, for tests. */
public final class Requests {
    public static final String ABOUT_KEYS =
            " (such as partition_key in the reply to an append) or a tag (such as {1} for"
                    + " order-{1})";

    public static final String ABOUT_UUIDS = " (such as 550e8400-e29b-41d4-a716-446655440000)";

    public static final CommandParserOptions DEFAULT =
            new CommandParserOptions(
                    /* strictVersioning= */ false, Set.of(), () -> PartitionKeyRule.TAG);

    private static final String INVALID = "INVALIDARG ";

    private static final CommandTable TABLE = CommandTable.load();

    private Requests() {}

    public static ArgumentCursor words(String line) {
        return words(line, DEFAULT);
    }

    public static ArgumentCursor words(String line, CommandParserOptions options) {
        return words(line.split(" ", -1), options);
    }

    public static ArgumentCursor words(String[] words, CommandParserOptions options) {
        Arguments request = Arguments.of(words[0], Arrays.copyOfRange(words, 1, words.length));
        return words(request, options);
    }

    private static ArgumentCursor words(Arguments request, CommandParserOptions options) {
        return new ArgumentCursor(
                Objects.requireNonNull(TABLE.find(request.text(0))), request, options);
    }

    public static Request parse(String line) {
        return parse(words(line));
    }

    static Request parse(Arguments request) {
        return parse(words(request, DEFAULT));
    }

    @SuppressWarnings("NullAway") // parsing does not use the client
    public static Request parse(ArgumentCursor words) {
        return CommandEntry.of(0, Objects.requireNonNull(TABLE.find(words.command())))
                .command()
                .parse(words, null);
    }

    /** Returns the INVALIDARG error text, without the code, for an invalid command line. */
    public static String rejection(String line) {
        return rejection(words(line));
    }

    public static String rejection(ArgumentCursor words) {
        String text =
                catchThrowableOfType(CommandRejectedException.class, () -> parse(words))
                        .errorReply();
        assertThat(text).startsWith(INVALID);
        return text.substring(INVALID.length());
    }
}
