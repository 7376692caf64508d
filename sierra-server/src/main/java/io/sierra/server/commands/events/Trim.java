package io.sierra.server.commands.events;

import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Builds the tombstone that trims a stream's oldest events. Keeps the latest checkpoint event. */
public record Trim(StreamOrder order, End end) implements StreamOrder.Maker {
    /** Finds the first version to keep. May block. */
    public interface End {
        long find(EventReader reader, StreamOrder order, long watermark) throws IOException;

        /** Returns the bound that keeps the given number of newest events. */
        static End keeping(long events) {
            return (reader, order, watermark) ->
                    reader.streamVersion(order.streamId(), order.key(), watermark) + 1 - events;
        }
    }

    @Override
    public @Nullable EraseOrder make(
            EventReader reader, int partitionId, long watermark, String user) throws IOException {
        return order.trim()
                .before(end.find(reader, order, watermark), reader, partitionId, watermark, user);
    }
}
