package io.sierra.server.retention;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Defers the first failure among several steps, so that the other steps still run. */
final class FailureCollector {
    private @Nullable Exception first;

    /** A unit of retention work; returns true if more work is ready. */
    @FunctionalInterface
    interface Step {
        boolean run() throws IOException, RetentionException;
    }

    /** Runs a step and returns its result, or records its failure and returns false. */
    boolean attempt(Step step) {
        try {
            return step.run();
        } catch (IOException | RetentionException e) {
            first = first == null ? e : first;
            return false;
        }
    }

    /** Throws the first recorded failure. Otherwise returns false, meaning no more work. */
    boolean throwIfAny() throws IOException, RetentionException {
        return switch (first) {
            case IOException e -> throw e;
            case RetentionException e -> throw e;
            case null, default -> false;
        };
    }
}
