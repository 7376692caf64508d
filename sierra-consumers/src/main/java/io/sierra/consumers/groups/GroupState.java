package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupPartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The complete persistent state of a consumer group: its members, assignments and checkpoints,
 * together with its options.
 */
record GroupState(ConsumerGroup group, GroupOptions options) {
    /** Returns the progress of the current filter, followed by that of the earlier filters. */
    List<ConsumerGroup> filters() {
        List<ConsumerGroup> filters = new ArrayList<>();
        var _ =
                withEach(each -> {
                    filters.add(each);
                    return each;
                });
        return filters;
    }

    /** Changes each of the {@link #filters}, in their order. */
    GroupState withEach(UnaryOperator<ConsumerGroup> change) {
        return new GroupState(
                change.apply(group), options.with(options.history().withEach(change)));
    }

    GroupState withEachPartition(UnaryOperator<GroupPartitionState> change) {
        return withEach(each -> each.mapPartitions(change));
    }

    /** See {@link FailedStreams#resetChangeTracking}. */
    GroupState settled() {
        return withEachPartition(partition ->
                partition.withFailures(partition.failedStreams().resetChangeTracking()));
    }

    GroupState withGeneration(long generation) {
        return new GroupState(
                new ConsumerGroup(
                        group.filter(),
                        generation,
                        group.members(),
                        group.partitions(),
                        group.lastTimeout(),
                        group.maxDeliveries()),
                options);
    }

    /** Returns a state that restarts all members at its checkpoints. */
    GroupState fenced() {
        return withGeneration(group.generation() + 1);
    }

    int failedCount() {
        return filters().stream().mapToInt(ConsumerGroup::failedStreamCount).sum();
    }

    /** Returns true if only the members and the current filter's progress can differ. */
    boolean hasSettingsOf(GroupState other) {
        return group.generation() == other.group.generation()
                && group.maxDeliveries() == other.group.maxDeliveries()
                && options.backoffMillis() == other.options.backoffMillis()
                && options.filter().equals(other.options.filter())
                && options.history().equals(other.options.history());
    }
}
