package io.sierra.backup;

import java.io.IOException;
import java.time.Instant;

/**
 * Thrown if a continuous backup cannot be restored to the requested time, because the chain of
 * deltas (incremental changes) after its full backup ends too early.
 */
public final class BrokenDeltaChainException extends IOException {
    /** The last recovery point that can be restored. */
    private final Instant reached;

    BrokenDeltaChainException(String message, Instant reached) {
        super(message);
        this.reached = reached;
    }

    public RestoreProblem problem() {
        return new RestoreProblem.BrokenChain(String.valueOf(getMessage()), reached);
    }
}
