package io.sierra.server.commands.events;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.NewTombstone;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Builds the tombstone (an event that records a deletion) with which {@code ETRIM} and {@code
 * XTRIM} remove a stream's oldest events. If the stream stores a consumer's checkpoints, its latest
 * event is always kept.
 */
public record TrimTombstoneFactory(EventDeletionRequest order, End end)
        implements EventDeletionRequest.Maker {
    /** Finds the first version to keep. May block. */
    public interface End {
        long findFirstVersionToKeep(EventReader reader, EventDeletionRequest order, long watermark)
                throws IOException;
    }

    @Override
    public @Nullable NewTombstone createTombstone(
            EventReader reader, int partitionId, long watermark, String user) throws IOException {
        return order.trim()
                .createTrimBefore(
                        end.findFirstVersionToKeep(reader, order, watermark),
                        reader,
                        partitionId,
                        watermark,
                        user);
    }
}
