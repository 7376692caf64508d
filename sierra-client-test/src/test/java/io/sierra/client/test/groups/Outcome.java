package io.sierra.client.test.groups;

import java.util.List;

/** What a worker does with one delivery. */
enum Outcome {
    SUCCESS,
    /** A rejection without an option, which counts as a failure. */
    FAILURE,
    DELAY,
    LONG_DELAY,
    PARK,
    RELEASE,
    /** The worker ends without a reply. */
    CRASH,
    /** The worker has not called its handler, for example after a rejection in the same stream. */
    UNTOUCHED;

    /** Returns the delay that the worker requests; 0 for none. */
    long delayMillis() {
        return switch (this) {
            case DELAY -> 150;
            case LONG_DELAY -> 1_800_000;
            default -> 0;
        };
    }

    boolean isRejection() {
        return this == FAILURE || this == PARK || delayMillis() > 0;
    }

    /** Returns the reason and the option of a {@code REJECT} clause; empty if none is needed. */
    List<Object> rejectArguments() {
        return switch (this) {
            case FAILURE -> List.of(name());
            case DELAY, LONG_DELAY -> List.of(name(), "DELAY", delayMillis());
            case PARK -> List.of(name(), "PARK");
            case RELEASE -> List.of(name(), "RELEASE");
            case SUCCESS, CRASH, UNTOUCHED -> List.of();
        };
    }
}
