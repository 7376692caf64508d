package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether a consumer group member's backlog is <i>old</i>: whether it has yet to
 * acknowledge an event that was appended more than half of {@code erase.delay_ms} ago. Events of
 * streams that have failed do not count, because they keep no other stream waiting. Thread-safe.
 *
 * <p>A timestamp that a client supplies does not tell when its event was appended. The evidence is
 * therefore the next timestamp that the server has assigned, and the ends that the partitions had
 * in the past. This node records these ends while it has members of any group.
 */
final class BacklogAgeChecker {
    /** The number of recorded ends within the age limit. */
    private static final int RECORDS = 16;

    /** The most events that one search reads. */
    private static final int MAX_SEARCHED_EVENTS = 1_000;

    /** The clients work on one page for up to five seconds, however short the delay is. */
    private static final long MIN_STUCK_MILLIS = 10_000;

    private final Node node;
    private final ConsumerClock clock;

    /** The ends of all partitions, by the time at which they were recorded. */
    private final NavigableMap<Long, long[]> pastEnds = new ConcurrentSkipListMap<>();

    BacklogAgeChecker(Node node, ConsumerClock clock) {
        this.node = node;
        this.clock = clock;
    }

    long nowMillis() {
        return clock.millis();
    }

    private long limitMillis() {
        return node.storeStatus().eraseDelayMillis() / 2;
    }

    /** Returns how late an old backlog may be noticed. */
    long precisionMillis() {
        return limitMillis() / RECORDS;
    }

    /**
     * Returns true if a member has acknowledged nothing for as long as it takes a backlog to become
     * old. It is then not working through its events in flight, but still handling the first.
     */
    boolean isStuck(GroupMember member) {
        GroupMember.Wait wait = member.currentAckWait();
        return wait != null
                && clock.millis() - wait.sinceMillis() >= Math.max(limitMillis(), MIN_STUCK_MILLIS);
    }

    /** Call often. Never blocks. */
    void recordEndsIfDue() {
        long nowMillis = clock.millis();
        Long last = pastEnds.floorKey(nowMillis);
        if (last == null || nowMillis - last > precisionMillis()) {
            long[] ends = node.reader().watermarks(node.partitioning());
            pastEnds.put(nowMillis, ends);
            Long oldestNeeded = pastEnds.floorKey(nowMillis - limitMillis());
            if (oldestNeeded != null) {
                pastEnds.headMap(oldestNeeded).clear();
            }
        }
    }

    /**
     * Returns true if the backlog in a member's partitions is old. Blocks.
     *
     * @param checkpoints the member's own checkpoints, which can be ahead of the stored ones
     */
    boolean isOld(GroupState state, UUID member, Map<Integer, Long> checkpoints)
            throws IOException {
        Check check = new Check(state);
        try {
            return ReaderPoolGuard.callWithoutColdStorage(() -> {
                for (var stored : state.group().partitionsOf(member).entrySet()) {
                    int id = stored.getKey();
                    long next = Math.max(stored.getValue(), checkpoints.getOrDefault(id, 0L));
                    if (check.hasOldEvent(id, next)) {
                        return true;
                    }
                }
                return false;
            });
        } catch (ReaderPoolGuard.InArchiveException _) {
            return true;
        }
    }

    private final class Check {
        private final GroupState state;
        private final EventReader reader;
        private final long cutoffMillis = clock.millis() - limitMillis();

        /** The events before these ends are old. */
        private final long[] oldEnds;

        /** The events from these ends on are not old. */
        private final long[] recentEnds;

        Check(GroupState state) {
            this.state = state;
            this.reader = node.reader().since(state.options().startMillis()).withoutRetries();
            var before = pastEnds.floorEntry(cutoffMillis);
            var after = pastEnds.higherEntry(cutoffMillis);
            this.oldEnds =
                    before == null ? new long[node.partitionIds().length] : before.getValue();
            this.recentEnds =
                    after == null ? reader.watermarks(node.partitioning()) : after.getValue();
        }

        boolean hasOldEvent(int id, long checkpoint) throws IOException {
            GroupPartitionState partition = state.group().partitions().get(id);
            OptionalLong released = firstReleased(partition, checkpoint);
            long first =
                    released.isPresent()
                            ? released.getAsLong()
                            : search(
                                    id,
                                    checkpoint,
                                    recentEnds[id],
                                    event -> isBacklog(event, partition));
            return first < recentEnds[id]
                    && (first < oldEnds[id] || precedesOldTimestamp(id, first));
        }

        /** Returns the first event that the checkpoint has passed, but that has not failed. */
        private static OptionalLong firstReleased(GroupPartitionState partition, long checkpoint) {
            return Stream.of(State.RELEASED, State.HELD)
                    .flatMap(each -> partition.failedStreams().inState(each).stream())
                    .filter(stream -> stream.attempts().deliveryCount() == 0)
                    .mapToLong(FailedStream::sequence)
                    .filter(sequence -> sequence < checkpoint)
                    .min();
        }

        private boolean isBacklog(EventView event, GroupPartitionState partition) {
            String stream = streamIdOf(event).toString();
            FailedStream failed = partition.failedStreams().find(stream);
            return SystemStreamKind.of(stream) == null
                    && (failed == null || failed.state().isCatchingUp())
                    && state.group().filter().matches(event)
                    && !state.options().history().hasHandled(event);
        }

        /**
         * Returns true if the first time that the server has assigned from a sequence on is old.
         */
        private boolean precedesOldTimestamp(int id, long sequence) throws IOException {
            boolean[] isOld = {false};
            var _ =
                    search(
                            id,
                            sequence,
                            recentEnds[id],
                            event -> {
                                long nanos = event.timestampNanos();
                                boolean isAssigned = SubMillisecondTimestamp.isAssigned(nanos);
                                isOld[0] =
                                        isAssigned
                                                && TimeUnit.NANOSECONDS.toMillis(nanos)
                                                        <= cutoffMillis;
                                return isAssigned;
                            });
            return isOld[0];
        }

        /**
         * Returns the sequence of the first match in a half-open range, or else the sequence at
         * which the search has ended.
         */
        private long search(int id, long first, long end, Predicate<EventView> isMatch)
                throws IOException {
            if (first >= end) {
                return end;
            }
            long[] found = {end};
            long next =
                    reader.scanPartition(
                            id,
                            ScanRange.ascending(first, end - 1),
                            MAX_SEARCHED_EVENTS,
                            end,
                            event -> {
                                if (isMatch.test(event)) {
                                    found[0] = event.partitionSequence();
                                }
                                return found[0] == end;
                            });
            return next == ScanRange.NO_MORE ? found[0] : Math.min(found[0], next);
        }
    }
}
