package io.sierra.server.groups.internal.delivery;

import static io.sierra.storage.read.internal.EventViews.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.PartitionState;
import io.sierra.server.groups.internal.Receipt;
import io.sierra.server.groups.internal.StreamProgress;
import io.sierra.storage.read.EventView;

/**
 * Selects the events that a member's partition reader delivers after failures.
 *
 * @param next the stored checkpoint
 * @param suspectsEnd events before this sequence may be poison, and are delivered one at a time
 * @param failed the streams that only a {@link RetryReader} delivers
 */
public record RedeliveryFilter(long round, long next, long suspectsEnd, FailedStreams failed) {
    /** Delivers all events, as many at a time as the window allows. */
    static final RedeliveryFilter PLAIN = new RedeliveryFilter(0, 0, 0, FailedStreams.NONE);

    static RedeliveryFilter of(PartitionState partition) {
        return new RedeliveryFilter(
                partition.failures().epoch(),
                partition.next(),
                partition.failures().suspectsEnd(),
                partition.failures().failed());
    }

    RedeliveryFilter advanced(StreamProgress progress) {
        return new RedeliveryFilter(round, next, suspectsEnd, failed.advanced(progress, next));
    }

    boolean repeats(RedeliveryFilter other) {
        return round == other.round && next == other.next && failed.isSameAs(other.failed);
    }

    /** See {@link Receipt#parking}. */
    public long parking() {
        return Receipt.parkingOf(failed);
    }

    public boolean shouldDeliver(EventView event) {
        return event.partitionSequence() >= next
                && (failed.isEmpty()
                        || failed.find(new String(streamIdBytesOf(event), UTF_8)) == null);
    }
}
