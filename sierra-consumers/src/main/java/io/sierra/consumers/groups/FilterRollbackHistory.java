package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints that a consumer group remembers when its event filter is rolled back to an older
 * version, so that the events that only the newer filter selects are not lost. The rollback saves
 * the checkpoints. The next filter returns to them, and skips the events that the older filter has
 * delivered in the meantime.
 *
 * <p>For example, version 2 selects the names A and B, and is rolled back at sequence 100 to
 * version 1, which selects only A. Version 1 reaches sequence 150. When version 2 returns, it
 * starts at 100, and receives only B before 150.
 *
 * @param saved the newer filter and its checkpoints; null unless the group is rolled back
 * @param rolledBackFrom the version of the newer filter; 0 unless the group is rolled back
 * @param passed the filters that ran after a rollback, each with the checkpoints that it reached
 * @param replay the saved filter, and the checkpoints before which a still newer filter receives
 *     only the events that the saved filter selects; null for no such limit
 */
record FilterRollbackHistory(
        @Nullable ConsumerGroup saved,
        long rolledBackFrom,
        List<Passed> passed,
        @Nullable ConsumerGroup replay) {
    static final FilterRollbackHistory NONE = new FilterRollbackHistory(null, 0, List.of(), null);

    /** Bounds the state. Forgetting a filter only delivers its events again. */
    private static final int MAX_PASSED = 3;

    /** A filter with its checkpoints, and whether its members polled with ERASURES. */
    record Passed(ConsumerGroup progress, boolean hasErasures) {
        boolean hasHandled(EventView event) {
            if (!hasPassed(progress, event)) {
                return false;
            }
            boolean isTombstone = streamIdOf(event).equals(Tombstone.STREAM);
            if ((isTombstone || isOrdinary(event)) && progress.filter().matches(event)) {
                return true;
            }
            Tombstone tombstone = hasErasures && isTombstone ? tombstoneOf(event) : null;
            return tombstone != null
                    && !(tombstone.expiry() instanceof Expiry.Prefix)
                    && progress.filter().prefixes().match(tombstone.streamId().toString());
        }
    }

    /** Returns the history after another filter has replaced that of {@code outgoing}. */
    FilterRollbackHistory replacing(
            ConsumerGroup outgoing,
            FilterOptions outgoingOptions,
            boolean wasOnTrial,
            long version) {
        long outgoingVersion = outgoingOptions.version();
        // The outgoing filter may be mistyped if it was still on trial. Such a filter has handled
        // no event, so the history does not record what it selects.
        if (wasOnTrial && saved != null) {
            return reaching(version);
        }
        ConsumerGroup progress =
                progressOf(wasOnTrial ? GroupFilter.ALL : outgoing.filter(), outgoing);
        if (saved == null) {
            return version < outgoingVersion
                    ? new FilterRollbackHistory(progress, outgoingVersion, passed, replay)
                    : this;
        }
        List<Passed> more =
                new ArrayList<>(
                        passed.subList(Math.max(0, passed.size() + 1 - MAX_PASSED), passed.size()));
        more.add(new Passed(progress, outgoingOptions.hasErasures()));
        // A replay is limited to the events of the saved filter only if a single filter has run
        // since the rollback. With further filters in between, the limit would lose the events that
        // only those filters select.
        boolean limitsReplay = version > rolledBackFrom && passed.isEmpty();
        ConsumerGroup limit = limitsReplay ? progressOf(saved.filter(), outgoing) : replay;
        return new FilterRollbackHistory(saved, rolledBackFrom, more, limit).reaching(version);
    }

    /** Ends the rollback if a filter version is at least that of the newer filter. */
    FilterRollbackHistory reaching(long version) {
        return version >= rolledBackFrom
                ? new FilterRollbackHistory(null, 0, passed, replay)
                : this;
    }

    /** Rewinds an empty group to the saved checkpoints, if there are any. */
    ConsumerGroup rewound(ConsumerGroup group) {
        if (saved == null) {
            return group;
        }
        List<GroupPartitionState> states = new ArrayList<>();
        for (GroupPartitionState old : saved.partitions()) {
            PartitionFailures now = group.partitions().get(states.size()).failures();
            FailedStreams streams =
                    old.failedStreams()
                            .mapStreams(
                                    old.failedStreams().all(),
                                    stream -> {
                                        FailedStream current = now.failed().find(stream.id());
                                        if (current != null
                                                && current.sequence() == stream.sequence()) {
                                            return current;
                                        }
                                        return stream.state().isParkedOrDelayed()
                                                ? stream.retry()
                                                : stream;
                                    });
            states.add(
                    new GroupPartitionState(
                            old.next(), null, PartitionFailures.of(now.epoch() + 1, streams)));
        }
        return group.withPartitions(states);
    }

    /**
     * Returns the history of an import or a reset: all filters start at the group's checkpoints.
     */
    FilterRollbackHistory movedTo(ConsumerGroup group) {
        return saved == null
                ? NONE
                : new FilterRollbackHistory(
                        progressOf(saved.filter(), group), rolledBackFrom, List.of(), null);
    }

    /** Makes the newer filter skip the parked events that an operator skips during a rollback. */
    FilterRollbackHistory skipping(Map<Integer, List<FailedStream>> skipped) {
        return saved == null
                ? this
                : new FilterRollbackHistory(
                        saved.resumeStreams(skipped, FailedStream::skipEvent),
                        rolledBackFrom,
                        passed,
                        replay);
    }

    /** Returns true if an earlier filter has handled the event, or the replay excludes it. */
    boolean hasHandled(EventView event) {
        for (Passed earlier : passed) {
            if (earlier.hasHandled(event)) {
                return true;
            }
        }
        return replay != null
                && hasPassed(replay, event)
                && isOrdinary(event)
                && !replay.filter().matches(event);
    }

    private static boolean hasPassed(ConsumerGroup earlier, EventView event) {
        GroupPartitionState partition = earlier.partitions().get(event.partitionId());
        return event.partitionSequence() < partition.next()
                && !partition.isUnacknowledged(
                        streamIdOf(event).toString(), event.partitionSequence());
    }

    /**
     * Returns true unless the event is in a system stream. The filter alone does not show whether
     * members have received a system event, because that also depends on the kind of member.
     */
    private static boolean isOrdinary(EventView event) {
        return SystemStreamKind.of(streamIdOf(event).toString()) == null;
    }

    /** Changes the state of each filter, in the order of the record's components. */
    FilterRollbackHistory withEach(UnaryOperator<ConsumerGroup> change) {
        return new FilterRollbackHistory(
                saved == null ? null : change.apply(saved),
                rolledBackFrom,
                passed.stream()
                        .map(each -> new Passed(change.apply(each.progress), each.hasErasures))
                        .toList(),
                replay == null ? null : change.apply(replay));
    }

    /** Forgets the filters whose checkpoints the group has reached. */
    FilterRollbackHistory neededBy(ConsumerGroup group) {
        return saved != null
                ? this
                : new FilterRollbackHistory(
                        null,
                        0,
                        passed.stream().filter(each -> isAhead(each.progress(), group)).toList(),
                        replay != null && isAhead(replay, group) ? replay : null);
    }

    private static ConsumerGroup progressOf(GroupFilter filter, ConsumerGroup group) {
        return new ConsumerGroup(
                filter,
                /* generation= */ 0,
                List.of(),
                group.partitions().stream()
                        .map(partition ->
                                new GroupPartitionState(
                                        partition.next(), null, partition.failures()))
                        .toList());
    }

    private static boolean isAhead(ConsumerGroup earlier, ConsumerGroup group) {
        return IntStream.range(0, group.partitions().size())
                .anyMatch(id -> {
                    long end = earlier.partitions().get(id).next();
                    GroupPartitionState partition = group.partitions().get(id);
                    return partition.next() < end
                            || partition.failedStreams().all().stream()
                                    .anyMatch(stream -> stream.sequence() < end);
                });
    }
}
