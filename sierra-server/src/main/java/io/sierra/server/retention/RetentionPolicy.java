package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.erase.SnapshotStreamNaming;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A retention policy: how long, or how many of, the events of matching streams are kept.
 *
 * @param pattern a stream id, or a prefix followed by {@code *}
 * @param count the number of days or events to keep; 0 for the other kinds
 */
public record RetentionPolicy(String pattern, Keep keep, long count) {
    /** The pattern that matches all streams, except those that begin with {@code $}. */
    public static final String EVERYTHING = "*";

    private static final long MAX_DAYS = 36_500;

    /** An upper bound that exceeds any real stream's length, yet cannot cause an overflow. */
    private static final long MAX_EVENTS = 1_000_000_000_000L;

    /** Minimum number of events that justify a tombstone, which is kept forever. */
    private static final long MIN_EXCESS = 8;

    public enum Keep {
        DAYS,
        /** Delete a whole stream once its newest event is some days old. */
        IDLE,
        EVENTS,
        FOREVER,
        /** Keep events until {@code XADD} requests a trim. */
        ASKED;

        public boolean hasCount() {
            return isByAge() || this == EVENTS;
        }

        /**
         * Returns true if the count is a number of days, so that the policy depends on the clock.
         */
        public boolean isByAge() {
            return this == DAYS || this == IDLE;
        }

        /** Returns the name used in replies and in the store. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Validates the policy. The exception's message is meant for the client. */
    public RetentionPolicy {
        requireValid(pattern);
        long most = keep.isByAge() ? MAX_DAYS : MAX_EVENTS;
        if (keep.hasCount() && (count < 1 || count > most)) {
            throw new IllegalArgumentException(
                    "number after %s must be 1 to %d, but got %d".formatted(keep, most, count));
        }
    }

    /** Validates a pattern. The exception's message is meant for the client. */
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
                            + TextExcerpt.of(pattern));
        }
        String problem = name.isEmpty() ? null : StreamId.problemWith(name.getBytes(UTF_8));
        if (problem != null) {
            throw new IllegalArgumentException("pattern cannot match any stream id: " + problem);
        }
    }

    private static String nameOf(String pattern) {
        return pattern.endsWith("*") ? pattern.substring(0, pattern.length() - 1) : pattern;
    }

    /** Returns how many events beyond {@code kept} a stream accumulates before it is trimmed. */
    static long excessOf(long kept) {
        return Math.max(MIN_EXCESS, Math.ceilDiv(kept, 4));
    }

    boolean isPrefix() {
        return pattern.endsWith("*");
    }

    /** Returns the snapshot stream of the stream that this policy names, or null for a prefix. */
    @Nullable StreamId snapshots() {
        return isPrefix() ? null : SnapshotStreamNaming.snapshotStreamOf(StreamId.of(pattern));
    }

    /** The pattern without its {@code *}. */
    String name() {
        return nameOf(pattern);
    }

    /** Lists the streams with this policy's prefix, or the named stream and its snapshot stream. */
    StreamListCursor streams(Node node, IntPredicate partitions) {
        List<StreamId> names =
                isPrefix()
                        ? List.of()
                        : Stream.concat(
                                        Stream.of(StreamId.of(name())),
                                        Stream.ofNullable(snapshots()))
                                .toList();
        return new StreamListCursor(node, name(), names, partitions);
    }
}
