package io.sierra.client.internal;

import java.util.ArrayList;
import java.util.List;

/** Walks the cause chain of exceptions, which frameworks often wrap. */
public final class CauseChain {
    /** Bounds the walk in case the causes form a cycle. */
    private static final int MAX = 100;

    private CauseChain() {}

    /** Returns the failure and its causes, with the root cause last. */
    public static List<Throwable> of(Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = failure;
                cause != null && causes.size() < MAX;
                cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }

    /** Returns a runtime exception as it is, and wraps any other failure in one. */
    public static RuntimeException unchecked(Throwable failure) {
        return failure instanceof RuntimeException known
                ? known
                : new IllegalStateException(failure);
    }
}
