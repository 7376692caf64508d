package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.cluster.subscription.Feed;
import io.sierra.cluster.subscription.Positions;
import io.sierra.cluster.subscription.Progress;
import io.sierra.cluster.subscription.Subscriber;
import io.sierra.cluster.subscription.Subscription;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.Access;
import io.sierra.server.commands.follow.InFlightTracker.AssignmentChange;
import io.sierra.server.commands.follow.InFlightTracker.GroupInstruction;
import io.sierra.server.commands.follow.InFlightTracker.Snapshot;
import io.sierra.server.commands.push.EventMatcher;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.groups.Group.Filter;
import io.sierra.server.groups.Group.Share;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.GroupMember;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.Unacknowledged;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Feeds a consumer group member with the events of its assigned partitions. Only the thread of the
 * {@link Subscription} writes to the client, so assignment changes are applied there, between
 * events.
 */
final class ConsumerGroupMemberFeed implements Feed, GroupMember {
    /** The maximum window, limited because the position of each unacknowledged event is stored. */
    static final long MAX_WINDOW = 100_000;

    /** The interval at which read positions are recorded if the client requested no heartbeats. */
    private static final long POSITION_INTERVAL_MILLIS = 2000;

    private final String groupName;
    private final String clientName;

    /** The client's name, or else its address, for display to operators. */
    private final String client;

    private final Groups groups;
    private final Subscriptions subscriptions;
    private final SubscribePartitions command;

    private final Filter filter;
    private final ClientSubscription subscriber;

    private final InFlightTracker tracker = new InFlightTracker();
    private final Subscription subscription;

    /** True if any partition has a redelivery filter. Confined to the subscription thread. */
    private boolean hasRedeliveryFilters;

    // ---- State of the group thread

    private final UnreadablePartitionTracker unreadable;

    /** The last assignment sent, kept to suppress identical ones. Null forces a resend. */
    private GroupInstruction.@Nullable Assign lastAssign;

    private GroupInstruction.@Nullable Revoke lastRevoke;
    private long sentInstructions;

    /** The value of {@link Snapshot#moved} when checkpoints were last stored. */
    private long storedProgress;

    ConsumerGroupMemberFeed(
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
        this.unreadable = new UnreadablePartitionTracker(groupName, System.nanoTime());
        this.client =
                clientName.isEmpty()
                        ? ClientConnection.textOf(subscriber.connection().remoteAddress())
                        : clientName;
        long heartbeatMillis = command.options().heartbeatMillis();
        EventFilter wanted = EventMatcher.withoutPending(command, eventsOf(command.options()));
        this.subscription =
                subscriptions.openWithoutPartitions(
                        command.window(),
                        heartbeatMillis == 0 ? POSITION_INTERVAL_MILLIS : heartbeatMillis,
                        event ->
                                hasRedeliveryFilters
                                        ? tracker.shouldDeliver(event, wanted.matches(event))
                                        : wanted.matches(event),
                        new TrackingSubscriber());
    }

    private static Filter filterOf(SubscriptionOptions options) {
        return new Filter(
                options.names().stream()
                        .map(name -> new String(name, StandardCharsets.UTF_8))
                        .sorted()
                        .toList(),
                new String(options.streamPrefix(), StandardCharsets.UTF_8));
    }

    /** Returns the requested filter, minus the events of group states and of {@code $users}. */
    private static EventFilter eventsOf(SubscriptionOptions options) {
        EventFilter wanted = EventMatcher.of(options);
        EventFilter states = EventMatcher.of(Groups.STATE_NAMES, Groups.STREAM_PREFIX);
        EventFilter users = Access.eventsOfUsers();
        return event -> wanted.matches(event) && !states.matches(event) && !users.matches(event);
    }

    String groupName() {
        return groupName;
    }

    /** Joins the group, which assigns partitions after {@link #start}. May block. */
    void join() throws GroupException, IOException {
        groups.join(groupName, this, this::firstPositions);
        if (subscription.hasEnded()) { // the client disconnected during the join
            groups.leave(groupName, this);
        }
    }

    /** Returns a new group's start positions. Fails if LATEST needs an unreadable partition. */
    private long[] firstPositions() throws GroupException, IOException {
        for (int partitionId : subscriptions.latestOf(command).toArray()) {
            Failure problem = subscriptions.problemOf(partitionId);
            if (problem != null && !(problem instanceof Failure.NoLeader)) {
                throw new GroupException(problem);
            }
        }
        return subscriptions.startsOf(command);
    }

    // ---- Called by the client's connection

    @Override
    public UUID id() {
        return subscription.id();
    }

    @Override
    public void start() {
        subscription.start();
        groups.lookSoon(groupName);
    }

    @Override
    public void resume() {
        subscription.resume();
    }

    @Override
    public void acknowledge(long cursor) {
        tracker.acknowledge(cursor);
        subscription.acknowledge(cursor);
    }

    @Override
    public void end() {
        subscription.end();
        groups.leave(groupName, this);
    }

    @Override
    public long heldBytes() {
        return command.window() * Long.BYTES;
    }

    @Override
    public Progress progress() throws IOException {
        return subscription.progress();
    }

    // ---- Called by the group

    @Override
    public String name() {
        return clientName;
    }

    @Override
    public Filter filter() {
        return filter;
    }

    @Override
    public void assign(SortedMap<Integer, Long> partitions, long generation) {
        assign(new GroupInstruction.Assign(partitions, generation));
    }

    @Override
    public void assign(SortedMap<Integer, Long> partitions, long generation, List<Share> shares) {
        Map<Integer, RedeliveryFilter> filters = new HashMap<>();
        for (int partitionId : partitions.keySet()) {
            Share share = shares.get(partitionId);
            if (share.aside().round() != 0) {
                filters.put(partitionId, RedeliveryFilter.of(share));
            }
        }
        assign(new GroupInstruction.Assign(partitions, generation, filters));
    }

    private void assign(GroupInstruction.Assign instruction) {
        if (lastAssign == null || !instruction.repeats(lastAssign)) {
            lastAssign = instruction;
            lastRevoke = null;
            send(instruction);
        }
    }

    @Override
    public void giveUp(Set<Integer> partitionIds) {
        GroupInstruction.Revoke instruction = new GroupInstruction.Revoke(partitionIds);
        if (!instruction.equals(lastRevoke)) {
            lastRevoke = instruction;
            send(instruction);
        }
    }

    private void send(GroupInstruction instruction) {
        sentInstructions++;
        subscription.execute(() -> applyInstruction(instruction));
    }

    @Override
    public Map<Integer, Long> givenUp(long generation) {
        Snapshot now = tracker.snapshot();
        // An instruction that is still queued may reclaim a partition, which two members would then
        // read.
        return now.generation() == generation && now.instructions() == sentInstructions
                ? now.givenUp()
                : Map.of();
    }

    @Override
    public Map<Integer, Long> positions(long generation) {
        Snapshot now = tracker.snapshot();
        return now.generation() == generation ? now.positions() : Map.of();
    }

    @Override
    public Map<Integer, Long> rounds() {
        return tracker.rounds();
    }

    @Override
    public Unacknowledged unacknowledged(long generation) {
        return tracker.unacknowledged(generation);
    }

    @Override
    public boolean takeMoved() {
        long moved = tracker.snapshot().moved();
        boolean hasMoved = moved - storedProgress >= InFlightTracker.CHECKPOINT_THRESHOLD;
        storedProgress = hasMoved ? moved : storedProgress;
        return hasMoved;
    }

    @Override
    public @Nullable Wait currentWait() {
        InFlightTracker.AcknowledgementWait waiting = tracker.snapshot().waiting();
        if (waiting == null) {
            return null;
        }
        long commandNanos = subscriber.connection().session().activeAtNanos();
        long lastActivityNanos =
                later(waiting.sinceNanos(), later(waiting.acknowledgedNanos(), commandNanos));
        return new Wait(client, waiting.sinceMillis(), waiting.sinceNanos(), lastActivityNanos);
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    @Override
    public Set<Integer> unreadable() {
        long now = System.nanoTime();
        if (unreadable.isDue(now)) {
            unreadable.check(tracker.snapshot().reading(), this::problemOf, now);
        }
        return unreadable.ids();
    }

    private @Nullable String problemOf(int partitionId) {
        Failure failure = subscriptions.problemOf(partitionId);
        return failure == null ? subscription.readProblemOf(partitionId) : ErrorReplies.of(failure);
    }

    @Override
    public void exclude() {
        endWith(
                ErrorReplies.of(
                        new Failure.InvalidArgument(
                                "consumer group '%s' was deleted, or its NAMES or STREAMPREFIX changed,"
                                                .formatted(groupName)
                                        + " while this node was disconnected from the cluster:"
                                        + " subscribe again")));
    }

    @Override
    public void timeOut(Duration timeout) {
        endWith(ErrorReplies.ofMemberTimeout(groupName, timeout));
    }

    private void endWith(String error) {
        subscription.execute(() -> {
            subscription.end();
            subscriber.onError(error);
        });
    }

    // ---- Subscription thread

    /** Applies an instruction from the group, and notifies the client if its partitions changed. */
    private void applyInstruction(GroupInstruction instruction) {
        if (instruction instanceof GroupInstruction.Assign assign) {
            hasRedeliveryFilters = !assign.redelivery().isEmpty();
        }
        AssignmentChange change = tracker.apply(instruction);
        if (change != null) {
            subscriber.onAssigned(new AssignedPositions(change.starts()));
            subscription.acknowledge(change.acknowledgedEnd() - 1);
            subscription.changePartitions(change.starts());
        }
    }

    /** Records progress in the tracker, and forwards the callbacks that the client requested. */
    private final class TrackingSubscriber implements Subscriber {
        @Override
        public boolean isReady() {
            return subscriber.isReady();
        }

        @Override
        public boolean hasRoomInWindow() {
            return !hasRedeliveryFilters || tracker.hasRoom();
        }

        /** Survives a failed partition, which would otherwise end every member in turn. */
        @Override
        public boolean outlivesFailedPartitions() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            tracker.onSent(cursor, event);
            return subscriber.onEvent(cursor, event);
        }

        @Override
        public void onCaughtUp(Positions positions) {
            tracker.onRead(positions);
            if (command.options().caughtUp()) {
                subscriber.onCaughtUp(positions);
            }
        }

        @Override
        public void onHeartbeat(Positions positions) {
            tracker.onRead(positions);
            if (command.options().heartbeatMillis() > 0) {
                subscriber.onHeartbeat(positions);
            }
        }

        @Override
        public void onFailure(Failure failure) {
            subscriber.onFailure(failure);
        }

        @Override
        public void flush() {
            subscriber.flush();
        }
    }

    /** A member's partitions and their start sequences, for the {@code assigned} push. */
    private record AssignedPositions(Map<Integer, Long> partitions) implements Positions {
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
