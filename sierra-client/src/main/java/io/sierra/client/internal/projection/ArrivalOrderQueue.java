package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps the unhandled events of all partitions in their order of arrival, for an event processor
 * that handles all partitions in time order. The subscription's thread adds events, and one task
 * takes batches. An event stays here until its own {@link PartitionQueue} has dropped it.
 */
final class ArrivalOrderQueue {
    private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();

    /** True if a task will poll for events. The receiver sets it, and the task clears it. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    private record Arrival(PartitionQueue queue, StoredEvent event) {}

    /** Adds a queued event. Returns true if the caller must submit a task that takes batches. */
    boolean add(PartitionQueue queue, StoredEvent event) {
        arrivals.add(new Arrival(queue, event));
        return !isScheduled.get() && !isScheduled.getAndSet(true);
    }

    /** Starts the next batch, which is empty if there is no work. */
    EventBatch begin(int limit) {
        EventBatch batch = first(limit);
        if (batch.events().isEmpty()) {
            isScheduled.set(false);
            batch = first(limit); // the receiver may have added an event without scheduling a task
        }
        return batch;
    }

    /** Returns the oldest unhandled events. No event overtakes an event of a closed queue. */
    private EventBatch first(int limit) {
        List<StoredEvent> events = new ArrayList<>();
        Map<Integer, PartitionQueue> queues = new TreeMap<>();
        for (Iterator<Arrival> all = arrivals.iterator();
                events.size() < limit && all.hasNext(); ) {
            Arrival next = all.next();
            PartitionQueue queue = next.queue();
            if (!queue.isWaiting(next.event())) {
                all.remove();
            } else if (queues.containsKey(queue.partition)
                    ? queue.equals(queues.get(queue.partition)) && !queue.isClosed()
                    : queue.begin()) {
                queues.put(queue.partition, queue);
                events.add(next.event());
            } else {
                break;
            }
        }
        return new EventBatch(events, queues);
    }
}
