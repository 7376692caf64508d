package io.sierra.consumers.groups.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.consumers.subscription.Positions;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, per partition, the events that a consumer group member has been sent and has
 * acknowledged.
 *
 * <p>Uses a lock instead of an owner thread: an acknowledgement must take effect before its reply,
 * while the subscription and group threads may both be blocked on I/O. Nothing blocks under the
 * lock.
 */
public final class InFlightTracker {
    /**
     * The progress after which a member's checkpoints are worth storing. A filtered-out event
     * counts as 1, and an acknowledged event counts as this full amount. One acknowledged event is
     * therefore enough, and so are 1,000 filtered-out events.
     */
    static final long CHECKPOINT_THRESHOLD = 1000;

    /** How long a client has to acknowledge the events of a revoked partition. */
    private static final long REVOCATION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int SEQUENCE_BITS = 48;

    /** The generation before the first assignment. */
    private static final long NONE = -1;

    public sealed interface GroupInstruction {
        /** Assigns partitions, with start sequences for new ones and any redelivery filters. */
        record Assign(
                SortedMap<Integer, Long> partitions,
                long generation,
                Map<Integer, NormalDeliveryFilter> redelivery)
                implements GroupInstruction {
            NormalDeliveryFilter filterOf(int partitionId) {
                return redelivery.getOrDefault(partitionId, NormalDeliveryFilter.PLAIN);
            }

            /** Returns true if this assignment is equivalent to the previous assignment. */
            boolean repeats(Assign last) {
                return generation == last.generation
                        && partitions.keySet().equals(last.partitions.keySet())
                        && partitions.keySet().stream()
                                .allMatch(id -> filterOf(id).repeats(last.filterOf(id)));
            }
        }

        /** Revokes partitions, so that they can move to other members. */
        record Revoke(Set<Integer> partitionIds) implements GroupInstruction {}

        /** Suspends or resumes all deliveries. */
        record Pause(boolean isPaused) implements GroupInstruction {}

        /** Wakes the member for due retries. A full group delivers no other events. */
        record OfferRetries(boolean isFull) implements GroupInstruction {}

        /** Lets the client keep its unacknowledged events, even in revoked partitions. */
        record Extend(long millis) implements GroupInstruction {}

        /** Replaces the streams to withhold. Comes from a poll instead of the group. */
        record Hold(StreamHoldRequest holds) implements GroupInstruction {}
    }

    /**
     * The partitions to read after an instruction.
     *
     * @param starts the next sequence to read, by partition
     * @param acknowledgedEnd the first cursor that still needs an acknowledgement
     */
    public record AssignmentChange(SortedMap<Integer, Long> starts, long acknowledgedEnd) {}

    /**
     * Describes a member that has unacknowledged events.
     *
     * @param sinceMillis when the wait started; reset whenever the client acknowledges an event
     * @param acknowledgedNanos the time of the last EACK, even if it had no effect
     */
    public record AcknowledgementWait(long sinceMillis, long sinceNanos, long acknowledgedNanos) {}

    /**
     * A consistent copy of the tracker's state.
     *
     * @param instructions the number of the group's instructions applied
     * @param assignmentVersion changes with each instruction that invalidates a page that is being
     *     read
     * @param reading the partitions being read, by id, with their redelivery filters
     * @param owned the same for all partitions of the member, including the revoked partitions
     * @param positions the first unacknowledged sequence of each owned partition
     * @param revokedCheckpoints the positions of the revoked partitions that may now be reassigned
     * @param checkpointProgress total progress, in the units of {@link #CHECKPOINT_THRESHOLD}
     * @param waiting null if all events are acknowledged
     * @param epochs the nonzero parking epochs, by partition id
     * @param unstored the progress of failed streams that the group has yet to store
     * @param retries the unacknowledged events of failed streams
     */
    public record Snapshot(
            long generation,
            long instructions,
            long assignmentVersion,
            Map<Integer, NormalDeliveryFilter> reading,
            Map<Integer, NormalDeliveryFilter> owned,
            Map<Integer, Long> positions,
            Map<Integer, Long> revokedCheckpoints,
            long checkpointProgress,
            @Nullable AcknowledgementWait waiting,
            boolean isPaused,
            boolean isAckDeadlineExtended,
            boolean hasAcknowledged,
            boolean isFull,
            Map<Integer, Long> epochs,
            List<StreamRetryProgress> unstored,
            List<RetriedEvent> retries,
            StreamHoldRequest holds) {}

    /** All partitions that the member has owned in this generation, by id. */
    private final Map<Integer, PartitionProgress> partitions = new HashMap<>();

    private final Map<Integer, PartitionProgress> reading = new HashMap<>();

    /** Revoked partitions, with the deadline for acknowledging their in-flight events. */
    private final Map<PartitionProgress, Long> revoked = new HashMap<>();

    /** The partition id and sequence of each unacknowledged event, packed into a long. */
    private final LongArrayQueue unacknowledged = new LongArrayQueue(Long.MIN_VALUE);

    /** Partitions that may have suspected poison events, which are delivered one at a time. */
    private final List<PartitionProgress> suspected = new ArrayList<>();

    /** The stream and version of the last event sent. */
    private byte[] lastStream = new byte[0];

    private int lastStreamLengthBytes;
    private long lastVersion;

    private long generation = NONE;
    private long instructions;
    private long assignment;
    private final ConsumerClock clock;
    private final RetryWindow retryWindow;
    private RetryTracker retries;
    private StreamHoldRequest holds = StreamHoldRequest.NONE;
    private boolean isFull;
    private long nextCursor;

    /** The first cursor of the current generation. */
    private long generationCursor;

    private long moved;
    private long waitMillis;
    private long waitNanos;
    private long extendedUntilNanos;
    private boolean isPaused;
    private long acknowledgedNanos;

    public InFlightTracker(ConsumerClock clock) {
        this.clock = clock;
        this.retryWindow = new RetryWindow(clock.nanoTime());
        this.retries = new RetryTracker(retryWindow, clock);
        this.acknowledgedNanos = clock.nanoTime();
        this.extendedUntilNanos = acknowledgedNanos;
    }

    /** Returns true if the event must be sent. Otherwise records the event as skipped. */
    public synchronized boolean shouldDeliver(EventView event, boolean isWanted) {
        PartitionProgress partition = Objects.requireNonNull(reading.get(event.partitionId()));
        if (isWanted && partition.redelivery.shouldDeliver(event)) {
            return true;
        }
        onRead(partition, event.partitionSequence() + 1);
        return false;
    }

    /** Returns true if another event may be sent. Suspected poison events are sent singly. */
    public boolean canSendMore() {
        return deliveryReadiness(/* retry= */ null) == Readiness.READY;
    }

    /** Records a sent event, including its stream and version in case it must be parked. */
    public synchronized void onSent(long cursor, EventView event) {
        onSent(cursor, event.partitionId(), event.partitionSequence(), /* only= */ null);
        lastStreamLengthBytes = event.streamIdLengthBytes();
        if (lastStream.length < lastStreamLengthBytes) {
            lastStream = new byte[lastStreamLengthBytes];
        }
        event.copyStreamId(lastStream, 0);
        lastVersion = event.streamVersion();
    }

    /**
     * Records a sent event. {@code only} describes the event if no other will be unacknowledged.
     */
    public synchronized void onSent(
            long cursor,
            int partitionId,
            long sequence,
            UnacknowledgedEvents.@Nullable Event only) {
        if (only != null) {
            lastStream = only.stream().getBytes(UTF_8);
            lastStreamLengthBytes = lastStream.length;
            lastVersion = only.version();
        }
        add(cursor, partitionId, sequence).next = sequence + 1;
    }

    /** Continues with the retry window of a predecessor. Call before the first assignment. */
    public void inheritRetryWindow(int events, boolean startsWithLongestDue) {
        retryWindow.restartAt(events);
        retryWindow.takeTurn(startsWithLongestDue);
    }

    /** Returns the retries that may start now. */
    public synchronized RetryQuota retryQuota() {
        return isPaused ? RetryQuota.NONE : retries.offer(reading.values(), holds);
    }

    /** Whether a subscriber may be sent an event. */
    public enum Readiness {
        READY,
        WAITING,
        OBSOLETE
    }

    /**
     * Returns whether an event may be sent now.
     *
     * @param retry a retry that was chosen earlier, or null for a new event
     */
    public synchronized Readiness deliveryReadiness(@Nullable RetriedEvent retry) {
        if (retry != null && !isOpen(retry)) {
            return Readiness.OBSOLETE;
        }
        suspected.removeIf(partition -> !partition.hasSuspects());
        boolean isSingle =
                !suspected.isEmpty()
                        || retries.hasSuspect()
                        || (retry != null && retry.isSuspect());
        return isPaused || (isSingle && !unacknowledged.isEmpty())
                ? Readiness.WAITING
                : Readiness.READY;
    }

    private boolean isOpen(RetriedEvent retry) {
        PartitionProgress partition = reading.get(retry.partitionId());
        FailedStream stream =
                partition == null ? null : partition.redelivery.failed().find(retry.progress());
        return stream != null && stream.sequence() <= retry.sequence();
    }

    /** Records the retries that were sent from a cursor on, and the streams that had no events. */
    public synchronized void onRetriesSent(
            long cursor, List<RetriedEvent> events, List<StreamRetryProgress> skipped) {
        for (int i = 0; i < events.size(); i++) {
            var _ = add(cursor + i, events.get(i).partitionId(), events.get(i).sequence());
            retries.onSent(cursor + i, events.get(i));
        }
        skipped.forEach(
                each -> Objects.requireNonNull(reading.get(each.partitionId())).advance(each));
    }

    private PartitionProgress add(long cursor, int partitionId, long sequence) {
        assert cursor == nextCursor : "got cursor " + cursor + " instead of " + nextCursor;
        PartitionProgress partition = Objects.requireNonNull(reading.get(partitionId));
        if (unacknowledged.isEmpty()) {
            beginWait();
        }
        unacknowledged.addLong(eventOf(partitionId, sequence));
        partition.inFlight++;
        nextCursor = cursor + 1;
        return partition;
    }

    /** Records how far each partition has been read, including filtered-out events. */
    public void onRead(Positions positions) {
        positions.forEachPartition(this::onRead);
    }

    public synchronized void onRead(int partitionId, long next) {
        onRead(Objects.requireNonNull(reading.get(partitionId)), next);
    }

    private void onRead(PartitionProgress partition, long next) {
        partition.next = Math.max(partition.next, next);
        if (partition.inFlight == 0 && next > partition.acknowledged) {
            moved += next - partition.acknowledged;
            partition.acknowledged = next;
        }
    }

    /**
     * Acknowledges all events up to and including a cursor. Returns true if a batch of retries
     * ends.
     */
    public synchronized boolean acknowledge(long cursor) {
        boolean hadRetries = !retries.isIdle();
        acknowledgedNanos = clock.nanoTime();
        if (acknowledgedEnd() <= cursor) {
            beginWait();
        }
        while (!unacknowledged.isEmpty() && acknowledgedEnd() <= cursor) {
            PartitionProgress partition = partitionOf(unacknowledged.peekLong());
            boolean isOfThisRound = acknowledgedEnd() >= partition.firstCursor;
            RetriedEvent retry = retries.onAcknowledged(acknowledgedEnd());
            long sequence = sequenceOf(unacknowledged.pollLong());
            if (isOfThisRound && retry != null) {
                partition.advance(retry.progress());
            } else if (isOfThisRound) {
                partition.acknowledged = Math.max(partition.acknowledged, sequence + 1);
            }
            partition.inFlight--;
            moved += CHECKPOINT_THRESHOLD;
            onRead(partition, partition.next); // also skip any filtered-out events after it
        }
        return hadRetries && retries.isIdle();
    }

    /**
     * Acknowledges the events before a cursor, and rejects the event at the cursor. Returns null if
     * that event's partition has been rewound, so that an acknowledgement cannot pass the event.
     *
     * @throws IllegalArgumentException if the event is already acknowledged, or was never sent
     */
    public synchronized @Nullable RejectedPage reject(long cursor, Rejection rejection) {
        if (cursor < generationCursor) {
            return null;
        }
        if (cursor < acknowledgedEnd() || cursor >= nextCursor) {
            throw new IllegalArgumentException(
                    "REJECT needs the cursor of an unacknowledged event, but cursor %d %s"
                            .formatted(
                                    cursor,
                                    cursor < nextCursor
                                            ? "is already acknowledged"
                                            : "has not been sent"));
        }
        retries.onRejected(Map.of(cursor, rejection), clock.nanoTime() - waitNanos);
        acknowledge(cursor - 1);
        long event = unacknowledged.peekLong();
        PartitionProgress partition = partitionOf(event);
        RetriedEvent retry = retries.at(cursor);
        return cursor < partition.firstCursor
                ? null
                : new RejectedPage(
                        List.of(rejection.withPosition(partition.id, sequenceOf(event))),
                        generation,
                        epochs(),
                        Map.of(
                                partition.id,
                                retry == null ? sequenceOf(event) + 1 : partition.acknowledged),
                        retry == null ? List.of() : List.of(retry));
    }

    /**
     * Returns the last cursor at which a client may skip the stream of a rejected event. Later
     * cursors can be redeliveries. Call only after {@link #reject(long, Rejection)} for the same
     * cursor.
     */
    public synchronized long lastSkippableCursor(long cursor) {
        if (cursor < generationCursor) {
            return generationCursor - 1;
        }
        if (cursor != acknowledgedEnd() || unacknowledged.isEmpty()) {
            return cursor; // another connection has acknowledged the event
        }
        long firstCursor = partitionOf(unacknowledged.peekLong()).firstCursor;
        return (cursor < firstCursor ? firstCursor : nextCursor) - 1;
    }

    /**
     * Rejects events of the page that is in flight. Returns null if there is no such page, or if
     * the partition of a rejected event has been rewound.
     *
     * @throws IllegalArgumentException if the page lacks a rejected event
     */
    public synchronized @Nullable RejectedPage reject(List<Rejection> rejections) {
        if (unacknowledged.isEmpty()) {
            return null;
        }
        Long2LongHashMap cursors = new Long2LongHashMap(NONE);
        unacknowledged.forEachLong(event -> cursors.put(event, acknowledgedEnd() + cursors.size()));
        Map<Long, Rejection> rejected = new HashMap<>();
        Map<Integer, Long> positions = new HashMap<>();
        boolean isRewound = false;
        for (Rejection each : rejections) {
            long event = eventOf(each.partitionId(), each.sequence());
            if (!cursors.containsKey(event)) {
                throw new IllegalArgumentException(each.notInPageError());
            }
            rejected.putIfAbsent(cursors.get(event), each);
            positions.put(each.partitionId(), partitionOf(event).next);
            isRewound |= cursors.get(event) < partitionOf(event).firstCursor;
        }
        retries.onRejected(rejected, clock.nanoTime() - waitNanos);
        List<RetriedEvent> retried =
                retries.unacknowledged().stream()
                        .filter(each -> positions.containsKey(each.partitionId()))
                        .toList();
        return isRewound
                ? null
                : new RejectedPage(rejections, generation, epochs(), positions, retried);
    }

    private static long eventOf(int partitionId, long sequence) {
        return ((long) partitionId << SEQUENCE_BITS) | sequence;
    }

    private PartitionProgress partitionOf(long event) {
        return Objects.requireNonNull(partitions.get((int) (event >>> SEQUENCE_BITS)));
    }

    private static long sequenceOf(long event) {
        return event & ((1L << SEQUENCE_BITS) - 1);
    }

    private long acknowledgedEnd() {
        return nextCursor - unacknowledged.size();
    }

    private void beginWait() {
        waitNanos = clock.nanoTime();
        extendedUntilNanos = waitNanos;
        waitMillis = clock.millis();
    }

    /** Applies an instruction. Returns null if the partitions to read are unchanged. */
    public synchronized @Nullable AssignmentChange apply(GroupInstruction instruction) {
        instructions += instruction instanceof GroupInstruction.Hold ? 0 : 1;
        boolean hasChanged =
                switch (instruction) {
                    case GroupInstruction.Assign assign -> applyAssignment(assign);
                    case GroupInstruction.Revoke(var partitionIds) -> applyRevocation(partitionIds);
                    case GroupInstruction.Pause pause -> {
                        isPaused = pause.isPaused();
                        assignment++;
                        yield false;
                    }
                    case GroupInstruction.OfferRetries offer -> {
                        assignment += isFull == offer.isFull() ? 0 : 1;
                        isFull = offer.isFull();
                        yield false;
                    }
                    case GroupInstruction.Hold hold -> {
                        assignment += holds.equals(hold.holds()) ? 0 : 1;
                        holds = hold.holds();
                        yield false;
                    }
                    case GroupInstruction.Extend(long millis) -> {
                        extendedUntilNanos =
                                clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
                        yield false;
                    }
                };
        if (!hasChanged) {
            return null;
        }
        assignment++;
        suspected.clear();
        reading.values().stream().filter(PartitionProgress::hasSuspects).forEach(suspected::add);
        SortedMap<Integer, Long> starts = new TreeMap<>();
        reading.forEach((partitionId, partition) -> starts.put(partitionId, partition.next));
        return new AssignmentChange(starts, acknowledgedEnd());
    }

    /** Applies an assignment, and returns true if the partitions to read have changed. */
    private boolean applyAssignment(GroupInstruction.Assign instruction) {
        SortedMap<Integer, Long> assigned = instruction.partitions();
        boolean hasChanged = instruction.generation() != generation;
        if (hasChanged) {
            unacknowledged.clear();
            retries = new RetryTracker(retryWindow, clock);
            partitions.clear();
            reading.clear();
            revoked.clear();
            generation = instruction.generation();
            generationCursor = nextCursor;
        }
        revoked.keySet().removeIf(partition -> !assigned.containsKey(partition.id));
        hasChanged |= reading.keySet().removeIf(known -> !assigned.containsKey(known));
        for (Map.Entry<Integer, Long> entry : assigned.entrySet()) {
            int partitionId = entry.getKey();
            PartitionProgress partition =
                    partitions.computeIfAbsent(partitionId, PartitionProgress::new);
            NormalDeliveryFilter redelivery = instruction.filterOf(partitionId);
            if (redelivery.epoch() != partition.redelivery.epoch()) {
                reading.remove(partitionId);
                revoked.remove(partition);
            }
            if (!reading.containsKey(partitionId) && !revoked.containsKey(partition)) {
                partition.firstCursor = nextCursor;
                partition.unstored.clear();
                partition.redelivery = redelivery;
                partition.next = entry.getValue();
                partition.acknowledged = entry.getValue();
                reading.put(partitionId, partition);
                hasChanged = true;
            } else {
                partition.rebase(redelivery);
            }
        }
        return hasChanged;
    }

    /** Revokes exactly these partitions, resuming any others. Returns true if anything changed. */
    private boolean applyRevocation(Set<Integer> partitionIds) {
        boolean hasChanged = false;
        for (PartitionProgress partition : List.copyOf(revoked.keySet())) {
            if (!partitionIds.contains(partition.id)) { // its intended new owner has left
                revoked.remove(partition);
                reading.put(partition.id, partition);
                hasChanged = true;
            }
        }
        long deadline = clock.nanoTime() + REVOCATION_TIMEOUT_NANOS;
        for (int partitionId : partitionIds) {
            PartitionProgress partition = reading.remove(partitionId);
            if (partition != null) {
                revoked.put(partition, deadline);
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    private Map<Integer, Long> epochs() {
        Map<Integer, Long> epochs = new HashMap<>();
        for (PartitionProgress partition : partitions.values()) {
            if (partition.redelivery.epoch() != 0) {
                epochs.put(partition.id, partition.redelivery.epoch());
            }
        }
        return epochs;
    }

    /** Returns the unacknowledged events other than retries, or none if the generation differs. */
    public synchronized UnacknowledgedEvents unacknowledgedEvents(long ofGeneration) {
        if (ofGeneration != generation) {
            return UnacknowledgedEvents.NONE;
        }
        Map<Integer, Long> ends = new HashMap<>();
        long cursor = acknowledgedEnd();
        for (long event : unacknowledged) {
            if (retries.at(cursor++) == null) {
                ends.merge(partitionOf(event).id, sequenceOf(event) + 1, Math::max);
            }
        }
        return new UnacknowledgedEvents(
                ends, unacknowledged.size() == 1 && retries.isIdle() ? lastEvent() : null);
    }

    /** Returns the sequence after the first event in flight if it is in a partition, or else 0. */
    public synchronized long firstUnacknowledgedEnd(int partitionId) {
        if (unacknowledged.isEmpty() || retries.at(acknowledgedEnd()) != null) {
            return 0;
        }
        long event = unacknowledged.peekLong();
        return partitionOf(event).id == partitionId ? sequenceOf(event) + 1 : 0;
    }

    /**
     * Returns the only unacknowledged event, which is the last one sent. Returns null if its
     * partition was rewound after that, because earlier events may then be unacknowledged again.
     */
    private UnacknowledgedEvents.@Nullable Event lastEvent() {
        long event = unacknowledged.peekLong();
        PartitionProgress partition = partitionOf(event);
        if (nextCursor <= partition.firstCursor || partition.next <= sequenceOf(event)) {
            return null;
        }
        String stream = new String(lastStream, 0, lastStreamLengthBytes, UTF_8);
        return new UnacknowledgedEvents.Event(partition.id, sequenceOf(event), stream, lastVersion);
    }

    // A snapshot copies the state of all partitions, so frequent callers ask for single values.

    public synchronized long assignmentVersion() {
        return assignment;
    }

    public synchronized long checkpointProgress() {
        return moved;
    }

    public synchronized StreamHoldRequest holdRequest() {
        return holds;
    }

    public synchronized boolean hasUnacknowledged() {
        return !unacknowledged.isEmpty();
    }

    public synchronized boolean isAckDeadlineExtended() {
        return isExtendedAt(clock.nanoTime());
    }

    private boolean isExtendedAt(long nowNanos) {
        boolean hasWork = !unacknowledged.isEmpty() || !holds.isEmpty();
        return hasWork && nowNanos - extendedUntilNanos < 0;
    }

    public synchronized Snapshot currentState() {
        long now = clock.nanoTime();
        boolean isExtended = isExtendedAt(now);
        Map<Integer, Long> positions = new HashMap<>();
        Map<Integer, Long> givenUp = new HashMap<>();
        Map<Integer, NormalDeliveryFilter> filters = new HashMap<>();
        List<StreamRetryProgress> unstored = new ArrayList<>();
        reading.forEach((id, partition) -> {
            unstored.addAll(partition.unstored.values());
            positions.put(id, partition.acknowledged);
            filters.put(id, partition.redelivery);
        });
        Map<Integer, NormalDeliveryFilter> owned =
                revoked.isEmpty() ? filters : new HashMap<>(filters);
        revoked.forEach((partition, deadline) -> {
            owned.put(partition.id, partition.redelivery);
            unstored.addAll(partition.unstored.values());
            positions.put(partition.id, partition.acknowledged);
            boolean isFinished = partition.inFlight == 0 || (now - deadline >= 0 && !isExtended);
            if (isFinished && holds.heldStreamsOf(partition.id).isEmpty()) {
                givenUp.put(partition.id, partition.acknowledged);
            }
        });
        AcknowledgementWait waiting =
                unacknowledged.isEmpty()
                        ? null
                        : new AcknowledgementWait(waitMillis, waitNanos, acknowledgedNanos);
        return new Snapshot(
                generation,
                instructions,
                assignment,
                filters,
                owned,
                positions,
                givenUp,
                moved,
                waiting,
                isPaused,
                isExtended,
                acknowledgedEnd() > generationCursor,
                isFull,
                epochs(),
                unstored,
                retries.unacknowledged(),
                holds);
    }
}
