package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Lists the streams of a bucket, and counts its events. */
public interface StreamLister {
    /** Knows nothing. */
    StreamLister NONE =
            new StreamLister() {
                @Override
                public StreamPage list(StreamRange range, int count, IntPredicate partitions)
                        throws IOException {
                    throw new IOException("this reader cannot list streams");
                }

                @Override
                public EventCounts count(EventGrouping by, IntPredicate partitions)
                        throws IOException {
                    throw new IOException("this reader cannot count events");
                }
            };

    /**
     * Lists streams, see {@link EventReader#listStreams}.
     *
     * @param partitions whose streams are wanted
     */
    StreamPage list(StreamRange range, int count, IntPredicate partitions) throws IOException;

    /**
     * Counts the events of all streams, see {@link EventReader#countEvents}.
     *
     * @param partitions whose events are wanted
     */
    EventCounts count(EventGrouping by, IntPredicate partitions) throws IOException;

    /** Counts the streams whose names have a prefix, and their events. */
    default EventCounts count(byte[] prefix, IntPredicate partitions) throws IOException {
        throw new IOException("this reader cannot count events");
    }

    /**
     * Key of a stream that is listed with this last version; null if that is not known without
     * reading events.
     */
    default @Nullable PartitionKey partitionKeyOf(
            StreamId streamId, int partitionId, long lastVersion) throws IOException {
        return null;
    }
}
