package io.sierra.protocol.version;

import io.sierra.protocol.internal.Internal;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Recognizes a timestamp that was passed to a trim in place of the first version to keep. */
@Internal
public final class TrimVersionCheck {
    private static final Instant EARLIEST = Instant.parse("2010-01-01T00:00:00Z");

    /** Lets a client with a slow clock pass the current time to remove all events. */
    private static final Duration TOLERANCE = Duration.ofMinutes(1);

    private TrimVersionCheck() {}

    /** Returns true if a version is also a Unix time since 2010, in seconds or milliseconds. */
    public static boolean mayBeTimestamp(long version) {
        return version >= EARLIEST.getEpochSecond();
    }

    /**
     * Returns an error message if a version beyond the stream's end is a time, and the trim would
     * remove a last event that is over a minute newer than that time.
     */
    public static Optional<String> problemOf(long version, long lastVersion, long lastEventMillis) {
        if (!mayBeTimestamp(version) || version <= lastVersion + 1) {
            return Optional.empty();
        }
        Instant time =
                version >= EARLIEST.toEpochMilli()
                        ? Instant.ofEpochMilli(version)
                        : Instant.ofEpochSecond(version);
        if (!Instant.ofEpochMilli(lastEventMillis).isAfter(time.plus(TOLERANCE))) {
            return Optional.empty();
        }
        return Optional.of(
                "%s looks like a timestamp (%s), but a trim takes a stream version, and would also remove the newer events: pass the first version to keep (the last version is %s), or trim by time with XTRIM <stream> MINID %s"
                        .formatted(version, time, lastVersion, time.toEpochMilli()));
    }
}
