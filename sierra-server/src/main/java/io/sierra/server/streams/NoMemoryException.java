package io.sierra.server.streams;

import io.sierra.server.internal.StateBudget;

/** Reports that group state does not fit the {@link StateBudget}. Nothing has been stored. */
final class NoMemoryException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String text;
    private final long neededBytes;

    /** Creates the exception for a stream whose state needs at least {@code neededBytes}. */
    NoMemoryException(String text, long neededBytes) {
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
