package io.sierra.server.commands.feed;

import io.sierra.storage.internal.HeapPlan.Share;
import io.sierra.storage.read.EventView;
import org.jspecify.annotations.Nullable;

/** Limits the heap that the event copies of one page take. Not thread-safe. */
final class CopyBudget {

    /** For a larger event, a second read costs little compared with sending the event. */
    private static final int MAX_EVENT_BYTES = 4 << 10;

    private long leftBytes = Share.COPIES_PER_FEED_PAGE.bytes();

    /** Returns a copy of an event, or null if the encoder has to read the event again. */
    @Nullable EventCopy tryCopy(EventView event, long sizeBytes) {
        leftBytes = sizeBytes > MAX_EVENT_BYTES || event.isErased() ? -1 : leftBytes - sizeBytes;
        return leftBytes < 0 ? null : EventCopy.of(event);
    }
}
