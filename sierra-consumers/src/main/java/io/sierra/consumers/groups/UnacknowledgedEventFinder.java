package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Searches the oldest events of a stream for one that a consumer group has yet to acknowledge,
 * whether that event is undelivered, in flight, delayed or parked.
 */
final class UnacknowledgedEventFinder {
    private static final int PAGE_EVENTS = 1_000;

    private final NodeReader reader;
    private final StreamId streamId;
    private final PartitionKey key;
    private final int partitionId;

    /** The part of a group's state that decides which events of the stream one filter needs. */
    record Demand(Filter filter, GroupPartitionState partition, Predicate<EventView> isSelected) {
        /** Returns the demand that remains once a checkpoint is stored. */
        Demand after(long checkpoint) {
            return new Demand(filter, partition.movedTo(checkpoint), isSelected);
        }
    }

    /** The filters whose events a group needs. The members receive only those of the first. */
    enum Filter {
        CURRENT,
        /** The filter that one on trial has replaced. The latter may be mistyped. */
        REPLACED,
        /** A newer filter, whose events wait until it returns. */
        ROLLED_BACK
    }

    UnacknowledgedEventFinder(Node node, StreamId streamId, PartitionKey key) {
        this.reader = node.reader();
        this.streamId = streamId;
        this.key = key;
        this.partitionId = node.partitioning().partitionOf(key);
    }

    int partitionId() {
        return partitionId;
    }

    /** Returns a demand for each filter of the group that matches the stream. */
    List<Demand> demandsOf(GroupState state) {
        if (state.options().isUnstarted()) {
            return List.of(); // its first member chooses the filter and the start
        }
        List<Demand> demands = new ArrayList<>();
        GroupFilter current = state.group().filter();
        FilterRollbackHistory history = state.options().history();
        GroupPartitionState partition = state.group().partitions().get(partitionId);
        if (matchesStream(current)) {
            demands.add(
                    new Demand(
                            Filter.CURRENT,
                            partition,
                            event -> current.matches(event) && !history.hasHandled(event)));
        }
        Predicate<EventView> isLeftOver =
                event -> !current.matches(event) && !history.hasHandled(event);
        GroupOptions.Trial trial = state.options().trial();
        if (trial != null && matchesStream(trial.replaced())) {
            demands.add(
                    new Demand(
                            Filter.REPLACED, partition, isLeftOver.and(trial.replaced()::matches)));
        }
        ConsumerGroup rolledBack = history.saved();
        if (rolledBack != null && matchesStream(rolledBack.filter())) {
            demands.add(
                    new Demand(
                            Filter.ROLLED_BACK,
                            rolledBack.partitions().get(partitionId),
                            isLeftOver.and(rolledBack.filter()::matches)));
        }
        return demands;
    }

    private boolean matchesStream(GroupFilter filter) {
        return filter.prefixes().match(streamId.toString());
    }

    /** Returns true if the group needs an event in an inclusive range of versions. Blocks. */
    boolean needsEvent(Demand demand, long firstVersion, long lastVersion) throws IOException {
        return search(demand, reader, firstVersion, lastVersion, reader.watermark(partitionId));
    }

    /** Returns true if the group needs an event before a sequence, even one that is trimmed. */
    boolean needsEventBefore(long end, Demand demand, long startMillis) throws IOException {
        long watermark = Math.min(end, reader.watermark(partitionId));
        return search(
                demand,
                reader.since(startMillis),
                /* firstVersion= */ 0,
                Long.MAX_VALUE,
                watermark);
    }

    /** Reads backwards, because a group has acknowledged all events before an acknowledged one. */
    private boolean search(
            Demand demand, EventReader events, long firstVersion, long lastVersion, long watermark)
            throws IOException {
        Search search = new Search(demand);
        long next = lastVersion;
        int count = 1; // the last event usually decides
        while (next != ScanRange.NO_MORE && next >= firstVersion && !search.isFinished) {
            ScanRange rest = new ScanRange(firstVersion, next, /* isBackwards= */ true);
            next = events.scanStream(streamId, key, rest, count, watermark, search);
            count = PAGE_EVENTS;
        }
        return search.isNeeded;
    }

    /** Stops at the first event that is acknowledged, or that the group needs. */
    private final class Search implements EventVisitor {
        private final Demand demand;
        private boolean isNeeded;
        private boolean isFinished;

        Search(Demand demand) {
            this.demand = demand;
        }

        @Override
        public boolean onEvent(EventView event) {
            boolean isOpen =
                    demand.partition()
                            .isUnacknowledged(streamId.toString(), event.partitionSequence());
            isNeeded = isOpen && demand.isSelected().test(event);
            isFinished = !isOpen || isNeeded;
            return !isFinished;
        }
    }
}
