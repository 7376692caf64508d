package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.selection.SelectionIndex;
import java.io.IOException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Lists the streams of a bucket, and counts its events. */
public interface StreamLister {
    /** A lister that rejects every request. */
    StreamLister NONE =
            new StreamLister() {
                @Override
                public StreamListPage list(
                        StreamNameRange range, int count, IntPredicate partitions)
                        throws IOException {
                    throw new IOException(
                            "this reader cannot list streams: it has no access to a stream"
                                    + " catalogue");
                }

                @Override
                public EventCounts count(EventGrouping by, IntPredicate partitions)
                        throws IOException {
                    throw new IOException(
                            "this reader cannot count events: it has no access to a stream"
                                    + " catalogue");
                }
            };

    /** Lists the streams of the given partitions; see {@link EventReader#listStreams}. */
    StreamListPage list(StreamNameRange range, int count, IntPredicate partitions)
            throws IOException;

    /** Counts all events of the given partitions; see {@link EventReader#countEvents}. */
    EventCounts count(EventGrouping by, IntPredicate partitions) throws IOException;

    /** Counts the streams whose names have a prefix, and their events. */
    default EventCounts count(byte[] prefix, IntPredicate partitions) throws IOException {
        throw new IOException(
                "this reader cannot count events: it has no access to a stream catalogue");
    }

    /** Returns the index of event names and stream categories, or null if there is none. */
    default @Nullable SelectionIndex selectionIndex() {
        return null;
    }

    /** Returns a stream's partition key if it is listed with this last version, or else null. */
    default @Nullable PartitionKey partitionKeyOf(
            StreamId streamId, int partitionId, long lastVersion) throws IOException {
        return null;
    }
}
