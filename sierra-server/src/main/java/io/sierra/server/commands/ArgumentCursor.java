package io.sierra.server.commands;

import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandHelp;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.text.SpellingSuggester;
import io.sierra.server.text.TimeParser;
import io.sierra.server.text.UnsignedLongParser;
import io.sierra.server.text.Utf8;
import io.sierra.server.text.UuidParser;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cursor for parsing the arguments of a client command. Each {@code take…} method consumes the
 * next argument if it has the expected type. Otherwise a method for a required argument throws an
 * error that says what was expected, and a method for an optional argument returns null or false.
 */
public final class ArgumentCursor {
    private static final long MAX_PARTITION_ID = UnsignedLongParser.MAX_PARTITION_ID;

    /** Maximum number of event names in a filter. */
    private static final long MAX_NAMES = 1000;

    private static final int MAX_SEARCHED_LENGTH_BYTES = 1024;

    private static final int MAX_TIME_LENGTH_BYTES = 64;

    /** Maximum length of an argument quoted in an error. */
    private static final int MAX_QUOTED_LENGTH_BYTES = 64;

    /** Only from this length on can a word with several typos still be recognized. */
    private static final int LONG_OPTION_LENGTH = 7;

    private static final Pattern OPTION = Pattern.compile("[A-Za-z_-]{3,32}");
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private static final String UUID_EXAMPLE = " (such as 550e8400-e29b-41d4-a716-446655440000)";

    private final CommandSpec command;
    private final Arguments request;
    private final CommandParserOptions options;
    private final PartitionKeyRule keyRule;
    private int position = 1;
    private long number;

    /**
     * The previous stream id, which a transaction usually repeats. Its hash is computed only once.
     */
    private @Nullable StreamId lastStreamId;

    ArgumentCursor(CommandSpec command, Arguments request, CommandParserOptions options) {
        this.command = command;
        this.request = request;
        this.options = options;
        this.keyRule = options.keyRule().get();
    }

    public Arguments request() {
        return request;
    }

    /** Returns the lower-case command name, for classes that implement several commands. */
    public String command() {
        return command.name();
    }

    public CommandParserOptions options() {
        return options;
    }

    /** Rejects a request with the wrong arity for its command or subcommand, as Redis does. */
    public void requireArity() {
        if (!command.hasValidArity(request.count())) {
            throw wrongArityError(command.name());
        }
        CommandSpec subcommand = command.subcommandOf(request);
        if (subcommand != null && !subcommand.hasValidArity(request.count())) {
            throw wrongArityError(command.name() + "|" + subcommand.name());
        }
    }

    public boolean isHelp() {
        return request.count() == 2
                && request.isKeyword(1, "HELP")
                && !command.subcommands().isEmpty();
    }

    public List<String> helpLines() {
        return CommandHelp.of(command);
    }

    public static CommandRejectedException wrongArityError(String command) {
        return new CommandRejectedException(
                "ERR wrong number of arguments for '" + command + "' command");
    }

    public boolean atEnd() {
        return position == request.count();
    }

    /** Rewinds to a position that {@link #position} returned. */
    public void rewindTo(int earlierPosition) {
        position = earlierPosition;
    }

    /** Returns the index of the next argument. The command name has index 0. */
    public int position() {
        return position;
    }

    public CommandRejectedException unexpectedArgumentError(String expected) {
        String found = atEnd() ? "end of input" : request.kind(position).label();
        String option = intendedOption();
        return invalidArgument(
                "unexpected "
                        + found
                        + ": expected "
                        + expected
                        + butGot()
                        + (option == null ? "" : "; did you mean " + option + "?"));
    }

    /** Throws an error that names the next argument if it is a misspelled option of the command. */
    public void rejectMisspelledOption() {
        String option = intendedOption();
        if (option != null) {
            throw invalidArgument(
                    "unknown option '%s'; did you mean %s?"
                            .formatted(request.text(position), option));
        }
    }

    /** Returns the option of this command that the next argument nearly spells, or null. */
    private @Nullable String intendedOption() {
        String word =
                isText() ? TextExcerpt.of(request.bytes(position), MAX_QUOTED_LENGTH_BYTES) : "";
        if (!OPTION.matcher(word).matches()) {
            return null;
        }
        String capitals = word.toUpperCase(Locale.ROOT);
        List<String> known =
                command.selfAndSubcommands().stream()
                        .flatMap(each -> tokensOf(each.arguments()))
                        .toList();
        return SpellingSuggester.closestMatch(capitals, known)
                .filter(option -> !option.equals(capitals))
                .filter(option ->
                        word.length() >= LONG_OPTION_LENGTH
                                || SpellingSuggester.isOneEditApart(capitals, option))
                .orElse(null);
    }

    private static Stream<String> tokensOf(List<ArgumentSpec> arguments) {
        return arguments.stream()
                .flatMap(each ->
                        Stream.concat(Stream.ofNullable(each.token()), tokensOf(each.arguments())));
    }

    /** Returns an error suffix that quotes the next argument, if it is text or a number. */
    private String butGot() {
        byte[] word = peekWord();
        if (word == null) {
            return "";
        }
        if (!Utf8.isValid(word)) {
            return ", but got bytes that are not valid UTF-8";
        }
        String text = TextExcerpt.of(word, MAX_QUOTED_LENGTH_BYTES);
        return ", but got '" + CONTROL.matcher(text).replaceAll(" ") + "'";
    }

    /** Returns an {@code INVALIDARG} error. {@code problem} should name the argument. */
    public static CommandRejectedException invalidArgument(String problem) {
        return new CommandRejectedException(new Failure.InvalidArgument(problem));
    }

    public void requireEnd() {
        if (!atEnd()) {
            throw unexpectedArgumentError("end of input");
        }
    }

    public static void requireNotDuplicate(boolean isFirst, String option) {
        if (!isFirst) {
            throw invalidArgument(option + " already specified");
        }
    }

    public int remaining() {
        return request.count() - position;
    }

    /** Returns the next argument without consuming it, or null unless it is text or a number. */
    public byte @Nullable [] peekWord() {
        boolean isWord = !atEnd() && (isText() || request.kind(position).isNumeric());
        return isWord ? request.bytes(position) : null;
    }

    /** Returns the bytes of the argument {@code ahead} places after the next, or null if absent. */
    public byte @Nullable [] peek(int ahead) {
        return ahead < remaining() ? request.bytes(position + ahead) : null;
    }

    public void skip() {
        assert !atEnd();
        position++;
    }

    /** Returns true if the next argument is a string, which may be binary. */
    public boolean isText() {
        return !atEnd() && request.kind(position).isText();
    }

    /** Returns true if the next argument is this keyword, ignoring case. */
    public boolean isKeyword(String keyword) {
        return !atEnd() && request.isKeyword(position, keyword);
    }

    /** Consumes the next argument and returns true if it is this keyword, ignoring case. */
    public boolean takeKeyword(String keyword) {
        boolean found = isKeyword(keyword);
        if (found) {
            position++;
        }
        return found;
    }

    public void requireKeyword(String keyword, String expected) {
        if (!takeKeyword(keyword)) {
            throw unexpectedArgumentError(expected);
        }
    }

    /** Consumes an optional string, which may be binary. */
    public byte @Nullable [] takeBytes() {
        return isText() ? request.bytes(position++) : null;
    }

    /** Consumes a required string, which errors describe as {@code expected}. */
    public byte[] takeBytes(String expected) {
        if (!isText()) {
            throw unexpectedArgumentError(expected);
        }
        return request.bytes(position++);
    }

    /** Consumes a required UTF-8 string, which errors describe as {@code expected}. */
    public String takeText(String expected) {
        if (!isUtf8()) {
            throw unexpectedArgumentError(expected);
        }
        return request.text(position++);
    }

    /** Consumes a required stream id, which errors describe as {@code expected}. */
    public StreamId takeStreamId(String expected) {
        if (lastStreamId != null
                && isText()
                && Arrays.equals(request.bytes(position), lastStreamId.utf8())) {
            position++;
            return lastStreamId;
        }
        if (!isUtf8()) {
            throw unexpectedArgumentError(expected);
        }
        byte[] utf8 = request.bytes(position);
        String problem = StreamId.problemWith(utf8);
        if (problem != null) {
            throw invalidArgument(problem);
        }
        position++;
        lastStreamId = StreamId.ofUtf8(utf8);
        return lastStreamId;
    }

    public byte[] takeEventName() {
        if (!isUtf8()) {
            throw unexpectedArgumentError("event name");
        }
        byte[] utf8 = request.bytes(position);
        if (utf8.length > NewEvent.MAX_NAME_LENGTH_BYTES) {
            throw invalidArgument(
                    "event name must be at most "
                            + NewEvent.MAX_NAME_LENGTH_BYTES
                            + " bytes in length, but got "
                            + utf8.length);
        }
        position++;
        return utf8;
    }

    /** Consumes the required count after an option, and that many event names. */
    public List<byte[]> takeEventNames(String option) {
        long count = takeNumber("number of names after " + option);
        if (count < 1 || count > MAX_NAMES) {
            throw invalidArgument(
                    "number of names must be 1 to " + MAX_NAMES + ", but got " + count);
        }
        List<byte[]> names = new ArrayList<>();
        while (names.size() < count) {
            names.add(takeEventName());
        }
        return names;
    }

    public String takeSearchedText() {
        String text = takeText("text in UTF-8 after CONTAINS");
        int lengthBytes = request.bytes(position - 1).length;
        if (lengthBytes < 1 || lengthBytes > MAX_SEARCHED_LENGTH_BYTES) {
            throw invalidArgument(
                    "text after CONTAINS must be 1 to %d bytes in length, but got %d"
                            .formatted(MAX_SEARCHED_LENGTH_BYTES, lengthBytes));
        }
        return text;
    }

    public @Nullable UUID takeUuid() {
        UUID uuid = isText() ? UuidParser.parse(request.bytes(position)) : null;
        if (uuid != null) {
            position++;
        }
        return uuid;
    }

    /** Consumes a required UUID, which errors describe as {@code name}. */
    public UUID takeUuid(String name) {
        UUID uuid = takeUuid();
        if (uuid == null) {
            throw isUtf8()
                    ? invalidArgument(
                            "invalid " + name + ": expected a UUID" + UUID_EXAMPLE + butGot())
                    : unexpectedArgumentError(name);
        }
        return uuid;
    }

    public UUID takeUuidAfter(String option) {
        UUID uuid = takeUuid();
        if (uuid == null) {
            throw unexpectedArgumentError("UUID after " + option + UUID_EXAMPLE);
        }
        return uuid;
    }

    public PartitionKey takePartitionKey() {
        PartitionKey key = takeKey();
        if (key == null) {
            throw isUtf8()
                    ? invalidArgument(
                            "invalid partition key: expected a UUID" + keyExamples() + butGot())
                    : unexpectedArgumentError("partition key");
        }
        return key;
    }

    public PartitionKey takePartitionKeyOptionValue() {
        PartitionKey key = takeKey();
        if (key == null) {
            throw unexpectedArgumentError("UUID after PARTITION_KEY" + keyExamples());
        }
        return key;
    }

    /** Consumes an optional partition key, given as a UUID or a tag. */
    private @Nullable PartitionKey takeKey() {
        UUID uuid = takeUuid();
        if (uuid != null) {
            return PartitionKey.of(uuid);
        }
        PartitionKey ofTag = isText() ? HashTagParser.parse(request.bytes(position)) : null;
        if (ofTag != null) {
            CommandRejectedException.throwIfPresent(HashTagParser.checkTagsSupported(keyRule));
            position++;
        }
        return ofTag;
    }

    /** Returns an error suffix with examples of valid partition keys. */
    private String keyExamples() {
        return " (such as partition_key in the reply to an append)"
                + (keyRule == PartitionKeyRule.TAG ? " or a tag (such as {1} for order-{1})" : "");
    }

    /** Consumes an optional {@code PARTITION_KEY <key>}, and returns the key of the stream. */
    public PartitionKey takePartitionKeyOrDefault(StreamId streamId) {
        return resolvePartitionKey(
                streamId, takeKeyword("PARTITION_KEY") ? takePartitionKey() : null);
    }

    /** Returns the client's validated partition key or, if that is null, the stream's default. */
    public PartitionKey resolvePartitionKey(StreamId streamId, @Nullable PartitionKey explicitKey) {
        CommandRejectedException.throwIfPresent(
                PartitionKeyResolver.validate(keyRule, streamId, explicitKey));
        return PartitionKeyResolver.resolve(keyRule, streamId, explicitKey);
    }

    /** Consumes an optional unsigned 64-bit number, which {@link #parsedNumber} then returns. */
    public boolean takeNumber() {
        byte[] digits = peekWord();
        if (digits == null || !UnsignedLongParser.isValid(digits)) {
            return false;
        }
        number = UnsignedLongParser.parse(digits);
        position++;
        return true;
    }

    /** Consumes a required number, capped at 2^63 - 1. Errors describe it as {@code expected}. */
    public long takeNumber(String expected) {
        if (!takeNumber()) {
            throw unexpectedArgumentError(expected);
        }
        return parsedNumberClamped();
    }

    /** Consumes a required number of at least 1, capped at 2^63 - 1. */
    public long takePositiveNumber() {
        long taken = takeNumber("number");
        if (taken == 0) {
            throw invalidArgument("number 0 must not be less than 1");
        }
        return taken;
    }

    /** Consumes the required bound of a time range after an option, in epoch milliseconds. */
    public long takeTime(String option) {
        checkNumber(option, number -> TimeArgument.problemWithBound(BigDecimal.valueOf(number)));
        return Math.max(0, takeMillis(option)); // no event is older than the epoch
    }

    /** Rejects the next argument, the time after an option, if it is a number of seconds. */
    public void rejectSeconds(String option) {
        checkNumber(option, TimeArgument::problemWithTimestamp);
    }

    private void checkNumber(String option, LongFunction<@Nullable String> problemWith) {
        int before = position;
        String problem = takeNumber() ? problemWith.apply(parsedNumberClamped()) : null;
        rewindTo(before);
        if (problem != null) {
            throw invalidArgument(option + " " + problem);
        }
    }

    /** Consumes a required event timestamp in epoch milliseconds, and validates its range. */
    public long takeEventTime(String option) {
        long millis = takeMillis(option);
        if (!TimeParser.isValidEventTime(millis)) {
            byte[] given = request.bytes(position - 1);
            String text = TextExcerpt.of(given);
            String unit = UnsignedLongParser.isValid(given) ? " ms" : "";
            throw invalidArgument(option + " " + TimeParser.outOfRangeError(text + unit));
        }
        return millis;
    }

    /** Consumes a time. Allocates no string for a number, because every append may have one. */
    private long takeMillis(String option) {
        if (takeNumber()) {
            return parsedNumberClamped();
        }
        if (!isUtf8() || request.bytes(position).length > MAX_TIME_LENGTH_BYTES) {
            throw unexpectedArgumentError("time after " + option);
        }
        try {
            long millis = TimeParser.parseMillis(request.text(position));
            position++;
            return millis;
        } catch (IllegalArgumentException e) {
            throw invalidArgument(option + " " + e.getMessage());
        }
    }

    /** Returns the unsigned 64-bit number that {@link #takeNumber()} consumed. */
    public long parsedNumber() {
        return number;
    }

    /** Returns {@link #parsedNumber} capped at 2^63 - 1, which no version or count exceeds. */
    public long parsedNumberClamped() {
        return number < 0 ? Long.MAX_VALUE : number;
    }

    /** Consumes a required partition, given as a key (UUID or tag) or an id. */
    public PartitionSelector takePartition() {
        PartitionKey key = takeKey();
        if (key != null) {
            return new PartitionSelector.ByKey(key);
        }
        int before = position;
        if (takeNumber() && Long.compareUnsigned(number, MAX_PARTITION_ID) <= 0) {
            return new PartitionSelector.ById((int) number);
        }
        rewindTo(before);
        throw unexpectedArgumentError("partition id or key");
    }

    public boolean isUtf8() {
        return isText() && Utf8.isValid(request.bytes(position));
    }
}
