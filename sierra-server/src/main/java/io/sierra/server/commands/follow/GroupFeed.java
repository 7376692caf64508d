package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.Feed;
import io.sierra.cluster.subscription.Positions;
import io.sierra.cluster.subscription.Progress;
import io.sierra.cluster.subscription.Subscriber;
import io.sierra.cluster.subscription.Subscription;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.Access;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.groups.Group.Filter;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.GroupMember;
import io.sierra.server.groups.Groups;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.agrona.collections.LongArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Events of the partitions that a group gives to one of its members. Each time these change, a new
 * {@link Subscription} goes on where the last one was. Cursors count on, and whatever was sent can
 * still be acknowledged.
 *
 * <p>Event loops take the lock of this object, so nobody holds it while waiting for a disk. Pushes
 * have a lock of their own, which is taken first.
 */
final class GroupFeed implements Feed, GroupMember {
    /** Largest window: the place of each event in it is kept. */
    static final long MAX_WINDOW = 100_000;

    /** Interval at which positions are told, if the client wants no heartbeats. */
    private static final long POSITIONS_MILLIS = 2000;

    /** Time for a client to acknowledge the events of partitions that others are to have. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Events left out of the group that are worth a new position. */
    private static final long WORTH_STORING = 1000;

    private static final int SEQUENCE_BITS = 48;

    /** Generation of the positions before there are any. */
    private static final long NONE = -1;

    private final UUID id = UUID.randomUUID();
    private final String groupName;
    private final String clientName;

    /** Name by which an operator finds the client: its own, or else its address. */
    private final String client;

    private final Groups groups;
    private final Subscriptions subscriptions;
    private final SubscribePartitions command;

    private final Filter filter;
    private final ClientSubscription subscriber;

    /** Lock for writing to the client. Its holder may wait for a disk, from which events come. */
    private final Object pushes = new Object();

    /** Partitions that are being read, by id. */
    private final TreeMap<Integer, Partition> reading = new TreeMap<>();

    /** Partitions that others are to have, and when the client's time is over. */
    private final Map<Partition, Long> leaving = new HashMap<>();

    /** Partition and sequence of each event that was sent and not acknowledged. */
    private final LongArrayQueue unacknowledged = new LongArrayQueue(Long.MIN_VALUE);

    /** All partitions that it ever had, by id. */
    private final Map<Integer, Partition> partitions = new HashMap<>();

    /** Used by the thread of the group alone. */
    private final UnreadablePartitions unreadable;

    /** Beginning of the wait for {@link #unacknowledged}, which each step of the client renews. */
    private long waitNanos;

    private long waitMillis;

    /** Last EACK, which any connection may send. */
    private long acknowledgedNanos = System.nanoTime();

    private @Nullable Assignment assignment;
    private long nextCursor;
    private long generation = NONE;
    private boolean isStarted;
    private boolean hasEnded;

    /** Number of events acknowledged or left out since positions were stored. */
    private long movedBy;

    GroupFeed(
            String groupName,
            String clientName,
            Groups groups,
            Subscriptions subscriptions,
            SubscribePartitions command,
            ClientSubscription subscriber) {
        this.groupName = groupName;
        this.clientName = clientName;
        this.groups = groups;
        this.subscriptions = subscriptions;
        this.command = command;
        this.filter = filterOf(command.options());
        this.subscriber = subscriber;
        this.unreadable = new UnreadablePartitions(groupName, System.nanoTime());
        this.client =
                clientName.isEmpty()
                        ? ClientConnection.textOf(subscriber.connection().remoteAddress())
                        : clientName;
    }

    private static Filter filterOf(SubscriptionOptions options) {
        return new Filter(
                options.names().stream()
                        .map(name -> new String(name, StandardCharsets.UTF_8))
                        .sorted()
                        .toList(),
                new String(options.streamPrefix(), StandardCharsets.UTF_8));
    }

    /** Progress in a partition. */
    private static final class Partition {
        final int id;

        /** Sequence to read next. */
        long next;

        /** Sequence up to which everything is acknowledged, exclusive. */
        long acknowledged;

        /** Number of events that were sent and not acknowledged. */
        int open;

        Partition(int id) {
            this.id = id;
        }
    }

    String groupName() {
        return groupName;
    }

    /** Joins the group, which tells it its partitions after {@link #start}. May block. */
    void join() throws GroupException, IOException {
        groups.join(groupName, this, this::firstPositions);
        boolean isLate;
        synchronized (this) {
            isLate = hasEnded;
        }
        if (isLate) { // the client has gone meanwhile
            groups.leave(groupName, this);
        }
    }

    /** Positions of a new group. Where a partition ends is not known while it cannot be read. */
    private long[] firstPositions() throws GroupException, IOException {
        for (int partitionId : subscriptions.latestOf(command).toArray()) {
            Failure problem = subscriptions.problemOf(partitionId);
            if (problem != null && !(problem instanceof Failure.NoLeader)) {
                throw new GroupException(problem);
            }
        }
        return subscriptions.startsOf(command);
    }

    // ---- Calls of the client

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public void start() {
        synchronized (this) {
            isStarted = true;
        }
        groups.lookSoon(groupName);
    }

    @Override
    public synchronized void resume() {
        if (assignment != null) {
            assignment.subscription().resume();
        }
    }

    @Override
    public synchronized void acknowledge(long cursor) {
        acknowledgedNanos = System.nanoTime();
        if (nextCursor - unacknowledged.size() <= cursor) {
            beginWait();
        }
        while (!unacknowledged.isEmpty() && nextCursor - unacknowledged.size() <= cursor) {
            long event = unacknowledged.pollLong();
            Partition partition = partitions.get((int) (event >>> SEQUENCE_BITS));
            if (partition != null) {
                long sequence = event & ((1L << SEQUENCE_BITS) - 1);
                partition.acknowledged = Math.max(partition.acknowledged, sequence + 1);
                partition.open--;
                movedBy += WORTH_STORING;
            }
        }
        if (assignment != null) {
            assignment.subscription().acknowledge(cursor);
        }
    }

    private void beginWait() {
        waitNanos = System.nanoTime();
        waitMillis = System.currentTimeMillis();
    }

    @Override
    public void end() {
        synchronized (this) {
            if (hasEnded) {
                return;
            }
            hasEnded = true;
            endAssignment();
        }
        groups.leave(groupName, this);
    }

    @Override
    public long heldBytes() {
        return command.window() * Long.BYTES;
    }

    @Override
    public Progress progress() throws IOException {
        Assignment current;
        long sent;
        long acknowledged;
        synchronized (this) {
            current = assignment;
            sent = nextCursor;
            acknowledged = nextCursor - unacknowledged.size();
        }
        return new Progress(
                sent,
                acknowledged,
                command.window(),
                current == null ? List.of() : current.subscription().progress().positions());
    }

    // ---- Calls of the group

    @Override
    public String name() {
        return clientName;
    }

    @Override
    public Filter filter() {
        return filter;
    }

    @Override
    public void assign(SortedMap<Integer, Long> assigned, long newGeneration) {
        synchronized (pushes) {
            synchronized (this) {
                if (isStarted && !hasEnded && take(assigned, newGeneration)) {
                    readAnew();
                }
            }
        }
    }

    /** Notes the partitions that it has; returns whether it has to read others than before. */
    private boolean take(SortedMap<Integer, Long> assigned, long newGeneration) {
        boolean hasChanged = newGeneration != generation;
        if (hasChanged) {
            unacknowledged.clear();
            partitions.clear();
            reading.clear();
            leaving.clear();
            generation = newGeneration;
        }
        leaving.keySet().removeIf(partition -> !assigned.containsKey(partition.id));
        hasChanged |= reading.keySet().removeIf(known -> !assigned.containsKey(known));
        for (Map.Entry<Integer, Long> entry : assigned.entrySet()) {
            int partitionId = entry.getKey();
            Partition partition = partitions.computeIfAbsent(partitionId, Partition::new);
            if (!reading.containsKey(partitionId) && !leaving.containsKey(partition)) {
                partition.next = entry.getValue();
                partition.acknowledged = entry.getValue();
                reading.put(partitionId, partition);
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    @Override
    public void giveUp(Set<Integer> partitionIds) {
        synchronized (pushes) {
            synchronized (this) {
                if (!hasEnded && leave(partitionIds)) {
                    readAnew();
                }
            }
        }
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

    @Override
    public synchronized @Nullable Wait currentWait() {
        if (unacknowledged.isEmpty()) {
            return null;
        }
        long commandNanos = subscriber.connection().session().activeAtNanos();
        long heardNanos = later(waitNanos, later(acknowledgedNanos, commandNanos));
        return new Wait(client, waitMillis, waitNanos, heardNanos);
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    @Override
    public Set<Integer> unreadable() {
        long now = System.nanoTime();
        if (unreadable.isDue(now)) {
            Set<Integer> own;
            Assignment current;
            synchronized (this) {
                own = Set.copyOf(reading.keySet());
                current = assignment;
            }
            unreadable.look(own, partitionId -> problemOf(partitionId, current), now);
        }
        return unreadable.ids();
    }

    private @Nullable String problemOf(int partitionId, @Nullable Assignment current) {
        Failure failure = subscriptions.problemOf(partitionId);
        if (failure != null) {
            return ErrorReplies.of(failure);
        }
        return current == null ? null : current.subscription().readProblemOf(partitionId);
    }

    @Override
    public void exclude() {
        endWith(
                ErrorReplies.of(
                        new Failure.InvalidArgument(
                                "the group '%s' was deleted, or has other NAMES or STREAMPREFIX"
                                                .formatted(groupName)
                                        + " since this node was cut off: subscribe again")));
    }

    @Override
    public void timeOut(Duration timeout) {
        endWith(ErrorReplies.ofMemberTimeout(groupName, timeout));
    }

    private void endWith(String error) {
        synchronized (pushes) {
            boolean isOpen;
            synchronized (this) {
                isOpen = !hasEnded;
                endAssignment();
            }
            if (isOpen) {
                subscriber.onError(error);
                subscriber.flush();
            }
        }
    }

    @Override
    public synchronized Map<Integer, Long> givenUp(long ofGeneration) {
        if (ofGeneration != generation) {
            return Map.of();
        }
        long now = System.nanoTime();
        List<Partition> done = new ArrayList<>();
        leaving.forEach((partition, deadline) -> {
            if (partition.open == 0 || now - deadline >= 0) {
                done.add(partition);
            }
        });
        return positionsOf(done);
    }

    @Override
    public synchronized Map<Integer, Long> positions(long ofGeneration) {
        if (ofGeneration != generation) {
            return Map.of();
        }
        List<Partition> all = new ArrayList<>(reading.values());
        all.addAll(leaving.keySet());
        return positionsOf(all);
    }

    private static Map<Integer, Long> positionsOf(Collection<Partition> partitions) {
        Map<Integer, Long> positions = new HashMap<>();
        partitions.forEach(partition -> positions.put(partition.id, partition.acknowledged));
        return positions;
    }

    @Override
    public synchronized boolean takeMoved() {
        boolean hasMoved = movedBy >= WORTH_STORING;
        movedBy = hasMoved ? 0 : movedBy;
        return hasMoved;
    }

    // ---- Reading

    /** Goes on with the partitions that it has now, and tells the client which they are. */
    private void readAnew() {
        assert Thread.holdsLock(pushes);
        endAssignment();
        subscriber.onAssigned(new Assigned(positionsToReadAt()));
        subscriber.flush();
        if (!reading.isEmpty()) {
            Assignment fresh = new Assignment();
            assignment = fresh;
            fresh.begin();
        }
    }

    private void endAssignment() {
        Assignment old = assignment;
        assignment = null;
        if (old != null) {
            old.subscription().end();
        }
    }

    private synchronized boolean isCurrent(Assignment one) {
        return assignment == one;
    }

    private Map<Integer, Long> positionsToReadAt() {
        Map<Integer, Long> positions = new TreeMap<>();
        reading.forEach((partitionId, partition) -> positions.put(partitionId, partition.next));
        return positions;
    }

    /** Notes how far the partitions have been read, events that were left out included. */
    private void note(Positions positions) {
        positions.forEachPartition((partitionId, next) -> {
            Partition partition = partitions.get(partitionId);
            if (partition != null && next > partition.next) {
                partition.next = next;
            }
            if (partition != null && partition.open == 0 && next > partition.acknowledged) {
                movedBy += next - partition.acknowledged;
                partition.acknowledged = next;
            }
        });
    }

    /**
     * Filter for the events of the group, for one thread at a time: those that were asked for,
     * without the states of groups and what members may not see.
     */
    private EventFilter newFilter() {
        EventFilter wanted = EventMatcher.of(command.options());
        EventFilter states = EventMatcher.of(Groups.STATE_NAMES, Groups.STREAM_PREFIX);
        EventFilter users = Access.eventsOfUsers();
        return event -> wanted.matches(event) && !states.matches(event) && !users.matches(event);
    }

    /** The time between two changes of the partitions. Once it is over it delivers nothing more. */
    private final class Assignment implements Subscriber {
        private @Nullable Subscription subscription;

        void begin() {
            List<PartitionSelector> selected = new ArrayList<>();
            Map<Integer, Start> starts = new HashMap<>();
            positionsToReadAt()
                    .forEach((partitionId, next) -> {
                        selected.add(new PartitionSelector.ById(partitionId));
                        starts.put(partitionId, new Start.At(next));
                    });
            SubscriptionOptions asked = command.options();
            long heartbeatMillis = asked.heartbeatMillis();
            Subscription opened =
                    subscriptions.open(
                            new SubscribePartitions(
                                    new PartitionSet.Some(selected),
                                    starts,
                                    new Start.At(0),
                                    command.window(),
                                    new SubscriptionOptions(
                                            /* caughtUp= */ true,
                                            heartbeatMillis == 0
                                                    ? POSITIONS_MILLIS
                                                    : heartbeatMillis,
                                            asked.names(),
                                            asked.streamPrefix(),
                                            asked.json(),
                                            asked.pushKind())),
                            newFilter(), // the last one may still be in use
                            this,
                            nextCursor - unacknowledged.size(),
                            nextCursor);
            subscription = opened;
            opened.start();
        }

        Subscription subscription() {
            return Objects.requireNonNull(subscription);
        }

        @Override
        public boolean isReady() {
            return subscriber.isReady();
        }

        /** Spares the group: the member that got the partition next would end, too. */
        @Override
        public boolean outlivesFailedPartitions() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            synchronized (pushes) {
                return noted(cursor, event) && subscriber.onEvent(cursor, event);
            }
        }

        /** Notes an event that is being sent; returns false if it must not be sent any more. */
        private boolean noted(long cursor, EventView event) {
            synchronized (GroupFeed.this) {
                Partition partition = partitions.get(event.partitionId());
                if (assignment != this || partition == null) {
                    return false;
                }
                long sequence = event.partitionSequence();
                if (unacknowledged.isEmpty()) {
                    beginWait();
                }
                unacknowledged.addLong(((long) partition.id << SEQUENCE_BITS) | sequence);
                partition.open++;
                partition.next = sequence + 1;
                nextCursor = cursor + 1;
                return true;
            }
        }

        /** Notes positions; returns false if the client must not be told them any more. */
        private boolean noted(Positions positions) {
            synchronized (GroupFeed.this) {
                if (assignment != this) {
                    return false;
                }
                note(positions);
                return true;
            }
        }

        @Override
        public void onCaughtUp(Positions positions) {
            synchronized (pushes) {
                if (noted(positions) && command.options().caughtUp()) {
                    subscriber.onCaughtUp(positions);
                }
            }
        }

        @Override
        public void onHeartbeat(Positions positions) {
            synchronized (pushes) {
                if (noted(positions) && command.options().heartbeatMillis() > 0) {
                    subscriber.onHeartbeat(positions);
                }
            }
        }

        @Override
        public void onFailure(Failure failure) {
            synchronized (pushes) {
                if (isCurrent(this)) {
                    subscriber.onFailure(failure);
                }
            }
        }

        @Override
        public void flush() {
            synchronized (pushes) {
                subscriber.flush();
            }
        }
    }

    /** The partitions of a member, as the client hears of them. */
    private record Assigned(Map<Integer, Long> partitions) implements Positions {
        @Override
        public int size() {
            return partitions.size();
        }

        @Override
        public void forEachPartition(PartitionVisitor visitor) {
            partitions.forEach(visitor::onPartition);
        }

        @Override
        public void forEachStream(StreamVisitor visitor) {}
    }
}
