package io.sierra.server.commands.events;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ReadContext;
import io.sierra.storage.read.EventReader;
import java.io.IOException;

/**
 * The first and last versions of a stream, as one read sees them.
 *
 * @param generationStart the first version since the stream was last deleted
 * @param first the version of the oldest remaining event, or -1
 * @param last the last version that was assigned, or -1
 */
record StreamVersionBounds(long generationStart, long first, long last) {
    /**
     * Looks up the versions.
     *
     * @param hasSeenVersionZero whether the caller has just read version 0, which saves a lookup
     */
    static StreamVersionBounds read(
            ReadContext context, StreamId streamId, PartitionKey key, boolean hasSeenVersionZero)
            throws IOException {
        EventReader reader = context.reader();
        long watermark = context.watermark();
        long last = reader.streamVersion(streamId, key, watermark);
        if (last < 0) {
            return new StreamVersionBounds(0, -1, -1);
        }
        long first = hasSeenVersionZero ? 0 : reader.firstVersion(streamId, key, watermark);
        long generationStart =
                first == 0 ? 0 : reader.generationStartVersion(streamId, key, watermark);
        return new StreamVersionBounds(generationStart, first, Math.max(last, generationStart - 1));
    }

    boolean hasExpiredEvents() {
        return last >= 0 && first != 0;
    }
}
