package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.SnapshotStreams;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How long the events of some streams stay.
 *
 * @param pattern a stream id, or a prefix and {@code *}
 * @param count of days or events; 0 for the other kinds
 */
public record Rule(String pattern, Keep keep, long count) {
    /** Pattern of all streams, except those that begin with {@code $}. */
    public static final String EVERYTHING = "*";

    /** A hundred years. */
    private static final long MAX_DAYS = 36_500;

    /** More than a stream ever has, and far from an overflow. */
    private static final long MAX_EVENTS = 1_000_000_000_000L;

    /** Fewest events that are worth an order, which stays for ever. */
    private static final long MIN_EXCESS = 8;

    /** Kinds of rules. */
    public enum Keep {
        DAYS,
        EVENTS,
        FOREVER,
        /** Until {@code XADD} asks for a trim. */
        ASKED;

        public boolean hasCount() {
            return this == DAYS || this == EVENTS;
        }

        /** Its name in replies and in the store. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Refuses what is no rule, with a message for the client. */
    public Rule {
        requireValid(pattern);
        long most = keep == Keep.DAYS ? MAX_DAYS : MAX_EVENTS;
        if (keep.hasCount() && (count < 1 || count > most)) {
            throw new IllegalArgumentException(
                    "number after %s must be 1 to %d, but got %d".formatted(keep, most, count));
        }
    }

    /** Refuses what is no pattern, with a message for the client. */
    public static void requireValid(String pattern) {
        String name = nameOf(pattern);
        if (pattern.isEmpty()) {
            throw new IllegalArgumentException("pattern must not be empty");
        }
        if (pattern.startsWith("$")) {
            throw new IllegalArgumentException(
                    "pattern must not begin with $: retention policies do not apply to such"
                            + " streams");
        }
        if (name.contains("*")) {
            throw new IllegalArgumentException(
                    "pattern must be a stream id, or a prefix with one * at its end, but got "
                            + pattern);
        }
        String problem = name.isEmpty() ? null : StreamId.problemWith(name.getBytes(UTF_8));
        if (problem != null) {
            throw new IllegalArgumentException("pattern cannot match any stream id: " + problem);
        }
    }

    private static String nameOf(String pattern) {
        return pattern.endsWith("*") ? pattern.substring(0, pattern.length() - 1) : pattern;
    }

    /** Events beyond so many that a stream has when it is trimmed: one order takes them all. */
    static long excessOf(long kept) {
        return Math.max(MIN_EXCESS, Math.ceilDiv(kept, 4));
    }

    boolean isPrefix() {
        return pattern.endsWith("*");
    }

    /** The snapshot stream of the one stream that this policy names; null for a prefix. */
    @Nullable StreamId snapshots() {
        return isPrefix() ? null : SnapshotStreams.of(StreamId.of(pattern));
    }

    /** The pattern without its {@code *}. */
    String name() {
        return nameOf(pattern);
    }
}
