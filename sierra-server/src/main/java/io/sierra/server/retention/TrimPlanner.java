package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.SetAsideStreams;
import io.sierra.server.streams.StreamGroups;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryOrders;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Builds single-stream tombstones that spare {@link NeededSnapshots} and the events that consumer
 * groups need. Not thread-safe.
 */
final class TrimPlanner {
    private final Node node;
    private final StreamGroups workers;
    private final SetAsideStreams parkedStreams;

    /** The parked streams, cached for one batch; empty until a tombstone needs them. */
    private SoftReference<SetAsideStreams.Needed> parked = new SoftReference<>(null);

    TrimPlanner(Node node, StreamGroups workers) {
        this.node = node;
        this.workers = workers;
        this.parkedStreams = new SetAsideStreams(node);
    }

    /** Begins a batch of tombstones, for which the {@code EPSUB} groups are read at most once. */
    void beginBatch() {
        parked.clear();
    }

    /** Returns, for each parked stream, the first sequence that an {@code EPSUB} group needs. */
    SetAsideStreams.Needed parkedSequences() throws IOException, RetentionException {
        SetAsideStreams.Needed needed = parked.get();
        if (needed == null) {
            try {
                needed = parkedStreams.needed();
            } catch (GroupException e) {
                throw new RetentionException("cannot read the consumer groups: " + e.getMessage());
            }
            parked = new SoftReference<>(needed);
        }
        return needed;
    }

    int partitionOf(StreamIdWithPartitionKey stream) {
        return node.partitioning().partitionOf(stream.key());
    }

    long watermarkOf(StreamIdWithPartitionKey stream) {
        return node.reader().watermark(partitionOf(stream));
    }

    long nextVersion(StreamIdWithPartitionKey stream) throws IOException {
        return node.reader().streamVersion(stream.id(), stream.key(), watermarkOf(stream)) + 1;
    }

    /**
     * Returns a tombstone for the events before {@code version} that no consumer group needs, or
     * null if there are fewer than {@code minEvents} such events.
     *
     * @param rule the policy that requires the trim; null for a system stream
     */
    TombstoneWriter.@Nullable Tombstone before(
            @Nullable Rule rule, StreamIdWithPartitionKey stream, long version, long minEvents)
            throws IOException, RetentionException {
        TombstoneWriter.Tombstone tombstone = regardlessOfGroups(rule, stream, version, minEvents);
        if (tombstone == null || rule == null) {
            return tombstone;
        }
        long needed =
                Math.min(firstVersionNeededByGroups(rule, stream), firstParkedVersion(stream));
        needed = Math.min(needed, NeededSnapshots.firstVersion(node, rule, stream));
        return needed >= version ? tombstone : regardlessOfGroups(rule, stream, needed, minEvents);
    }

    private long firstParkedVersion(StreamIdWithPartitionKey stream)
            throws IOException, RetentionException {
        OptionalLong sequence =
                parkedSequences().firstSequence(partitionOf(stream), stream.id().toString());
        return sequence.isEmpty() ? Long.MAX_VALUE : firstVersionFrom(stream, sequence.getAsLong());
    }

    /**
     * Returns the first version that {@code XREADGROUP} groups need. A client's trim spares
     * undelivered and pending entries; an operator's policy spares only pending entries.
     */
    private long firstVersionNeededByGroups(Rule rule, StreamIdWithPartitionKey stream)
            throws IOException {
        if (rule.keep() == Rule.Keep.ASKED) {
            return workers.unacknowledgedOrAll(stream.id(), stream.key()).first();
        }
        // This node is the leader, so a local read shows whether groups exist.
        return StreamGroups.hasLog(stream.id(), stream.key(), node.reader(), watermarkOf(stream))
                ? workers.unacknowledgedOrAll(stream.id(), stream.key()).firstPending()
                : Long.MAX_VALUE;
    }

    private TombstoneWriter.@Nullable Tombstone regardlessOfGroups(
            @Nullable Rule rule, StreamIdWithPartitionKey stream, long version, long minEvents)
            throws IOException {
        if (version < minEvents) {
            return null;
        }
        EraseOrder trim =
                ExpiryOrders.trim(
                        node.reader(),
                        partitionOf(stream),
                        stream.id(),
                        stream.key(),
                        watermarkOf(stream),
                        version,
                        /* id= */ null,
                        /* user= */ null);
        return trim == null || trim.events() < minEvents
                ? null
                : TombstoneWriter.Tombstone.of(
                        rule, rule != null && rule.keep() == Rule.Keep.DAYS ? trim.byAge() : trim);
    }

    /** Returns the sequence of the stream's oldest event, or {@link Long#MAX_VALUE} if none. */
    long firstSequence(StreamIdWithPartitionKey stream) throws IOException {
        return FirstEvent.inStream(
                        node.reader(),
                        stream.id(),
                        stream.key(),
                        ScanRange.ascending(0, Long.MAX_VALUE),
                        watermarkOf(stream),
                        EventView::partitionSequence)
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the stream's first version at or after a sequence, or else its next version. */
    long firstVersionFrom(StreamIdWithPartitionKey stream, long sequence) throws IOException {
        long low = 0;
        long high = nextVersion(stream);
        while (low < high) {
            long middle = (low + high) >>> 1;
            long found =
                    FirstEvent.inStream(
                                    node.reader(),
                                    stream.id(),
                                    stream.key(),
                                    ScanRange.ascending(middle, high - 1),
                                    watermarkOf(stream),
                                    EventView::partitionSequence)
                            .orElse(Long.MAX_VALUE);
            if (found < sequence) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
