package io.sierra.kafka;

import java.util.HashSet;
import java.util.Set;

/** Warns about the streams that are skipped only for their suffix {@code ~}. Not thread-safe. */
final class TildeStreamReporter {
    /** Beyond this many streams, the warnings are throttled instead of logged once per stream. */
    private static final int MAX_REMEMBERED_STREAMS = 100;

    private final Warnings warnings;
    private final Set<String> reported = new HashSet<>();
    private final Throttle throttle = new Throttle(System::nanoTime);

    TildeStreamReporter(Warnings warnings) {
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
