package io.sierra.server.commands.events;

import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Makes the order for the oldest events of a stream. The latest positions in it stay. */
public record Trim(StreamOrder order, End end) implements StreamOrder.Maker {
    /** Finds the first version that stays. May wait. */
    public interface End {
        long find(EventReader reader, StreamOrder order, long watermark) throws IOException;

        /** The end before the newest events. */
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
