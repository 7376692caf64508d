package io.sierra.server.retention;

import io.sierra.protocol.reply.Failure;
import java.util.function.BooleanSupplier;

/**
 * Throttles a long-running background task between its steps, and aborts the task at shutdown.
 *
 * @param throttle pauses, and returns false if the task must stop
 */
record TaskThrottle(BooleanSupplier throttle) {
    /** Pauses, and throws if the task must stop. */
    void orStop() throws RetentionException {
        if (!throttle.getAsBoolean()) {
            throw new RetentionException(new Failure.ShuttingDown());
        }
    }
}
