package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents.Entry;
import io.sierra.client.UnreadableEventException;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Creates the dead-letter entries for events that a processor has failed to handle, and formats or
 * redacts their failure reasons.
 */
public final class DeadLetterFactory {
    /** Reason for an event that is parked only because an earlier event of its stream is. */
    public static final String BLOCKED_BY_EARLIER = "an earlier event of the stream is parked";

    private static final int MAX_REASON = 1000;

    /** Matches the class name of an exception, but not the name of a person or a host. */
    private static final Pattern EXCEPTION =
            Pattern.compile("(?<![\\w.@$])(?:[\\w$]+\\.)+[\\w$]*(?:Exception|Error)(?![\\w.@$])");

    private DeadLetterFactory() {}

    public static Entry of(StoredEvent event, String reason) {
        return new Entry(
                event.stream(), event.partition(), event.sequence(), event.id(), line(reason));
    }

    /** Returns the entry of an event that waits for the parked events of a stream. */
    static Entry behind(String stream, StoredEvent event) {
        return new Entry(
                stream, event.partition(), event.sequence(), event.id(), BLOCKED_BY_EARLIER);
    }

    static Entry withReason(Entry entry, @Nullable String reason) {
        return new Entry(
                entry.stream(),
                entry.partition(),
                entry.sequence(),
                entry.id(),
                reason == null ? null : line(reason));
    }

    /** Reduces the reason to exception class names, because messages may contain personal data. */
    static Entry redacted(Entry entry) {
        String reason = entry.reason();
        if (reason == null || reason.equals(BLOCKED_BY_EARLIER)) {
            return entry;
        }
        String classes =
                EXCEPTION
                        .matcher(reason)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining(": "));
        return withReason(entry, classes.isEmpty() ? "see the application log" : classes);
    }

    private static String line(String text) {
        return text.substring(0, Math.min(text.length(), MAX_REASON))
                .replaceAll("[\\p{Cntrl}\\p{Cs}]+", " ");
    }

    /** Describes a failure together with its root cause, which frameworks tend to wrap. */
    static String reasonOf(Throwable failure) {
        List<Throwable> causes = CauseChain.of(failure);
        Throwable root = causes.get(causes.size() - 1);
        String text = failure.toString();
        String beginning = text.substring(0, Math.min(text.length(), MAX_REASON / 2));
        return beginning.contains(root.getClass().getName())
                ? text
                : beginning + "; caused by " + root;
    }

    /** Returns true if the event was parked because an event could not be deserialized. */
    static boolean wasUnreadable(Entry entry) {
        String reason = entry.reason();
        return reason != null && reason.contains(UnreadableEventException.class.getName());
    }
}
