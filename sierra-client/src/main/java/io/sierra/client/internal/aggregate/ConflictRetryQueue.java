package io.sierra.client.internal.aggregate;

import io.sierra.client.UnavailableException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes a client's commands that hit a version conflict on the same stream retry one at a time, in
 * arrival order, instead of conflicting again. Each command waits for its turn, which covers one
 * attempt. Thread-safe.
 *
 * <p>The queue only avoids conflicts; expected versions keep the streams consistent. An overdue
 * turn can therefore release all waiting commands, so that neither a hanging or nested decision nor
 * an outage blocks them.
 */
public final class ConflictRetryQueue {
    private static final long FIRST_BACKOFF_MILLIS = 20;
    private static final long MAX_BACKOFF_MILLIS = 500;
    private static final int BACKOFF_FACTOR = 4;

    private final Duration maxTurn;

    /** The last turn of each stream that has a queue. */
    private final Map<String, Turn> lastTurns = new ConcurrentHashMap<>();

    /** A turn starts with the end of the preceding turn. */
    private record Turn(CompletableFuture<Ending> start, CompletableFuture<Ending> end) {}

    private enum Ending {
        PASSED,
        OVERDUE
    }

    public ConflictRetryQueue(Duration maxTurn) {
        this.maxTurn = maxTurn;
    }

    /** Returns the participant for one command, which must close it. */
    public Participant participant() {
        return new Participant();
    }

    /** Queues a turn that ends when {@code passed} completes, or when it is overdue. */
    private Turn enqueue(String stream, CompletableFuture<Ending> passed) {
        Turn turn = lastTurns.compute(stream, (same, last) -> turnAfter(last, passed));
        var unused = turn.end().thenRun(() -> lastTurns.remove(stream, turn));
        return turn;
    }

    private Turn turnAfter(@Nullable Turn last, CompletableFuture<Ending> passed) {
        CompletableFuture<Ending> start =
                last == null ? CompletableFuture.completedFuture(Ending.PASSED) : last.end();
        CompletableFuture<Ending> end =
                start.thenCompose(previous ->
                        previous == Ending.OVERDUE
                                ? CompletableFuture.completedFuture(Ending.OVERDUE)
                                : passed.completeOnTimeout(
                                        Ending.OVERDUE, maxTurn.toNanos(), TimeUnit.NANOSECONDS));
        return new Turn(start, end);
    }

    /** Holds at most one turn at a time. Used by one thread. */
    public final class Participant implements AutoCloseable {
        /** Completed to end the turn; null without a turn. */
        private @Nullable CompletableFuture<Ending> passed;

        private long backoffMillis = FIRST_BACKOFF_MILLIS;

        private boolean wasReleased;

        private Participant() {}

        /**
         * Returns true if an overdue turn has ended the last wait. All waiting commands then ran at
         * once, so a conflict among them does not count as a failed attempt.
         */
        public boolean wasReleased() {
            return wasReleased;
        }

        public boolean hasTurn() {
            return passed != null;
        }

        /** Waits for a turn if other commands take turns on the stream, and returns true if so. */
        public boolean awaitTurnIfContended(String stream) {
            boolean isContended = lastTurns.containsKey(stream);
            if (isContended) {
                awaitTurn(stream);
            }
            return isContended;
        }

        /**
         * Waits for a turn. If the command has conflicted during a turn, another process is writing
         * to the stream, so the whole queue first backs off.
         */
        public void awaitTurn(String stream) {
            try {
                if (passed != null) {
                    backOff();
                    pass();
                }
                CompletableFuture<Ending> next = new CompletableFuture<>();
                passed = next;
                wasReleased = enqueue(stream, next).start().get() == Ending.OVERDUE;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new UnavailableException(
                        "interrupted while waiting for other commands on stream " + stream);
            } catch (ExecutionException e) {
                throw new IllegalStateException(e.getCause());
            }
        }

        private void backOff() throws InterruptedException {
            TimeUnit.MILLISECONDS.sleep(
                    ThreadLocalRandom.current().nextLong(backoffMillis / 2, backoffMillis));
            backoffMillis = Math.min(BACKOFF_FACTOR * backoffMillis, MAX_BACKOFF_MILLIS);
        }

        /** Gives up the turn or the place in the queue, if the command has one. */
        public void pass() {
            if (passed != null) {
                passed.complete(Ending.PASSED);
                passed = null;
            }
        }

        @Override
        public void close() {
            pass();
        }
    }
}
