package io.sierra.kafka;

import org.apache.kafka.connect.errors.ConnectException;

/** Fails the task at events that are missing from Kafka, or logs them if the settings say so. */
final class GapHandler {
    /** Separates the cause in the server's {@code EXPIRED} error from the time that accepts it. */
    private static final String ADVICE = "; to accept this gap, pass ALLOWEXPIRED ";

    private final boolean fails;
    private final WarningSink warnings;

    GapHandler(SourceConfig config, WarningSink warnings) {
        this.fails = config.getBoolean(SourceConfig.FAIL_ON_EXPIRED_EVENTS);
        this.warnings = warnings;
    }

    /** Handles the server's {@code EXPIRED} error, and returns if the task may pass the gap. */
    void onExpired(String error) {
        int advice = error.lastIndexOf(ADVICE);
        if (advice >= 0) {
            onGap(
                    "Kafka lacks events (%s).".formatted(error.substring(0, advice)),
                    error.substring(advice + ADVICE.length()));
        } else {
            report(
                    "Kafka may lack events (%s)."
                            .formatted(error.replaceFirst("; to skip them.*", "")),
                    "Checking this needs SierraDB 0.12.0 on every node. Upgrade the nodes, or set %s=false to accept all gaps."
                            .formatted(SourceConfig.FAIL_ON_EXPIRED_EVENTS));
        }
    }

    /** Handles a gap that {@code time} accepts, and returns if the task may pass it. */
    void onGap(String problem, String time) {
        report(
                problem,
                "To continue without these events, set %s=%s"
                        .formatted(SourceConfig.ALLOW_EXPIRED_UNTIL, time));
    }

    private void report(String problem, String remedy) {
        if (fails) {
            throw new ConnectException(problem + " " + remedy);
        }
        warnings.warn(problem);
    }
}
