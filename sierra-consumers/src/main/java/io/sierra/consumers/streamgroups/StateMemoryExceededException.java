package io.sierra.consumers.streamgroups;

import io.sierra.server.state.StateMemoryBudget;

/**
 * Thrown if the state of consumer groups does not fit into the memory limit of the {@link
 * StateMemoryBudget}. Nothing has been stored.
 */
final class StateMemoryExceededException extends RuntimeException {
    private final String text;
    private final long neededBytes;

    /** Creates the exception for a stream whose state needs at least {@code neededBytes}. */
    StateMemoryExceededException(String text, long neededBytes) {
        super(
                text,
                /* cause= */ null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
        this.text = text;
        this.neededBytes = neededBytes;
    }

    /** Returns the {@code OOM} error reply. */
    String text() {
        return text;
    }

    static boolean isReply(String error) {
        return error.startsWith("OOM ");
    }

    long neededBytes() {
        return neededBytes;
    }
}
