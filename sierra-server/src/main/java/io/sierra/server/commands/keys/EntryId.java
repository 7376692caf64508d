package io.sierra.server.commands.keys;

import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.text.UnsignedNumber;
import io.sierra.storage.read.EventView;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * {@code <milliseconds>-<version>}: the id of an entry, or what a client gives as one. Ordered as
 * in Redis. {@link EntryPosition} tells what it means in a stream.
 */
public record EntryId(long millis, long version) implements Comparable<EntryId> {
    /** {@code 0-0}, which is before every entry. */
    public static final EntryId MIN = new EntryId(0, 0);

    /** An id behind every entry. */
    public static final EntryId MAX = new EntryId(Long.MAX_VALUE, Long.MAX_VALUE);

    /** The id of an event. */
    public static EntryId of(EventView event) {
        return new EntryId(
                TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()), event.streamVersion());
    }

    /** Takes a mandatory id; milliseconds alone mean version 0. */
    public static EntryId take(Words words) {
        byte[] word = words.peekWord();
        EntryId id = word == null ? null : parse(word, /* missingVersion= */ 0);
        if (id == null) {
            throw invalid();
        }
        words.skip();
        return id;
    }

    /**
     * The id in a text, with numbers cut to 2^63 - 1; null if it is none.
     *
     * @param missingVersion for milliseconds alone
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

    /** Redis's refusal of a word that is no id. */
    public static RefusedException invalid() {
        return new RefusedException("ERR Invalid stream ID specified as stream command argument");
    }

    private static long numberIn(byte[] text, int start, int end) {
        byte[] digits = Arrays.copyOfRange(text, start, end);
        return UnsignedNumber.isValid(digits) ? UnsignedNumber.parseCut(digits) : -1;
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
