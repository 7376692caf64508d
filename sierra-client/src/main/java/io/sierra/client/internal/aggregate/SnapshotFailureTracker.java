package io.sierra.client.internal.aggregate;

import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.UnavailableException;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Logs failures to store aggregate snapshots, and remembers the current failure of each type of
 * state for monitoring. Thread-safe.
 */
public final class SnapshotFailureTracker {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private final Map<String, Failure> failures = new ConcurrentHashMap<>();

    /** Any stored snapshot ends an outage. Other failures last until their stream has succeeded. */
    private record Failure(String stream, String reason, boolean isOutage) {}

    void failed(String state, String stream, Throwable cause) {
        boolean isOutage =
                cause instanceof UnavailableException || cause instanceof OutcomeUnknownException;
        String reason = "cannot store a snapshot of stream %s: %s".formatted(stream, cause);
        Failure failure = new Failure(stream, reason, isOutage);
        Failure earlier =
                isOutage ? failures.putIfAbsent(state, failure) : failures.put(state, failure);
        boolean isNew = !isOutage && (earlier == null || earlier.isOutage());
        LOG.log(isNew ? Level.WARNING : Level.DEBUG, "{0}: {1}", state, reason);
    }

    void stored(String state, String stream) {
        failures.computeIfPresent(
                state,
                (name, last) -> last.isOutage() || last.stream().equals(stream) ? null : last);
    }

    /** Returns the reason for each kind of state whose snapshots fail. */
    public Map<String, String> failures() {
        Map<String, String> reasons = new TreeMap<>();
        failures.forEach((state, failure) -> reasons.put(state, failure.reason()));
        return reasons;
    }
}
