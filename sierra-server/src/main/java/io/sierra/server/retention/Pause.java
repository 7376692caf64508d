package io.sierra.server.retention;

import io.sierra.protocol.reply.Failure;
import java.util.function.BooleanSupplier;

/**
 * A pause in the long work of a background task.
 *
 * @param throttle pauses, and returns false if the task must stop
 */
record Pause(BooleanSupplier throttle) {
    /** Pauses, and throws if the task must stop. */
    void orStop() throws RetentionException {
        if (!throttle.getAsBoolean()) {
            throw new RetentionException(new Failure.ShuttingDown());
        }
    }
}
