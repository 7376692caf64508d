package io.sierra.crash;

import io.sierra.testing.LoadAwareDeadline;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Thrown when a scenario finds that an invariant is violated. */
final class InvariantViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SHOWN = 10;
    private static final int MIN_POLL_MILLIS = 10;
    private static final int MAX_POLL_MILLIS = 500;

    InvariantViolation(String what) {
        super(what);
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    static void require(boolean holds, String format, @Nullable Object... arguments) {
        if (!holds) {
            throw new InvariantViolation(format.formatted(arguments));
        }
    }

    /** Polls a condition, and throws if it is still false after {@code seconds}. */
    static void requireWithin(int seconds, BooleanSupplier condition, Supplier<String> what)
            throws InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(seconds);
        while (!condition.getAsBoolean()) {
            if (deadline.isExpired()) {
                throw new InvariantViolation("%s within %d s".formatted(what.get(), seconds));
            }
            long millis = deadline.waitedMillis();
            // Back off, so that polling does not starve the servers on a slow machine.
            TimeUnit.MILLISECONDS.sleep(Math.clamp(millis / 4, MIN_POLL_MILLIS, MAX_POLL_MILLIS));
        }
    }

    static void requireNoProblems(List<String> problems) {
        if (!problems.isEmpty()) {
            String more = problems.size() > SHOWN ? "\n  and more, " + problems.size() : "";
            throw new InvariantViolation(
                    String.join("\n  ", problems.stream().limit(SHOWN).toList()) + more);
        }
    }
}
