package io.sierra.crash;

/** Thrown if a scenario cannot run on this machine. */
final class ScenarioSkippedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ScenarioSkippedException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
