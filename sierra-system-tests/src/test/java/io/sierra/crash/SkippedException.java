package io.sierra.crash;

/** A scenario cannot run on this machine. */
final class SkippedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SkippedException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
