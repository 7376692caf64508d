package io.sierra.client.test;

import io.sierra.client.resp.RespValue;
import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.id.PartitionKey;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments of a command for the in-memory test store, one by one, with the real
 * server's default limits.
 */
final class ArgumentParser {
    private static final int MAX_WORDS = 1 << 20;
    private static final int MAX_WORD_BYTES = 32 << 20;
    private static final int MAX_COMMAND_BYTES = 128 << 20;
    private static final int MAX_NAME_BYTES = 255;
    private static final int MAX_NAMES = 1000;
    private static final long LAST_EVENT_MILLIS = Long.MAX_VALUE / 1_000_000;
    private static final BigInteger MAX_NUMBER =
            BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);

    private static final int MAX_QUOTED_CHARACTERS = 64;
    private static final Pattern TAG = Pattern.compile("\\{[^}]+}");
    private static final Pattern UUID_FORM =
            Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final List<byte[]> words = new ArrayList<>();
    private int next;

    ArgumentParser(RespValue.Array command) throws CommandException {
        if (command.elements().size() > MAX_WORDS) {
            throw new CommandException("ERR Protocol error: invalid multibulk length");
        }
        long bytes = 0;
        for (RespValue word : command.elements()) {
            byte[] text = word instanceof RespValue.Text given ? given.bytes() : new byte[0];
            bytes += text.length;
            if (text.length > MAX_WORD_BYTES) {
                throw new CommandException(
                        "ERR argument of %d bytes is larger than the limit of %d"
                                .formatted(text.length, MAX_WORD_BYTES));
            }
            words.add(text);
        }
        if (bytes > MAX_COMMAND_BYTES) {
            throw new CommandException(
                    "ERR command is larger than the limit of " + MAX_COMMAND_BYTES + " bytes");
        }
    }

    boolean hasNext() {
        return next < words.size();
    }

    /** Returns true if one of the remaining arguments is the keyword. */
    boolean contains(String keyword) {
        return words.subList(next, words.size()).stream()
                .anyMatch(
                        word -> keyword.equalsIgnoreCase(new String(word, StandardCharsets.UTF_8)));
    }

    /** Returns the error for an unexpected or missing argument. */
    CommandException unexpected(String expected) {
        return new CommandException(
                "INVALIDARG unexpected %s: expected %s"
                        .formatted(hasNext() ? "string" : "end of input", expected));
    }

    /** Rejects the command if there is a problem. */
    static void refuse(@Nullable String problem) throws CommandException {
        if (problem != null) {
            throw new CommandException("INVALIDARG " + problem);
        }
    }

    void requireEnd() throws CommandException {
        if (hasNext()) {
            throw unexpected("end of input");
        }
    }

    String next(String expected) throws CommandException {
        byte[] word = bytes(expected);
        String text = new String(word, StandardCharsets.UTF_8);
        if (!Arrays.equals(text.getBytes(StandardCharsets.UTF_8), word)) {
            throw unexpected(expected);
        }
        return text;
    }

    byte[] bytes(String expected) throws CommandException {
        if (!hasNext()) {
            throw unexpected(expected);
        }
        return words.get(next++);
    }

    /** Returns the argument {@code ahead} places after the next, or null if absent. */
    byte @Nullable [] peek(int ahead) {
        return next + ahead < words.size() ? words.get(next + ahead) : null;
    }

    /** Returns true if the next argument is this option, ignoring case. */
    boolean isNext(String option) {
        return hasNext()
                && new String(words.get(next), StandardCharsets.UTF_8)
                        .toUpperCase(Locale.ROOT)
                        .equals(option);
    }

    /** Returns true if this option is the only remaining argument. */
    boolean isLast(String option) {
        return next == words.size() - 1 && isNext(option);
    }

    /** Consumes the next argument only if it is this option; returns true if it did. */
    boolean skipIf(String option) {
        boolean isOption = isNext(option);
        next += isOption ? 1 : 0;
        return isOption;
    }

    long unsigned(String expected) throws CommandException {
        String word = next(expected);
        if (isNumber(word)) {
            BigInteger number = new BigInteger(word);
            if (number.compareTo(MAX_NUMBER) <= 0) {
                return number.longValue();
            }
        }
        throw unexpected(expected);
    }

    private static boolean isNumber(String word) {
        return !word.isEmpty() && word.chars().allMatch(digit -> digit >= '0' && digit <= '9');
    }

    /** Reads an unsigned number, capped at 2^63 - 1, which no version or count exceeds. */
    long number(String expected) throws CommandException {
        long number = unsigned(expected);
        return number < 0 ? Long.MAX_VALUE : number;
    }

    /** Reads epoch milliseconds, a date, or a time with an offset. */
    long millis(String option) throws CommandException {
        return millis(option, number -> TimeArgument.problemWithBound(BigDecimal.valueOf(number)));
    }

    private long millis(String option, LongFunction<@Nullable String> problemWith)
            throws CommandException {
        String word = next("time after " + option);
        try {
            if (isNumber(word)) {
                long millis =
                        new BigInteger(word).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
                String problem = problemWith.apply(millis);
                refuse(problem == null ? null : option + " " + problem);
                return millis;
            }
            return word.indexOf('T') < 0
                    ? LocalDate.parse(word).atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli()
                    : OffsetDateTime.parse(word).toInstant().toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw new CommandException(
                    "INVALIDARG %s must be milliseconds since 1970 or a time like 2024-05-06T07:08:09Z, not %s"
                            .formatted(option, word));
        }
    }

    /** Reads a time and validates that it is in the range of event timestamps. */
    long eventMillis(String option) throws CommandException {
        long millis = millis(option, TimeArgument::problemWithTimestamp);
        if (millis < 0 || millis > LAST_EVENT_MILLIS) {
            throw new CommandException("INVALIDARG " + option + " must be between 1970 and 2262");
        }
        return millis;
    }

    UUID uuid(String expected) throws CommandException {
        String word = next(expected);
        try {
            return UUID.fromString(word);
        } catch (IllegalArgumentException e) {
            throw new CommandException(
                    "INVALIDARG invalid %s: expected a UUID, but got '%s'"
                            .formatted(expected, shortened(word)));
        }
    }

    private static String shortened(String word) {
        String line = word.replaceAll("\\p{Cc}", " ");
        return line.length() > MAX_QUOTED_CHARACTERS
                ? line.substring(0, MAX_QUOTED_CHARACTERS) + "..."
                : line;
    }

    PartitionKey key() throws CommandException {
        String word = next("partition key");
        if (TAG.matcher(word).matches()) {
            String tag = word.substring(1, word.length() - 1);
            if (UUID_FORM
                    .matcher(tag)
                    .matches()) { // as in the server, a UUID is not hashed as a tag
                return PartitionKey.of(UUID.fromString(tag));
            }
            return InMemoryEventStore.keyOf(word, /* named= */ null);
        }
        next--;
        return PartitionKey.of(uuid("partition key"));
    }

    /** Reads a partition number, or a partition key and returns its partition. */
    int partition(InMemoryEventStore store) throws CommandException {
        String word = next("partition id or key");
        if (!isNumber(word)) {
            next--;
            return store.partitionOf(key());
        }
        if (new BigInteger(word).compareTo(BigInteger.valueOf(store.partitionCount())) >= 0) {
            throw new CommandException(
                    "INVALIDARG partition %s does not exist, this cluster has %d"
                            .formatted(word, store.partitionCount()));
        }
        return Integer.parseInt(word);
    }

    String eventName() throws CommandException {
        String name = next("event name");
        int length = name.getBytes(StandardCharsets.UTF_8).length;
        if (length > MAX_NAME_BYTES) {
            throw new CommandException(
                    "INVALIDARG event name must be at most %d bytes in length, but got %d"
                            .formatted(MAX_NAME_BYTES, length));
        }
        return name;
    }

    /** Reads a count, followed by that many event names. */
    List<String> eventNames() throws CommandException {
        long count = number("number of names after NAMES");
        if (count < 1 || count > MAX_NAMES) {
            throw new CommandException(
                    "INVALIDARG number of names must be 1 to %d, but got %d"
                            .formatted(MAX_NAMES, count));
        }
        List<String> names = new ArrayList<>();
        while (names.size() < count) {
            names.add(eventName());
        }
        return names;
    }
}
