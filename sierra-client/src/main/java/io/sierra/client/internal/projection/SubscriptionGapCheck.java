package io.sierra.client.internal.projection;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.GapCheck;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stops a plain subscription before it passes expired events of its streams. Confined to the
 * subscription's thread.
 */
public final class SubscriptionGapCheck implements GapCheck {
    private final String name;
    private final EventLookup lookup;
    private final StreamPrefixes prefixes;
    private final @Nullable ScanTarget range;
    private final ExpiredEventPolicy policy;
    private final Map<Integer, MissedExpiredEventDetector> detectors = new HashMap<>();

    /** The latest batch in which a single stream had all its remaining events. */
    private long completeBatch = -1;

    /**
     * Creates the check of one subscription.
     *
     * @param range the subscribed partition or tag; null for all partitions or a single stream
     */
    public SubscriptionGapCheck(
            String name, EventLookup lookup, StreamPrefixes prefixes, @Nullable ScanTarget range) {
        this.name = name;
        this.lookup = lookup;
        this.prefixes = prefixes;
        this.range = range;
        this.policy = new ExpiredEventPolicy(name, /* allowsExpired= */ false);
    }

    @Override
    public void beforeSkip(ScanTarget log, long start, long end, long batch) throws IOException {
        if (log.isStream()) {
            requireRetained(Objects.requireNonNull(log.stream()), start, batch);
            return;
        }
        MissedExpiredEventDetector detector =
                detectors.computeIfAbsent(
                        log.partition(), partition -> detectorOf(partition, start));
        if (!policy.maySkip(detector, start, end, batch)) {
            throw new IOException(
                    "the tombstones of partition " + log.partition() + " are unavailable");
        }
    }

    private void requireRetained(String stream, long version, long batch) throws IOException {
        if (batch == completeBatch || !SystemEventClassifier.countsIfExpired(stream)) {
            return;
        }
        long firstRetained;
        try {
            firstRetained = lookup.generation(stream).firstRetained();
        } catch (UnavailableException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (firstRetained > version) {
            throw new ExpiredEventsException(
                    "%s cannot handle events %d to %d, because they have expired. Start at version %d, or accept the gap with allowExpired()"
                            .formatted(name, version, firstRetained - 1, firstRetained));
        }
        completeBatch = batch;
    }

    private MissedExpiredEventDetector detectorOf(int partition, long position) {
        return new MissedExpiredEventDetector(
                new PartitionTombstones(
                        lookup, partition, prefixes, policy::timeoutMillis, () -> true),
                expiry -> expiry.mayCover(prefixes) && (range == null || expiry.mayCover(range)),
                /* selectsSnapshotStreams= */ false,
                position);
    }
}
