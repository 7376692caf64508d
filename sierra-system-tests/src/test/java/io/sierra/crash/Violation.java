package io.sierra.crash;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A condition that must always hold was violated. */
final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SHOWN = 10;
    private static final int MIN_POLL_MILLIS = 10;
    private static final int MAX_POLL_MILLIS = 500;

    Violation(String what) {
        super(what);
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the libraries
    static void unless(boolean holds, String format, @Nullable Object... arguments) {
        if (!holds) {
            throw new Violation(format.formatted(arguments));
        }
    }

    /** Waits for a condition; throws unless it holds within this time. */
    static void unlessWithin(int seconds, BooleanSupplier condition, Supplier<String> what)
            throws InterruptedException {
        Deadline deadline = new Deadline(seconds);
        while (!condition.getAsBoolean()) {
            if (deadline.isOver()) {
                throw new Violation("%s within %d s".formatted(what.get(), seconds));
            }
            long millis = deadline.waitedMillis();
            // Asks less and less often, or it takes a slow machine's time from the servers.
            TimeUnit.MILLISECONDS.sleep(Math.clamp(millis / 4, MIN_POLL_MILLIS, MAX_POLL_MILLIS));
        }
    }

    /** Throws if the list contains problems. */
    static void ifAny(List<String> problems) {
        if (!problems.isEmpty()) {
            String more = problems.size() > SHOWN ? "\n  and more, " + problems.size() : "";
            throw new Violation(
                    String.join("\n  ", problems.stream().limit(SHOWN).toList()) + more);
        }
    }
}
