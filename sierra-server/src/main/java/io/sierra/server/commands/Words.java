package io.sierra.server.commands;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.internal.TagKeys;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;
import io.sierra.server.spec.CommandHelp;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.text.TimeText;
import io.sierra.server.text.UnsignedNumber;
import io.sierra.server.text.Utf8;
import io.sierra.server.text.UuidParser;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Walks through the words of a request. Every {@code take…} moves on if the next word is of the
 * wanted kind. If it is not, a mandatory word refuses the request with an error that says what was
 * expected, and an optional one is null or false.
 */
public final class Words {
    private static final long MAX_PARTITION_ID = UnsignedNumber.MAX_PARTITION_ID;

    /** Most names that a client may look for at once. */
    private static final long MAX_NAMES = 1000;

    /** Longest text that a client may look for. */
    private static final int MAX_SEARCHED_LENGTH_BYTES = 1024;

    /** Longest text of a time. */
    private static final int MAX_TIME_LENGTH_BYTES = 64;

    /** Longest part of a word that an error quotes. */
    private static final int MAX_QUOTED_LENGTH_BYTES = 64;

    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private static final String UUID_EXAMPLE = " (such as 550e8400-e29b-41d4-a716-446655440000)";

    private final CommandSpec command;
    private final Arguments request;
    private final WordOptions options;
    private final KeyRule keyRule;
    private int position = 1;
    private long number;

    Words(CommandSpec command, Arguments request, WordOptions options) {
        this.command = command;
        this.request = request;
        this.options = options;
        this.keyRule = options.keyRule().get();
    }

    /** The whole request. */
    public Arguments request() {
        return request;
    }

    /** The command's name in lower case, for a class that has several commands. */
    public String command() {
        return command.name();
    }

    /** Settings that concern the words of clients. */
    public WordOptions options() {
        return options;
    }

    /** Refuses a request with too few or too many words for its command or subcommand, as Redis. */
    public void requireCount() {
        if (!command.acceptsCount(request.count())) {
            throw wrongCount(command.name());
        }
        CommandSpec subcommand = command.subcommandOf(request);
        if (subcommand != null && !subcommand.acceptsCount(request.count())) {
            throw wrongCount(command.name() + "|" + subcommand.name());
        }
    }

    /** Whether the request asks for the command's subcommands. */
    public boolean isHelp() {
        return request.count() == 2 && request.is(1, "HELP") && !command.subcommands().isEmpty();
    }

    /** The answer to such a request. */
    public List<String> help() {
        return CommandHelp.of(command);
    }

    /** Refuses a request of the wrong length. */
    public static RefusedException wrongCount(String command) {
        return new RefusedException("ERR wrong number of arguments for '" + command + "' command");
    }

    /** Whether all words are taken. */
    public boolean atEnd() {
        return position == request.count();
    }

    /** Goes back to where a {@link #position} was taken. */
    public void backTo(int earlierPosition) {
        position = earlierPosition;
    }

    /** Number of words that are taken, the command included. */
    public int position() {
        return position;
    }

    /** Refuses the request because of its next word, or because there is none. */
    public RefusedException unexpected(String expected) {
        String found = atEnd() ? "end of input" : request.kind(position).label();
        return invalidArgument("unexpected " + found + ": expected " + expected + butGot());
    }

    /** Quotes the next word, as a suffix for an error; empty if it is neither text nor a number. */
    private String butGot() {
        byte[] word = peekWord();
        if (word == null) {
            return "";
        }
        if (!Utf8.isValid(word)) {
            return ", but got bytes that are not valid UTF-8";
        }
        int length = Math.min(word.length, MAX_QUOTED_LENGTH_BYTES);
        while (length < word.length && (word[length] & 0xC0) == 0x80) {
            length--; // inside a character
        }
        String text = new String(word, 0, length, StandardCharsets.UTF_8);
        return ", but got '"
                + CONTROL.matcher(text).replaceAll(" ")
                + (length < word.length ? "...'" : "'");
    }

    /** Refuses the request because of {@code problem}, which names the argument. */
    public static RefusedException invalidArgument(String problem) {
        return new RefusedException(new Failure.InvalidArgument(problem));
    }

    /**
     * @deprecated Use {@link #invalidArgument}.
     */
    @Deprecated
    public static RefusedException because(String problem) {
        return invalidArgument(problem);
    }

    /** Refuses the request if there are further words. */
    public void requireEnd() {
        if (!atEnd()) {
            throw unexpected("end of input");
        }
    }

    /** Refuses an option that was there before. */
    public static void requireFirst(boolean isFirst, String option) {
        if (!isFirst) {
            throw invalidArgument(option + " already specified");
        }
    }

    /** Number of arguments that are still to take. */
    public int remaining() {
        return request.count() - position;
    }

    /** Text of the next word or digits of the next number; null if it is of another kind. */
    public byte @Nullable [] peekWord() {
        boolean isWord = !atEnd() && (isText() || request.kind(position).isNumeric());
        return isWord ? request.bytes(position) : null;
    }

    /** Takes the word that {@link #peekWord} showed. */
    public void skip() {
        assert !atEnd();
        position++;
    }

    /** Whether the next word can be text or data. */
    public boolean isText() {
        return !atEnd() && request.kind(position).isText();
    }

    /** Whether the next word is this one, in any case. */
    public boolean isKeyword(String keyword) {
        return !atEnd() && request.is(position, keyword);
    }

    /** Takes the next word if it is this one, in any case. */
    public boolean takeKeyword(String keyword) {
        boolean found = isKeyword(keyword);
        if (found) {
            position++;
        }
        return found;
    }

    /** An optional text or data. */
    public byte @Nullable [] takeData() {
        return isText() ? request.bytes(position++) : null;
    }

    /** A mandatory text, called {@code expected}. */
    public String takeText(String expected) {
        if (!isUtf8()) {
            throw unexpected(expected);
        }
        return request.text(position++);
    }

    /** A mandatory stream id, called {@code expected}. */
    public StreamId takeStreamId(String expected) {
        if (!isUtf8()) {
            throw unexpected(expected);
        }
        byte[] utf8 = request.bytes(position);
        String problem = StreamId.problemWith(utf8);
        if (problem != null) {
            throw invalidArgument(problem);
        }
        position++;
        return StreamId.ofUtf8(utf8);
    }

    /** A mandatory event name. */
    public byte[] takeEventName() {
        if (!isUtf8()) {
            throw unexpected("event name");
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

    /** The mandatory count after an option, and as many event names. */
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

    /** The mandatory text after {@code CONTAINS}. */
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

    /** An optional UUID. */
    public @Nullable UUID takeUuid() {
        UUID uuid = isText() ? UuidParser.parse(request.bytes(position)) : null;
        if (uuid != null) {
            position++;
        }
        return uuid;
    }

    /** A mandatory UUID, called {@code name}. */
    public UUID takeUuid(String name) {
        UUID uuid = takeUuid();
        if (uuid == null) {
            throw isUtf8()
                    ? invalidArgument(
                            "invalid " + name + ": expected a UUID" + UUID_EXAMPLE + butGot())
                    : unexpected(name);
        }
        return uuid;
    }

    /** A mandatory UUID after an option. */
    public UUID takeUuidAfter(String option) {
        UUID uuid = takeUuid();
        if (uuid == null) {
            throw unexpected("UUID after " + option + UUID_EXAMPLE);
        }
        return uuid;
    }

    /** A mandatory partition key. */
    public PartitionKey takePartitionKey() {
        PartitionKey key = takeKey();
        if (key == null) {
            throw isUtf8()
                    ? invalidArgument(
                            "invalid partition key: expected a UUID" + aboutKeys() + butGot())
                    : unexpected("partition key");
        }
        return key;
    }

    /** The mandatory key after the option {@code PARTITION_KEY}. */
    public PartitionKey takeOptionalKey() {
        PartitionKey key = takeKey();
        if (key == null) {
            throw unexpected("UUID after PARTITION_KEY" + aboutKeys());
        }
        return key;
    }

    /** An optional partition key, as a UUID or as a tag. */
    private @Nullable PartitionKey takeKey() {
        UUID uuid = takeUuid();
        if (uuid != null) {
            return PartitionKey.of(uuid);
        }
        PartitionKey ofTag = isText() ? TagKeys.parse(request.bytes(position)) : null;
        if (ofTag != null) {
            Failure problem = TagKeys.problemWith(keyRule);
            if (problem != null) {
                throw new RefusedException(problem);
            }
            position++;
        }
        return ofTag;
    }

    /** Hint where keys come from, to be put after what was expected. */
    private String aboutKeys() {
        return " (such as partition_key in the reply to an append)"
                + (keyRule == KeyRule.TAG ? " or a tag (such as {order-1})" : "");
    }

    /**
     * The partition key of a stream.
     *
     * @param named by the client; null if it names none
     */
    public PartitionKey keyOf(StreamId streamId, @Nullable PartitionKey named) {
        Failure problem = StreamKeys.problemWith(keyRule, streamId, named);
        if (problem != null) {
            throw new RefusedException(problem);
        }
        return StreamKeys.keyOf(keyRule, streamId, named);
    }

    /** Takes an optional number of 64 unsigned bits; {@link #number} has it afterwards. */
    public boolean takeNumber() {
        byte[] digits = peekWord();
        if (digits == null || !UnsignedNumber.isValid(digits)) {
            return false;
        }
        number = UnsignedNumber.parse(digits);
        position++;
        return true;
    }

    /** A mandatory number, called {@code expected}; cut as {@link #cutNumber}. */
    public long takeNumber(String expected) {
        if (!takeNumber()) {
            throw unexpected(expected);
        }
        return cutNumber();
    }

    /** A mandatory number of at least 1, cut as {@link #cutNumber}. */
    public long takePositiveNumber() {
        long taken = takeNumber("number");
        if (taken == 0) {
            throw invalidArgument("number 0 must not be less than 1");
        }
        return taken;
    }

    /** The mandatory time after an option, from or to which events are wanted, in milliseconds. */
    public long takeTime(String option) {
        return Math.max(0, takeMillis(option)); // there is no event before
    }

    /** The same for the time of an event, which has to be in the range of events. */
    public long takeEventTime(String option) {
        long millis = takeMillis(option);
        if (!TimeText.isOfEvents(millis)) {
            byte[] given = request.bytes(position - 1);
            String text = new String(given, StandardCharsets.UTF_8);
            String unit = UnsignedNumber.isValid(given) ? " ms" : "";
            throw invalidArgument(option + " " + TimeText.outOfRange(text + unit));
        }
        return millis;
    }

    /** Takes a time. No text is made of a number, since each append may have one. */
    private long takeMillis(String option) {
        if (takeNumber()) {
            return cutNumber();
        }
        if (!isUtf8() || request.bytes(position).length > MAX_TIME_LENGTH_BYTES) {
            throw unexpected("time after " + option);
        }
        try {
            long millis = TimeText.millisOf(request.text(position));
            position++;
            return millis;
        } catch (IllegalArgumentException e) {
            throw invalidArgument(option + " " + e.getMessage());
        }
    }

    /** The number that {@link #takeNumber()} found, of 64 unsigned bits. */
    public long number() {
        return number;
    }

    /** The same number, cut to 2^63 - 1: no version or count goes beyond. */
    public long cutNumber() {
        return number < 0 ? Long.MAX_VALUE : number;
    }

    /** A mandatory partition, by key if it reads as a UUID or a tag, else by id. */
    public PartitionSelector takePartition() {
        PartitionKey key = takeKey();
        if (key != null) {
            return new PartitionSelector.ByKey(key);
        }
        int before = position;
        if (takeNumber() && Long.compareUnsigned(number, MAX_PARTITION_ID) <= 0) {
            return new PartitionSelector.ById((int) number);
        }
        backTo(before);
        throw unexpected("partition id or key");
    }

    /** Whether the next word is text in UTF-8. */
    public boolean isUtf8() {
        return isText() && Utf8.isValid(request.bytes(position));
    }
}
