package io.sierra.client.internal.projection;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Finds out, before a rebuild empties a read model, whether the replay would stop at a gap. */
public record HistoryGapCheck(
        RetryingCommandSender dispatcher,
        String processor,
        ProcessorSelection selection,
        DeletionPolicy deletions) {
    /**
     * Checks all partitions from their first event.
     *
     * @throws ExpiredEventsException if the projection needs an expired or erased event
     */
    public void run() {
        EventLookup lookup = new EventLookup(dispatcher);
        var unused = dispatcher.await(dispatcher.ping());
        for (int partition = 0; partition < dispatcher.partitions(); partition++) {
            long end = lookup.end(partition);
            requireNoneExpired(lookup, partition, end);
            if (deletions == DeletionPolicy.FAIL) {
                var unusedEnd =
                        lookup.scan(
                                partition, 0, end, List.of(StoredEvent.ERASED_NAME), this::pass);
            }
        }
    }

    private void requireNoneExpired(EventLookup lookup, int partition, long end) {
        long timeoutMillis = TimeUnit.NANOSECONDS.toMillis(dispatcher.timeoutNanos());
        PartitionTombstones tombstones =
                new PartitionTombstones(
                        lookup, partition, selection.prefixes(), () -> timeoutMillis, () -> true);
        MissedExpiredEventDetector detector =
                new MissedExpiredEventDetector(tombstones, selection.prefixes(), /* start= */ 0);
        if (!new ExpiredEventPolicy(processor, /* allowsExpired= */ false)
                .maySkip(detector, /* start= */ 0, end, /* batch= */ 0)) {
            throw new UnavailableException(
                    "the tombstones of partition " + partition + " are unavailable");
        }
    }

    private boolean pass(StoredEvent erased) {
        if (deletions.stopsAt(erased, selection)) {
            throw DeletionPolicy.failureAt(erased, processor);
        }
        return true;
    }
}
