package io.sierra.server.retention;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Keeps the failure of one piece of work from holding up the others. For one thread. */
final class Failures {
    private @Nullable Exception first;

    /** A piece of work, which returns whether more can be done at once. */
    @FunctionalInterface
    interface Step {
        boolean run() throws IOException, RetentionException;
    }

    /** Does a piece of work; returns false if it fails. */
    boolean attempt(Step step) {
        try {
            return step.run();
        } catch (IOException | RetentionException e) {
            first = first == null ? e : first;
            return false;
        }
    }

    /** Throws the first failure; returns false, since nothing is left to do, if there was none. */
    boolean throwIfAny() throws IOException, RetentionException {
        return switch (first) {
            case IOException e -> throw e;
            case RetentionException e -> throw e;
            case null, default -> false;
        };
    }
}
