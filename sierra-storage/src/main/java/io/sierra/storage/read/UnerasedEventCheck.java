package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;

/** Checks whether a stream has an event whose contents are still readable. */
public final class UnerasedEventCheck {
    private static final int PAGE_EVENTS = 100;

    private UnerasedEventCheck() {}

    /** Searches backwards, because an erasure usually covers the older events. */
    public static boolean hasUnerasedEvent(
            EventReader reader, StreamId stream, PartitionKey key, long watermark)
            throws IOException {
        boolean[] found = {false};
        EventVisitor search =
                event -> {
                    found[0] = !event.isErased();
                    return !found[0];
                };
        long next = Long.MAX_VALUE;
        while (next != ScanRange.NO_MORE && !found[0]) {
            ScanRange rest = new ScanRange(0, next, /* isBackwards= */ true);
            next = reader.scanStream(stream, key, rest, PAGE_EVENTS, watermark, search);
        }
        return found[0];
    }
}
