package io.sierra.client.internal.subscription;

import io.sierra.client.ExpiredEventsException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which events a consumer needs, and which gaps it accepts. The server judges the gaps, and reports
 * one with the error {@code EXPIRED}.
 *
 * @param allowedUntil the time of the last accepted trim, erasure or loss; null to accept none, and
 *     {@link #FOREVER} to accept all
 */
public record GapPolicy(Needs needs, @Nullable Instant allowedUntil) {
    public static final Instant FOREVER = Instant.MAX;
    public static final GapPolicy ALLOW_ALL = new GapPolicy(Needs.EVENTS, FOREVER);

    private static final String GAP = "EXPIRED ";
    private static final String ADVICE = "; to accept this gap, pass ALLOWEXPIRED ";
    private static final String OLD_ADVICE = "; to skip them, poll without COMPLETE";
    private static final String NEEDS_RELEASE = "checking this needs SierraDB 0.12.0 on every node";

    /** The modes of the option {@code COMPLETE}. */
    public enum Needs {
        /** The events that were readable at the consumer's start or later. */
        EVENTS,
        /** Also the earlier events of each stream that has not been deleted whole. */
        STREAMS,
        /** All events that were ever stored, none of them erased. */
        HISTORY
    }

    public boolean allowsAll() {
        return FOREVER.equals(allowedUntil);
    }

    /** Returns true if the application has accepted only the gaps up to a time. */
    public boolean allowsSome() {
        return allowedUntil != null && !allowsAll();
    }

    /** Returns the options of {@code EFEED} and {@code EPSUB} for a group, which has a start. */
    public List<Object> options() {
        List<Object> words = new ArrayList<>();
        if (!allowsAll()) {
            words.addAll(needs == Needs.EVENTS ? List.of("COMPLETE") : List.of("COMPLETE", needs));
        }
        if (allowsSome()) {
            words.addAll(List.of("ALLOWEXPIRED", String.valueOf(allowedUntil)));
        }
        return words;
    }

    /** Returns the options for a consumer with this start. */
    public List<Object> optionsSince(long startMillis) {
        List<Object> words = options();
        words.addAll(List.of("SINCE", Instant.ofEpochMilli(startMillis).toString()));
        return words;
    }

    public static boolean isGap(String error) {
        return error.startsWith(GAP);
    }

    /** Returns what is missing, without the server's advice. */
    static String causeOf(String gap) {
        int advice = gap.lastIndexOf(ADVICE);
        return gap.substring(GAP.length(), advice < 0 ? gap.length() : advice)
                .replace(OLD_ADVICE, "");
    }

    /** Returns the time that accepts a gap, or {@link #FOREVER} if an older node names none. */
    static Instant timeOf(String gap) {
        int advice = gap.lastIndexOf(ADVICE);
        return advice < 0 ? FOREVER : Instant.parse(gap.substring(advice + ADVICE.length()));
    }

    /** Returns the failure of a consumer for which the server has reported a gap. */
    public ExpiredEventsException failure(String consumer, String gap) {
        Instant time = timeOf(gap);
        if (time.equals(FOREVER)) {
            return cannotCheck(consumer, causeOf(gap));
        }
        String alternative =
                needs == Needs.HISTORY
                        ? ". With onDeletion(...) or an @OnDeletion method, a projection passes"
                                + " deleted streams and erased events"
                        : "";
        return new ExpiredEventsException(
                "%1$s cannot continue, because %2$s. To accept the gaps up to now, call allowExpired(Instant.parse(\"%3$s\")), or in Spring set allowExpiredUntil = \"%3$s\"%4$s"
                        .formatted(consumer, causeOf(gap), time, alternative));
    }

    /** Returns the failure of a consumer whose node is too old to judge gaps. */
    public static ExpiredEventsException cannotCheck(String consumer, String cause) {
        return new ExpiredEventsException(
                "%s may miss events (%s), and %s".formatted(consumer, cause, NEEDS_RELEASE));
    }
}
