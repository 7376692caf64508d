package io.sierra.client.internal.subscription;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RefusedException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.StreamGeneration;
import java.io.IOException;

/**
 * Stops a subscription to one stream before it passes trimmed events, which {@code ESUB} omits.
 * Confined to the subscription's thread.
 */
final class StreamGapCheck {
    private final String consumer;
    private final EventLookup lookup;
    private final String stream;

    /** The latest batch in which the stream had all its remaining events. */
    private long completeBatch = -1;

    StreamGapCheck(String consumer, EventLookup lookup, String stream) {
        this.consumer = consumer;
        this.lookup = lookup;
        this.stream = stream;
    }

    /** Returns the first version after the last deletion of the whole stream. */
    long startOfGeneration() throws IOException {
        try {
            return generation().startVersion();
        } catch (RefusedException e) {
            return 0; // the permission is needed only at a gap
        }
    }

    /**
     * Checks the versions from {@code version} on, some of which the subscription is about to skip.
     *
     * @param batch increases whenever data arrives that may omit newly trimmed events
     * @throws IOException if the gap cannot be checked yet; the subscription then reconnects
     */
    void beforeSkip(long version, long batch) throws IOException {
        if (batch == completeBatch) {
            return;
        }
        long firstRetained = generation().firstRetained();
        if (firstRetained > version) {
            throw new ExpiredEventsException(
                    "%s cannot handle events %d to %d, because they have expired. Start at version %d, or accept all gaps with allowExpired()"
                            .formatted(consumer, version, firstRetained - 1, firstRetained));
        }
        completeBatch = batch;
    }

    private StreamGeneration generation() throws IOException {
        try {
            return lookup.generation(stream);
        } catch (UnavailableException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
