package io.sierra.client.test.groups;

import java.util.List;

/** What a worker does with one delivery. */
enum Outcome {
    SUCCESS,
    /** A rejection without an option, which counts as a failure. */
    FAILURE,
    DELAY,
    PARK,
    RELEASE,
    /** The worker ends without a reply. */
    CRASH,
    /** The worker has not called its handler, for example after a rejection in the same stream. */
    UNTOUCHED;

    static final int DELAY_MILLIS = 150;

    boolean isRejection() {
        return this == FAILURE || this == DELAY || this == PARK;
    }

    /** Returns the reason and the option of a {@code REJECT} clause; empty if none is needed. */
    List<Object> rejectArguments() {
        return switch (this) {
            case FAILURE -> List.of(name());
            case DELAY -> List.of(name(), "DELAY", DELAY_MILLIS);
            case PARK -> List.of(name(), "PARK");
            case RELEASE -> List.of(name(), "RELEASE");
            case SUCCESS, CRASH, UNTOUCHED -> List.of();
        };
    }
}
