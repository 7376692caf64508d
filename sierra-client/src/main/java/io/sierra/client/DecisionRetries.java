package io.sierra.client;

import io.sierra.client.internal.aggregate.ConflictRetryQueue;
import io.sierra.client.internal.connection.RetryingCommandSender;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a decision on several streams until none of them has changed between its reads and its
 * end. Each attempt ends with {@link #commit} or {@link #requireCurrent}, which abort the attempt
 * if it has to be repeated. One instance serves one call.
 */
final class DecisionRetries {
    private static final int LEAST_ATTEMPTS = 10;

    private final RetryingCommandSender dispatcher;
    private final ConflictRetryQueue.Participant turns;
    private final long retryNanos;
    private final long startedNanos = System.nanoTime();

    private int failedAttempts;

    /** The versions that the next attempt must read. */
    private Map<String, Long> latest = Map.of();

    /** Aborts an attempt. It never passes through the application's code. */
    private static final class RestartException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RestartException() {
            super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        }
    }

    /**
     * Creates the retries of one call.
     *
     * @param retryNanos how long a commit is retried, if that allows for more than ten attempts
     */
    DecisionRetries(RetryingCommandSender dispatcher, ConflictRetryQueue queue, long retryNanos) {
        this.dispatcher = dispatcher;
        this.turns = queue.participant();
        this.retryNanos = retryNanos;
    }

    /** Returns the result of the first attempt that is not aborted. */
    <R extends @Nullable Object> R run(Function<ReadSet, R> attempt) {
        try (turns) {
            while (true) {
                try {
                    return attempt.apply(new ReadSet(dispatcher, latest));
                } catch (RestartException e) {
                    // The next attempt reads the streams again.
                }
            }
        }
    }

    /** Joins a stream's queue before the first reads, which saves an attempt. */
    void awaitFirstTurn(String stream) {
        if (failedAttempts == 0) {
            var unused = awaitTurnIfContended(stream);
        }
    }

    private boolean awaitTurnIfContended(String stream) {
        return !turns.hasTurn() && turns.awaitTurnIfContended(stream);
    }

    /**
     * Commits a transaction on the condition that no stream of {@code reads} has changed.
     *
     * @return the position of the last event; empty if the transaction only changes deadlines
     */
    Optional<Appended> commit(ReadSet reads, Transaction<?> transaction) {
        if (!reads.isConsistent()) {
            requireCurrent(reads);
        }
        for (String stream : transaction.eventCounts().keySet()) {
            if (reads.versions().containsKey(stream) && awaitTurnIfContended(stream)) {
                throw new RestartException(); // the calls ahead have changed the stream
            }
        }
        try {
            return transaction.commitIfUnchanged(reads);
        } catch (ConflictException e) {
            if (isExhaustedAfter(retryNanos)) {
                throw e;
            }
        }
        latest = ReadSet.latest(dispatcher, reads.versions().keySet());
        firstChanged(reads).ifPresent(turns::awaitTurn);
        throw new RestartException();
    }

    /** Ends an attempt that stores nothing, if its reads show the streams at one instant. */
    void requireCurrent(ReadSet reads) {
        turns.pass(); // an attempt without writes causes no conflict
        latest = ReadSet.latest(dispatcher, reads.versions().keySet());
        Optional<String> changed = firstChanged(reads);
        if (changed.isEmpty() && reads.isConsistent()) {
            return;
        }
        if (isExhaustedAfter(dispatcher.timeoutNanos())) {
            throw new ConflictException(
                    "the streams of the decision keep changing: " + latest.keySet(),
                    changed.map(latest::get).orElse(-1L));
        }
        throw new RestartException();
    }

    private boolean isExhaustedAfter(long nanos) {
        return ++failedAttempts >= LEAST_ATTEMPTS && System.nanoTime() - startedNanos >= nanos;
    }

    /** Returns a stream that has changed. Sorting makes competing calls choose the same one. */
    private Optional<String> firstChanged(ReadSet reads) {
        return latest.entrySet().stream()
                .filter(last -> !last.getValue().equals(reads.versions().get(last.getKey())))
                .map(Map.Entry::getKey)
                .min(Comparator.naturalOrder());
    }
}
