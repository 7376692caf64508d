package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.ParkedStreamFinder;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides how many of a stream's oldest events a retention task may delete, and builds the
 * tombstone (the event that records the deletion). It spares the events that consumer groups still
 * need, and the snapshots that {@link RetainedSnapshotFinder} selects. Not thread-safe.
 */
final class TrimPlanner {
    private final Node node;
    private final StreamGroupManager workers;
    private final ParkedStreamFinder parkedStreams;

    /** The parked streams, cached for one batch; empty until a tombstone needs them. */
    private SoftReference<ParkedStreamFinder.Needed> parked = new SoftReference<>(null);

    TrimPlanner(Node node, StreamGroupManager workers) {
        this.node = node;
        this.workers = workers;
        this.parkedStreams = new ParkedStreamFinder(node);
    }

    /** Begins a batch of tombstones, for which the {@code EPSUB} groups are read at most once. */
    void beginBatch() {
        parked.clear();
    }

    /** Returns, for each parked stream, the first sequence that an {@code EPSUB} group needs. */
    ParkedStreamFinder.Needed parkedSequences() throws IOException, RetentionException {
        ParkedStreamFinder.Needed needed = parked.get();
        if (needed == null) {
            try {
                needed = parkedStreams.neededStreams();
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
     * empty if there are fewer than {@code minEvents} such events.
     *
     * @param rule the policy that requires the trim; null for a system stream
     */
    Optional<PreparedTombstone> before(
            @Nullable RetentionPolicy rule,
            StreamIdWithPartitionKey stream,
            long version,
            long minEvents)
            throws IOException, RetentionException {
        PreparedTombstone tombstone = regardlessOfGroups(rule, stream, version, minEvents);
        if (tombstone == null || rule == null) {
            return Optional.ofNullable(tombstone);
        }
        long needed =
                Math.min(firstVersionNeededByGroups(rule, stream), firstParkedVersion(stream));
        needed = Math.min(needed, RetainedSnapshotFinder.firstVersion(node, rule, stream));
        return Optional.ofNullable(
                needed >= version
                        ? tombstone
                        : regardlessOfGroups(rule, stream, needed, minEvents));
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
    private long firstVersionNeededByGroups(RetentionPolicy rule, StreamIdWithPartitionKey stream)
            throws IOException {
        if (rule.keep() == RetentionPolicy.Keep.ASKED) {
            return workers.trimLimitsOrKeepAll(stream.id(), stream.key()).first();
        }
        // This node is the leader, so a local read shows whether groups exist.
        return StreamGroupManager.hasRequestLog(
                        stream.id(), stream.key(), node.reader(), watermarkOf(stream))
                ? workers.trimLimitsOrKeepAll(stream.id(), stream.key()).firstPending()
                : Long.MAX_VALUE;
    }

    private @Nullable PreparedTombstone regardlessOfGroups(
            @Nullable RetentionPolicy rule,
            StreamIdWithPartitionKey stream,
            long version,
            long minEvents)
            throws IOException {
        if (version < minEvents) {
            return null;
        }
        NewTombstone trim =
                ExpiryTombstoneFactory.createTrim(
                        node.reader(),
                        partitionOf(stream),
                        stream.id(),
                        stream.key(),
                        watermarkOf(stream),
                        version,
                        /* id= */ null,
                        /* user= */ null);
        return trim == null || trim.eventCount() < minEvents
                ? null
                : PreparedTombstone.of(
                        rule,
                        rule != null && rule.keep() == RetentionPolicy.Keep.DAYS
                                ? trim.withAgeRetentionFlag()
                                : trim);
    }

    /** Returns the sequence of the stream's oldest event, or {@link Long#MAX_VALUE} if none. */
    long firstSequence(StreamIdWithPartitionKey stream) throws IOException {
        return firstSequenceIn(stream, ScanRange.ascending(0, Long.MAX_VALUE));
    }

    private long firstSequenceIn(StreamIdWithPartitionKey stream, ScanRange versions)
            throws IOException {
        return FirstEventReader.readFromStream(
                        node.reader(),
                        stream.id(),
                        stream.key(),
                        versions,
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
            if (firstSequenceIn(stream, ScanRange.ascending(middle, high - 1)) < sequence) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
