package io.sierra.client.internal.projection;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reads the tombstones of a partition. A user who may not read them is rejected only if events can
 * have expired, so that a consumer needs no such permission in a store that keeps all events.
 *
 * @param prefixes the consumer's streams, which the user may read
 * @param mayOmitExpired false if the server has confirmed that the current batch omits no expired
 *     event
 */
record PartitionTombstones(
        EventLookup lookup,
        int partition,
        StreamPrefixes prefixes,
        LongSupplier timeoutMillis,
        BooleanSupplier mayOmitExpired)
        implements MissedExpiredEventDetector.Tombstones {
    /** Completes a prefix to a stream id. Any stream tells whether the store expires events. */
    private static final String ANY_SUFFIX = "0";

    @Override
    public void scan(long start, Consumer<StoredEvent> visitor)
            throws InterruptedException, ExecutionException, TimeoutException {
        try {
            lookup.scanTombstones(partition, start, timeoutMillis.getAsLong(), visitor);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof RefusedException) || mayHaveExpired()) {
                throw e;
            }
        }
    }

    private boolean mayHaveExpired()
            throws InterruptedException, ExecutionException, TimeoutException {
        return mayOmitExpired.getAsBoolean()
                && lookup.generation(prefixes.each().get(0) + ANY_SUFFIX, timeoutMillis.getAsLong())
                        .expiryEnabled();
    }
}
