package io.sierra.kafka;

import java.util.HashSet;
import java.util.Set;

/**
 * Warns when the connector skips a stream that seems to hold application events, only because its
 * id ends with {@code ~}, the suffix of snapshot streams. Not thread-safe.
 */
final class SkippedStreamReporter {
    /** Beyond this many streams, the warnings are throttled instead of logged once per stream. */
    private static final int MAX_REMEMBERED_STREAMS = 100;

    private final WarningSink warnings;
    private final Set<String> reported = new HashSet<>();
    private final OncePerMinuteLimiter throttle = new OncePerMinuteLimiter(System::nanoTime);

    SkippedStreamReporter(WarningSink warnings) {
        this.warnings = warnings;
    }

    void onSkipped(FeedEvent event) {
        boolean isDue =
                reported.size() < MAX_REMEMBERED_STREAMS
                        ? reported.add(event.stream())
                        : throttle.isDue();
        if (isDue) {
            throttle.onDone();
            warnings.warn(
                    "Skipping the stream '%s', although it has an event named '%s', because a stream whose id ends with ~ is a snapshot stream. To publish such events, set %s=true, and reset the offsets. %s"
                            .formatted(
                                    event.stream(),
                                    event.name(),
                                    SourceConfig.INCLUDE_TILDE_STREAMS,
                                    SourceOffsets.RESET_REMEDY));
        }
    }
}
