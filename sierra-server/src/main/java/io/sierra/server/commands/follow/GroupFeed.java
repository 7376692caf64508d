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
import io.sierra.server.commands.follow.MemberLedger.Change;
import io.sierra.server.commands.follow.MemberLedger.Order;
import io.sierra.server.commands.follow.MemberLedger.Snapshot;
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
 * Events of the partitions that a group gives to one of its members. Only the thread of its {@link
 * Subscription} writes to the client, so the group's orders are carried out there, between two
 * events.
 */
final class GroupFeed implements Feed, GroupMember {
    /** Largest window: the place of each event in it is kept. */
    static final long MAX_WINDOW = 100_000;

    /** Interval at which positions are told, if the client wants no heartbeats. */
    private static final long POSITIONS_MILLIS = 2000;

    private final String groupName;
    private final String clientName;

    /** Name by which an operator finds the client: its own, or else its address. */
    private final String client;

    private final Groups groups;
    private final Subscriptions subscriptions;
    private final SubscribePartitions command;

    private final Filter filter;
    private final ClientSubscription subscriber;

    private final MemberLedger ledger = new MemberLedger();
    private final Subscription subscription;

    /** Whether any partition has terms that are not plain. Thread of the subscription. */
    private boolean hasTerms;

    // ---- State of the group's thread

    private final UnreadablePartitions unreadable;

    /** Last orders, which the group repeats at each look; null if one is due in any case. */
    private Order.@Nullable Assign lastAssign;

    private Order.@Nullable GiveUp lastGiveUp;
    private long sentOrders;

    /** {@link Snapshot#moved} when positions were last stored. */
    private long storedMoved;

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
        long heartbeatMillis = command.options().heartbeatMillis();
        EventFilter wanted = EventMatcher.withoutPending(command, eventsOf(command.options()));
        this.subscription =
                subscriptions.openWithoutPartitions(
                        command.window(),
                        heartbeatMillis == 0 ? POSITIONS_MILLIS : heartbeatMillis,
                        event ->
                                hasTerms
                                        ? ledger.givesOut(event, wanted.matches(event))
                                        : wanted.matches(event),
                        new Delivery());
    }

    private static Filter filterOf(SubscriptionOptions options) {
        return new Filter(
                options.names().stream()
                        .map(name -> new String(name, StandardCharsets.UTF_8))
                        .sorted()
                        .toList(),
                new String(options.streamPrefix(), StandardCharsets.UTF_8));
    }

    /** Events that were asked for, without the states of groups and what members may not see. */
    private static EventFilter eventsOf(SubscriptionOptions options) {
        EventFilter wanted = EventMatcher.of(options);
        EventFilter states = EventMatcher.of(Groups.STATE_NAMES, Groups.STREAM_PREFIX);
        EventFilter users = Access.eventsOfUsers();
        return event -> wanted.matches(event) && !states.matches(event) && !users.matches(event);
    }

    String groupName() {
        return groupName;
    }

    /** Joins the group, which tells it its partitions after {@link #start}. May block. */
    void join() throws GroupException, IOException {
        groups.join(groupName, this, this::firstPositions);
        if (subscription.hasEnded()) { // the client has gone meanwhile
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
        ledger.acknowledge(cursor);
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
    public void assign(SortedMap<Integer, Long> partitions, long generation) {
        assign(new Order.Assign(partitions, generation));
    }

    @Override
    public void assign(SortedMap<Integer, Long> partitions, long generation, List<Share> shares) {
        Map<Integer, PartitionTerms> terms = new HashMap<>();
        for (int partitionId : partitions.keySet()) {
            Share share = shares.get(partitionId);
            if (share.aside().round() != 0) {
                terms.put(partitionId, PartitionTerms.of(share));
            }
        }
        assign(new Order.Assign(partitions, generation, terms));
    }

    private void assign(Order.Assign order) {
        if (lastAssign == null || !order.repeats(lastAssign)) {
            lastAssign = order;
            lastGiveUp = null;
            send(order);
        }
    }

    @Override
    public void giveUp(Set<Integer> partitionIds) {
        Order.GiveUp order = new Order.GiveUp(partitionIds);
        if (!order.equals(lastGiveUp)) {
            lastGiveUp = order;
            send(order);
        }
    }

    private void send(Order order) {
        sentOrders++;
        subscription.execute(() -> carryOut(order));
    }

    @Override
    public Map<Integer, Long> givenUp(long generation) {
        Snapshot now = ledger.snapshot();
        // An order that is under way may take a partition back, and two members would read it.
        return now.generation() == generation && now.orders() == sentOrders
                ? now.givenUp()
                : Map.of();
    }

    @Override
    public Map<Integer, Long> positions(long generation) {
        Snapshot now = ledger.snapshot();
        return now.generation() == generation ? now.positions() : Map.of();
    }

    @Override
    public Map<Integer, Long> rounds() {
        return ledger.rounds();
    }

    @Override
    public Unacknowledged unacknowledged(long generation) {
        return ledger.unacknowledged(generation);
    }

    @Override
    public boolean takeMoved() {
        long moved = ledger.snapshot().moved();
        boolean hasMoved = moved - storedMoved >= MemberLedger.WORTH_STORING;
        storedMoved = hasMoved ? moved : storedMoved;
        return hasMoved;
    }

    @Override
    public @Nullable Wait currentWait() {
        MemberLedger.Waiting waiting = ledger.snapshot().waiting();
        if (waiting == null) {
            return null;
        }
        long commandNanos = subscriber.connection().session().activeAtNanos();
        long heardNanos =
                later(waiting.sinceNanos(), later(waiting.acknowledgedNanos(), commandNanos));
        return new Wait(client, waiting.sinceMillis(), waiting.sinceNanos(), heardNanos);
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    @Override
    public Set<Integer> unreadable() {
        long now = System.nanoTime();
        if (unreadable.isDue(now)) {
            unreadable.look(ledger.snapshot().reading(), this::problemOf, now);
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

    // ---- Thread of the subscription

    /** Goes on with the partitions that it has after an order, and tells the client of a change. */
    private void carryOut(Order order) {
        if (order instanceof Order.Assign assign) {
            hasTerms = !assign.terms().isEmpty();
        }
        Change change = ledger.apply(order);
        if (change != null) {
            subscriber.onAssigned(new Assigned(change.starts()));
            subscription.acknowledge(change.acknowledgedEnd() - 1);
            subscription.changePartitions(change.starts());
        }
    }

    /** Notes what is read, and passes on what the client has asked for. */
    private final class Delivery implements Subscriber {
        @Override
        public boolean isReady() {
            return subscriber.isReady();
        }

        @Override
        public boolean hasRoomInWindow() {
            return !hasTerms || ledger.hasRoom();
        }

        /** Spares the group: the member that got the partition next would end, too. */
        @Override
        public boolean outlivesFailedPartitions() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            ledger.onSent(cursor, event);
            return subscriber.onEvent(cursor, event);
        }

        @Override
        public void onCaughtUp(Positions positions) {
            ledger.onRead(positions);
            if (command.options().caughtUp()) {
                subscriber.onCaughtUp(positions);
            }
        }

        @Override
        public void onHeartbeat(Positions positions) {
            ledger.onRead(positions);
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
