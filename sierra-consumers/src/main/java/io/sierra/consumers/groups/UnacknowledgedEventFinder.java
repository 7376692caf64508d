package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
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
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Searches the oldest events of a stream for one that a consumer group has yet to acknowledge,
 * whether that event is undelivered, in flight, delayed or parked.
 */
final class UnacknowledgedEventFinder {
    private static final int PAGE_EVENTS = 1_000;

    private final EventReader reader;
    private final StreamId streamId;
    private final PartitionKey key;
    private final int partitionId;

    /** The part of a group's state that decides which events of the stream one filter needs. */
    record Demand(GroupPartitionState partition, Predicate<EventView> isSelected) {}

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
        // A filter on trial may be mistyped, so the filter that it replaced may return.
        GroupOptions.Trial trial = state.options().trial();
        List<GroupFilter> filters =
                trial == null ? List.of(current) : List.of(current, trial.replaced());
        for (GroupFilter filter : filters) {
            if (matchesStream(filter)) {
                demands.add(
                        new Demand(
                                state.group().partitions().get(partitionId),
                                event -> filter.matches(event) && !history.hasHandled(event)));
            }
        }
        // The events that only the newer filter selects wait until that filter returns.
        ConsumerGroup rolledBack = history.saved();
        if (rolledBack != null && matchesStream(rolledBack.filter())) {
            demands.add(
                    new Demand(
                            rolledBack.partitions().get(partitionId),
                            event ->
                                    rolledBack.filter().matches(event)
                                            && !current.matches(event)
                                            && !history.hasHandled(event)));
        }
        return demands;
    }

    private boolean matchesStream(GroupFilter filter) {
        return filter.prefixes().match(streamId.toString());
    }

    /** Returns the partition sequence of a needed event in an inclusive range. Blocks. */
    OptionalLong find(List<Demand> demands, long firstVersion, long lastVersion)
            throws IOException {
        for (Demand demand : demands) {
            OptionalLong sequence = find(demand, firstVersion, lastVersion);
            if (sequence.isPresent()) {
                return sequence;
            }
        }
        return OptionalLong.empty();
    }

    /** Reads backwards, because a group has acknowledged all events before an acknowledged one. */
    private OptionalLong find(Demand demand, long firstVersion, long lastVersion)
            throws IOException {
        Search search = new Search(demand);
        long watermark = reader.watermark(partitionId);
        long next = lastVersion;
        int count = 1; // the last event usually decides
        while (next != ScanRange.NO_MORE && next >= firstVersion && !search.isFinished) {
            ScanRange rest = new ScanRange(firstVersion, next, /* isBackwards= */ true);
            next = reader.scanStream(streamId, key, rest, count, watermark, search);
            count = PAGE_EVENTS;
        }
        return search.sequence;
    }

    /** Stops at the first event that is acknowledged, or that the group needs. */
    private final class Search implements EventVisitor {
        private final Demand demand;
        private OptionalLong sequence = OptionalLong.empty();
        private boolean isFinished;

        Search(Demand demand) {
            this.demand = demand;
        }

        @Override
        public boolean onEvent(EventView event) {
            boolean isOpen =
                    demand.partition()
                            .isUnacknowledged(streamId.toString(), event.partitionSequence());
            if (isOpen && demand.isSelected().test(event)) {
                sequence = OptionalLong.of(event.partitionSequence());
            }
            isFinished = !isOpen || sequence.isPresent();
            return !isFinished;
        }
    }
}
