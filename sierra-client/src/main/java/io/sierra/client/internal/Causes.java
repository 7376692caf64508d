package io.sierra.client.internal;

import io.sierra.client.Subscription;
import java.util.ArrayList;
import java.util.List;

/** Looks into failures, which frameworks wrap in their own. */
public final class Causes {
    /** End of a chain whose causes form a circle. */
    private static final int MAX = 100;

    private Causes() {}

    /** A failure and its causes; the root cause is the last. */
    public static List<Throwable> of(Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = failure;
                cause != null && causes.size() < MAX;
                cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }

    /** A failure as {@link Subscription#join} throws it. */
    public static RuntimeException unchecked(Throwable failure) {
        return failure instanceof RuntimeException known
                ? known
                : new IllegalStateException(failure);
    }
}
