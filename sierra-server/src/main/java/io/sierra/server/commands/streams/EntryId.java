package io.sierra.server.commands.streams;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.text.UnsignedLongParser;
import io.sierra.storage.read.EventView;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A Redis stream entry id, {@code <milliseconds>-<version>}, ordered as in Redis. {@link
 * EntryIdResolver} maps an id to a position in a stream.
 */
public record EntryId(long millis, long version) implements Comparable<EntryId> {
    /** {@code 0-0}, which sorts before every entry. */
    public static final EntryId MIN = new EntryId(0, 0);

    /** An id that sorts after every entry. */
    public static final EntryId MAX = new EntryId(Long.MAX_VALUE, Long.MAX_VALUE);

    public static EntryId of(EventView event) {
        return new EntryId(
                TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()), event.streamVersion());
    }

    /** Parses the next argument as an id. Milliseconds alone imply version 0. */
    public static EntryId take(ArgumentCursor words) {
        byte[] word = words.peekWord();
        EntryId id = word == null ? null : parse(word, /* missingVersion= */ 0);
        if (id == null) {
            throw invalidIdError();
        }
        words.skip();
        return id;
    }

    /**
     * Parses an id, clamping its numbers to 2^63 - 1; returns null if the text is malformed.
     *
     * @param missingVersion the version to use if the text has only milliseconds
     */
    public static @Nullable EntryId parse(byte[] text, long missingVersion) {
        int dash = 0;
        while (dash < text.length && text[dash] != '-') {
            dash++;
        }
        long millis = numberIn(text, 0, dash);
        long version = dash == text.length ? missingVersion : numberIn(text, dash + 1, text.length);
        return millis < 0 || version < 0 ? null : new EntryId(millis, version);
    }

    public static CommandRejectedException invalidIdError() {
        return new CommandRejectedException(
                "ERR Invalid stream ID specified as stream command argument");
    }

    private static long numberIn(byte[] text, int start, int end) {
        byte[] digits = Arrays.copyOfRange(text, start, end);
        return UnsignedLongParser.isValid(digits) ? UnsignedLongParser.parseClamped(digits) : -1;
    }

    @Override
    public int compareTo(EntryId other) {
        return millis != other.millis
                ? Long.compare(millis, other.millis)
                : Long.compare(version, other.version);
    }

    @Override
    public String toString() {
        return millis + "-" + version;
    }
}
