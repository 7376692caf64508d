package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The events for one transaction. Unless there are none, work has begun on each queue.
 *
 * @param queues the queues of the events, by partition
 */
record EventBatch(List<StoredEvent> events, Map<Integer, PartitionQueue> queues) {
    PartitionQueue queueOf(StoredEvent event) {
        return Objects.requireNonNull(queues.get(event.partition()));
    }
}
