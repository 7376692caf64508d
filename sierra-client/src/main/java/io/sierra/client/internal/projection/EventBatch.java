package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The events that an event processor applies in one database transaction, with the per-partition
 * queues that they come from. Unless the batch is empty, each of those queues is marked as being
 * worked on.
 *
 * @param queues the queues of the events, by partition
 */
record EventBatch(List<StoredEvent> events, Map<Integer, PartitionQueue> queues) {
    PartitionQueue queueOf(StoredEvent event) {
        return Objects.requireNonNull(queues.get(event.partition()));
    }
}
