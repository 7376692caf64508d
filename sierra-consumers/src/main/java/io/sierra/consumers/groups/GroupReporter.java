package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.GroupProblemReport.Cause;
import io.sierra.consumers.groups.state.GroupProblemReport.Counts;
import io.sierra.consumers.groups.state.GroupProblemReport.Cursor;
import io.sierra.consumers.groups.state.GroupProblemReport.Failed;
import io.sierra.consumers.groups.state.GroupProblemReport.Page;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Builds an operator's report of the streams that a consumer group has parked or is retrying, and
 * of its paused members.
 *
 * @param isVisible selects the ids of the streams that the operator may read
 */
record GroupReporter(ConsumerGroup group, FailedEventReader events, Predicate<String> isVisible) {
    private static final int MAX_LISTED = 100;
    private static final List<State> BEING_RETRIED =
            List.of(State.RETRYING, State.RESUMING, State.REREADING);
    private static final List<State> PARKED_FIRST = List.of(State.PARKED, State.DELAYED);

    /**
     * Returns a reporter that does not list the streams whose failed event has been deleted. The
     * stored state may still have these streams, because only a node with a member updates it.
     */
    GroupReporter withoutDeleted() {
        Map<Integer, List<FailedStream>> deleted = listed();
        deleted.forEach((id, streams) -> streams.removeIf(stream -> !events.isDeleted(id, stream)));
        return new GroupReporter(
                group.resumeStreams(deleted, FailedStream::retry), events, isVisible);
    }

    Counts counts() {
        return new Counts(count(State.PARKED), count(State.DELAYED), countRetrying());
    }

    GroupProblemReport report(GroupOptions options, boolean isFull, long nowMillis) {
        List<Failed> parked = new ArrayList<>();
        listed().forEach((id, streams) ->
                streams.stream()
                        .sorted(FailedStream.OLDEST_FIRST)
                        .forEach(stream -> parked.add(events.describe(id, stream, group))));
        List<Failed> pauses = new ArrayList<>();
        Set<MemberState> limited = new HashSet<>();
        for (int id = 0; id < group.partitions().size(); id++) {
            GroupPartitionState partition = group.partitions().get(id);
            MemberState owner =
                    partition.owner() == null ? null : group.memberOf(partition.owner());
            FailedStream released =
                    RedeliveryBackoff.streamCausingBackoff(
                            partition, options.backoffMillis(), nowMillis);
            if (released != null) {
                pauses.add(events.describePause(id, released, owner));
            } else if (RedeliveryBackoff.isBackingOff(
                    partition.failures(), group, options.backoffMillis(), nowMillis)) {
                pauses.add(events.describePause(id, partition, group));
            } else if (isFull && owner != null && limited.add(owner)) {
                pauses.add(
                        new Failed(id, Cause.PARKED_LIMIT, 0, 0, 0, owner.name(), null, 0, null));
            }
        }
        pauses.removeIf(pause -> pause.stream() != null && !isVisible.test(pause.stream()));
        return new GroupProblemReport(
                options.filter(),
                options.history().rolledBackFrom(),
                options.backoffMillis(),
                counts(),
                parked,
                pauses,
                options.rewind());
    }

    /** Returns up to {@code count} of the waiting streams after a cursor. */
    Page page(Cursor after, int count) {
        List<Failed> found = new ArrayList<>();
        Cursor last = after;
        int examined = 0;
        for (int id = after.partitionId(); id < group.partitions().size(); id++) {
            for (FailedStream stream :
                    group.partitions()
                            .get(id)
                            .failedStreams()
                            .streamsAfter(id == after.partitionId() ? after.stream() : "")) {
                if (stream.state().isParkedOrDelayed() && isVisible.test(stream.id())) {
                    if (examined++ == count) {
                        return new Page(found, last);
                    }
                    last = new Cursor(id, stream.id());
                    Failed failed = events.describe(id, stream, group);
                    if (failed.contents() != null || !events.isReadable(id)) {
                        found.add(failed);
                    }
                }
            }
        }
        return new Page(found, /* next= */ null);
    }

    private Map<Integer, List<FailedStream>> listed() {
        Map<Integer, List<FailedStream>> listed = new TreeMap<>();
        int room = MAX_LISTED;
        for (State state : PARKED_FIRST) {
            for (int id = 0; id < group.partitions().size(); id++) {
                for (FailedStream stream :
                        visible(group.partitions().get(id), state).limit(room).toList()) {
                    listed.computeIfAbsent(id, _ -> new ArrayList<>()).add(stream);
                    room--;
                }
            }
        }
        return listed;
    }

    /** Omits the streams that have caught up with their checkpoint, and only have to rejoin. */
    private int countRetrying() {
        int count = 0;
        for (GroupPartitionState partition : group.partitions()) {
            for (State state : BEING_RETRIED) {
                count +=
                        (int)
                                visible(partition, state)
                                        .filter(stream -> stream.sequence() < partition.next())
                                        .count();
            }
        }
        return count;
    }

    private int count(State state) {
        return group.partitions().stream()
                .mapToInt(partition -> (int) visible(partition, state).count())
                .sum();
    }

    private Stream<FailedStream> visible(GroupPartitionState partition, State state) {
        return partition.failedStreams().inState(state).stream()
                .filter(stream -> isVisible.test(stream.id()));
    }
}
