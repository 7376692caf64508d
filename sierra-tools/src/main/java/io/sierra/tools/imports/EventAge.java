package io.sierra.tools.imports;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Tells when an event was created. Clients can choose any timestamp, so the id comes first. */
final class EventAge {
    private static final int TIME_ORDERED_VERSION = 7;

    private EventAge() {}

    /** Returns the time in an id that the server or a client has generated, or else null. */
    private static @Nullable Long millisOf(UUID id) {
        if (id.version() != TIME_ORDERED_VERSION) {
            return null;
        }
        long millis = id.getMostSignificantBits() >>> Short.SIZE;
        return millis <= System.currentTimeMillis() ? millis : null;
    }

    /** Returns true if the event is known to have been created after the time. */
    static boolean isAfter(long millis, UUID id, long timestamp) {
        Long created = millisOf(id);
        return created == null
                ? millis < timestamp && timestamp <= System.currentTimeMillis()
                : millis < created;
    }
}
