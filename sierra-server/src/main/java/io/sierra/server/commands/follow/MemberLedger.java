package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.Positions;
import io.sierra.server.groups.Unacknowledged;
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
import org.agrona.ExpandableArrayBuffer;
import org.agrona.collections.LongArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * What a member of a group was sent and has acknowledged, by partition.
 *
 * <p>It has a lock and no owner: an acknowledgement has to count once it is answered, while the
 * threads of the subscription and of the group may both wait for a disk or another node. Nothing
 * waits under the lock.
 */
final class MemberLedger {
    /**
     * Progress after which positions are stored. An event that the filter leaves out counts one; an
     * acknowledged event counts this much by itself.
     */
    static final long WORTH_STORING = 1000;

    /** Time for a client to acknowledge the events of partitions that others are to have. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int SEQUENCE_BITS = 48;

    /** Generation of the positions before there are any. */
    private static final long NONE = -1;

    /** What the group tells its member. */
    sealed interface Order {
        /**
         * Partitions that it has, with the sequences at which new ones begin.
         *
         * @param terms of those that are not {@link PartitionTerms#PLAIN}
         */
        record Assign(
                SortedMap<Integer, Long> partitions,
                long generation,
                Map<Integer, PartitionTerms> terms)
                implements Order {
            Assign(SortedMap<Integer, Long> partitions, long generation) {
                this(partitions, generation, Map.of());
            }

            PartitionTerms termsOf(int partitionId) {
                return terms.getOrDefault(partitionId, PartitionTerms.PLAIN);
            }

            /** Whether it changes nothing after this one. */
            boolean repeats(Assign last) {
                return generation == last.generation
                        && partitions.keySet().equals(last.partitions.keySet())
                        && partitions.keySet().stream()
                                .allMatch(id -> termsOf(id).round() == last.termsOf(id).round());
            }
        }

        /** Those of its partitions that others are to have. */
        record GiveUp(Set<Integer> partitionIds) implements Order {}
    }

    /**
     * What is read after an order.
     *
     * @param starts sequence to read next, by partition
     * @param acknowledgedEnd exclusive end of the cursors that need no acknowledgement any more
     */
    record Change(SortedMap<Integer, Long> starts, long acknowledgedEnd) {}

    /**
     * A wait for acknowledgements.
     *
     * @param sinceMillis its beginning, which each step of the client renews
     * @param acknowledgedNanos last EACK, even one without effect
     */
    record Waiting(long sinceMillis, long sinceNanos, long acknowledgedNanos) {}

    /**
     * The ledger at one instant.
     *
     * @param orders number of orders that it has followed
     * @param reading ids of the partitions that are being read
     * @param positions exclusive ends of what is acknowledged, of all its partitions
     * @param givenUp positions of the partitions that others can have now
     * @param moved total progress, counted as for {@link #WORTH_STORING}
     * @param waiting null if all events are acknowledged
     */
    record Snapshot(
            long generation,
            long orders,
            Set<Integer> reading,
            Map<Integer, Long> positions,
            Map<Integer, Long> givenUp,
            long moved,
            @Nullable Waiting waiting) {}

    /** Progress in a partition. */
    private static final class Partition {
        final int id;

        /** Sequence to read next. */
        long next;

        /** Sequence up to which everything is acknowledged, exclusive. */
        long acknowledged;

        /** Number of events that were sent and not acknowledged. */
        int open;

        PartitionTerms terms = PartitionTerms.PLAIN;

        /** First cursor of its round. Acknowledgements of earlier ones do not move it. */
        long firstCursor;

        Partition(int id) {
            this.id = id;
        }

        boolean hasSuspects() {
            return acknowledged < terms.suspectsEnd();
        }
    }

    /** All partitions that it has had in this generation, by id. */
    private final Map<Integer, Partition> partitions = new HashMap<>();

    /** Partitions that are being read, by id. */
    private final Map<Integer, Partition> reading = new HashMap<>();

    /** Partitions that others are to have, and when the client's time is over. */
    private final Map<Partition, Long> leaving = new HashMap<>();

    /** Partition and sequence of each event that was sent and not acknowledged. */
    private final LongArrayQueue unacknowledged = new LongArrayQueue(Long.MIN_VALUE);

    /** Partitions that may still have events which are given out one at a time. */
    private final List<Partition> suspected = new ArrayList<>();

    /** Stream and version of the last event that was sent. */
    private final ExpandableArrayBuffer lastStream = new ExpandableArrayBuffer();

    private int lastStreamLengthBytes;
    private long lastVersion;

    private long generation = NONE;
    private long orders;
    private long nextCursor;
    private long moved;
    private long waitMillis;
    private long waitNanos;
    private long acknowledgedNanos = System.nanoTime();

    /**
     * Whether an event is for the client; if not, notes that it is passed.
     *
     * @param isWanted whether the filter of the group has it
     */
    synchronized boolean givesOut(EventView event, boolean isWanted) {
        Partition partition = Objects.requireNonNull(reading.get(event.partitionId()));
        if (isWanted && partition.terms.givesOut(event)) {
            return true;
        }
        onRead(partition, event.partitionSequence() + 1);
        return false;
    }

    /** Whether another event may be sent: while there are suspects, only one is open at a time. */
    synchronized boolean hasRoom() {
        suspected.removeIf(partition -> !partition.hasSuspects());
        return suspected.isEmpty() || unacknowledged.isEmpty();
    }

    /** Notes an event that is being sent, and what names it if it has to be set aside. */
    synchronized void onSent(long cursor, EventView event) {
        onSent(cursor, event.partitionId(), event.partitionSequence());
        lastStreamLengthBytes = event.streamIdLengthBytes();
        lastStream.checkLimit(lastStreamLengthBytes);
        event.copyStreamId(lastStream.byteArray(), 0);
        lastVersion = event.streamVersion();
    }

    /** Notes the place of an event that is being sent. */
    synchronized void onSent(long cursor, int partitionId, long sequence) {
        assert cursor == nextCursor : "got cursor " + cursor + " instead of " + nextCursor;
        Partition partition = Objects.requireNonNull(reading.get(partitionId));
        if (unacknowledged.isEmpty()) {
            beginWait();
        }
        unacknowledged.addLong(((long) partitionId << SEQUENCE_BITS) | sequence);
        partition.open++;
        partition.next = sequence + 1;
        nextCursor = cursor + 1;
    }

    /** Notes how far the partitions have been read, events that were left out included. */
    synchronized void onRead(Positions positions) {
        positions.forEachPartition((partitionId, next) ->
                onRead(Objects.requireNonNull(reading.get(partitionId)), next));
    }

    private void onRead(Partition partition, long next) {
        partition.next = Math.max(partition.next, next);
        if (partition.open == 0 && next > partition.acknowledged) {
            boolean isCatchingUp = partition.acknowledged < partition.terms.next();
            moved += isCatchingUp ? WORTH_STORING : next - partition.acknowledged;
            partition.acknowledged = next;
        }
    }

    /** Notes that the client has processed everything up to this cursor. */
    synchronized void acknowledge(long cursor) {
        acknowledgedNanos = System.nanoTime();
        if (acknowledgedEnd() <= cursor) {
            beginWait();
        }
        while (!unacknowledged.isEmpty() && acknowledgedEnd() <= cursor) {
            Partition partition = partitionOf(unacknowledged.peekLong());
            boolean isOfThisRound = acknowledgedEnd() >= partition.firstCursor;
            long sequence = sequenceOf(unacknowledged.pollLong());
            if (isOfThisRound) {
                partition.acknowledged = Math.max(partition.acknowledged, sequence + 1);
            }
            partition.open--;
            moved += WORTH_STORING;
            onRead(partition, partition.next); // events that were left out behind it
        }
    }

    private Partition partitionOf(long event) {
        return Objects.requireNonNull(partitions.get((int) (event >>> SEQUENCE_BITS)));
    }

    private static long sequenceOf(long event) {
        return event & ((1L << SEQUENCE_BITS) - 1);
    }

    private long acknowledgedEnd() {
        return nextCursor - unacknowledged.size();
    }

    private void beginWait() {
        waitNanos = System.nanoTime();
        waitMillis = System.currentTimeMillis();
    }

    /** Follows an order; returns null if the same is read as before. */
    synchronized @Nullable Change apply(Order order) {
        orders++;
        boolean hasChanged =
                switch (order) {
                    case Order.Assign assign -> take(assign);
                    case Order.GiveUp(var partitionIds) -> leave(partitionIds);
                };
        if (!hasChanged) {
            return null;
        }
        suspected.clear();
        reading.values().stream().filter(Partition::hasSuspects).forEach(suspected::add);
        SortedMap<Integer, Long> starts = new TreeMap<>();
        reading.forEach((partitionId, partition) -> starts.put(partitionId, partition.next));
        return new Change(starts, acknowledgedEnd());
    }

    /** Notes the partitions that it has; returns whether it has to read others than before. */
    private boolean take(Order.Assign order) {
        SortedMap<Integer, Long> assigned = order.partitions();
        boolean hasChanged = order.generation() != generation;
        if (hasChanged) {
            unacknowledged.clear();
            partitions.clear();
            reading.clear();
            leaving.clear();
            generation = order.generation();
        }
        leaving.keySet().removeIf(partition -> !assigned.containsKey(partition.id));
        hasChanged |= reading.keySet().removeIf(known -> !assigned.containsKey(known));
        for (Map.Entry<Integer, Long> entry : assigned.entrySet()) {
            int partitionId = entry.getKey();
            Partition partition = partitions.computeIfAbsent(partitionId, Partition::new);
            PartitionTerms terms = order.termsOf(partitionId);
            if (terms.round() != partition.terms.round()) {
                reading.remove(partitionId);
                leaving.remove(partition);
                partition.firstCursor = nextCursor;
            }
            if (!reading.containsKey(partitionId) && !leaving.containsKey(partition)) {
                partition.terms = terms;
                partition.next = entry.getValue();
                partition.acknowledged = entry.getValue();
                reading.put(partitionId, partition);
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    /**
     * Leaves these partitions to others, and takes others back; returns whether that is a change.
     */
    private boolean leave(Set<Integer> partitionIds) {
        boolean hasChanged = false;
        for (Partition partition : List.copyOf(leaving.keySet())) {
            if (!partitionIds.contains(partition.id)) { // those who were to have it have gone
                leaving.remove(partition);
                reading.put(partition.id, partition);
                hasChanged = true;
            }
        }
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        for (int partitionId : partitionIds) {
            Partition partition = reading.remove(partitionId);
            if (partition != null) {
                leaving.put(partition, deadline);
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    /** Rounds of its partitions, but those that are 0. */
    synchronized Map<Integer, Long> rounds() {
        Map<Integer, Long> rounds = new HashMap<>();
        for (Partition partition : partitions.values()) {
            if (partition.terms.round() != 0) {
                rounds.put(partition.id, partition.terms.round());
            }
        }
        return rounds;
    }

    /** Events that were sent and not acknowledged; none for another generation. */
    synchronized Unacknowledged unacknowledged(long ofGeneration) {
        if (ofGeneration != generation) {
            return Unacknowledged.NONE;
        }
        Map<Integer, Long> ends = new HashMap<>();
        unacknowledged.forEachLong(
                event -> ends.merge(partitionOf(event).id, sequenceOf(event) + 1, Math::max));
        return new Unacknowledged(ends, unacknowledged.size() == 1 ? lastEvent() : null);
    }

    /**
     * The only open event, which is the last that was sent. Null if its partition has begun anew
     * since, and earlier events may be open again.
     */
    private Unacknowledged.@Nullable Event lastEvent() {
        long event = unacknowledged.peekLong();
        Partition partition = partitionOf(event);
        if (nextCursor <= partition.firstCursor || partition.next <= sequenceOf(event)) {
            return null;
        }
        String stream = lastStream.getStringWithoutLengthUtf8(0, lastStreamLengthBytes);
        return new Unacknowledged.Event(partition.id, sequenceOf(event), stream, lastVersion);
    }

    synchronized Snapshot snapshot() {
        long now = System.nanoTime();
        Map<Integer, Long> positions = new HashMap<>();
        Map<Integer, Long> givenUp = new HashMap<>();
        reading.forEach((id, partition) -> positions.put(id, partition.acknowledged));
        leaving.forEach((partition, deadline) -> {
            positions.put(partition.id, partition.acknowledged);
            if (partition.open == 0 || now - deadline >= 0) {
                givenUp.put(partition.id, partition.acknowledged);
            }
        });
        Waiting waiting =
                unacknowledged.isEmpty()
                        ? null
                        : new Waiting(waitMillis, waitNanos, acknowledgedNanos);
        return new Snapshot(
                generation,
                orders,
                Set.copyOf(reading.keySet()),
                positions,
                givenUp,
                moved,
                waiting);
    }
}
