package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.delivery.AbstractGroupMember;
import io.sierra.consumers.groups.delivery.InFlightTracker;
import io.sierra.consumers.groups.delivery.InFlightTracker.AssignmentChange;
import io.sierra.consumers.groups.delivery.InFlightTracker.GroupInstruction;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.consumers.subscription.Positions;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.Subscriber;
import io.sierra.consumers.subscription.Subscription;
import io.sierra.consumers.subscription.SubscriptionController;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.consumers.subscription.SubscriptionSettings;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Feeds a consumer group member with the events of its assigned partitions. Only the thread of the
 * {@link Subscription} writes to the client, so assignment changes are applied there, between
 * events.
 */
final class ConsumerGroupMemberFeed extends AbstractGroupMember implements SubscriptionController {
    /** The maximum window, limited because the position of each unacknowledged event is stored. */
    static final long MAX_WINDOW = 100_000;

    /** How often a rejection checks whether the subscription has ended and dropped its task. */
    private static final long END_CHECK_MILLIS = 100;

    /** The interval at which read positions are recorded if the client requested no heartbeats. */
    private static final long POSITION_INTERVAL_MILLIS = 2000;

    /** At a gap, how long the error waits for the next acknowledgement of the earlier events. */
    private static final long GAP_ACK_WAIT_MILLIS = 2000;

    private final String clientName;

    /** The client's name, or else its address, for display to operators. */
    private final String client;

    private final GroupManager groups;
    private final SubscribePartitions command;

    private final ClientSubscription subscriber;

    private final Subscription subscription;
    private final FailedEventRedeliverer retries;
    private final LongFunction<GapSettings> gapSettingsByStart;

    /** The settings for the group's current start. Confined to the subscription thread. */
    private GapSettings gaps = GapSettings.NONE;

    /** Set once a gap has stopped the delivery. */
    @Published private volatile @Nullable String gapError;

    /** True if any partition has a redelivery filter. Confined to the subscription thread. */
    private boolean hasRedeliveryFilters;

    /** True if the group delivers only retries. Confined to the subscription thread. */
    private boolean isGroupFull;

    /** Set if a rejection was not stored. A pipelined EACK must not pass the rejected event. */
    @Published private volatile boolean ignoresAcknowledgements;

    /** Set before a release is handed to the group's thread, which reads the field. */
    private boolean hasReleased;

    ConsumerGroupMemberFeed(
            String groupName,
            String clientName,
            GroupManager groups,
            SubscriptionManager subscriptions,
            StalenessGuard guard,
            SubscribePartitions command,
            LongFunction<GapSettings> gapSettingsByStart,
            ClientSubscription subscriber) {
        super(groupName, groups, subscriptions, command);
        this.clientName = clientName;
        this.groups = groups;
        this.command = command;
        this.gapSettingsByStart = gapSettingsByStart;
        this.subscriber = subscriber;
        this.client =
                clientName.isEmpty()
                        ? ClientConnection.formatAddress(subscriber.connection().remoteAddress())
                        : clientName;
        long heartbeatMillis = command.options().heartbeatMillis();
        EventFilter selected =
                EventFilterFactory.excludeInternalStreams(
                        command, excludeInternalStreams(EventFilterFactory.of(command.options())));
        EventFilter wanted = selected.and(event -> !isAlreadyHandled(event));
        this.retries =
                new FailedEventRedeliverer(
                        this, tracker, groups.node().reader(), wanted, command.window());
        EventFilter delivered =
                event ->
                        hasRedeliveryFilters
                                ? tracker.shouldDeliver(event, wanted.matches(event))
                                : wanted.matches(event);
        SubscriptionSettings settings =
                new SubscriptionSettings(
                        delivered.withQuery(wanted.query()),
                        command.window(),
                        command.options().caughtUp(),
                        heartbeatMillis == 0 ? POSITION_INTERVAL_MILLIS : heartbeatMillis,
                        guard);
        this.subscription = subscriptions.openWithoutPartitions(settings, new TrackingSubscriber());
    }

    /** Joins the group, which assigns partitions after {@link #start}. May block. */
    @Override
    public void join() throws GroupException, IOException {
        super.join();
        if (subscription.hasEnded()) { // the client disconnected during the join
            leave();
        }
    }

    // ---- Called by the client's connection

    @Override
    public UUID id() {
        return subscription.id();
    }

    @Override
    public void start() {
        subscription.start();
        groups.requestRebalance(groupName());
    }

    @Override
    public void resume() {
        subscription.resume();
    }

    @Override
    public void acknowledge(long cursor) {
        if (!ignoresAcknowledgements) {
            acknowledgeThrough(cursor);
            subscription.acknowledge(cursor);
            endAtGapIfAcknowledged();
        }
    }

    /**
     * Rejects the event at a cursor, and acknowledges the earlier events. Returns the last cursor
     * at which the client must skip the events of that stream. Blocks.
     */
    long reject(long cursor, Rejection rejection) throws GroupException, IOException {
        RejectedPage page;
        try {
            page = tracker.reject(cursor, rejection);
        } catch (IllegalArgumentException e) {
            throw ArgumentCursor.invalidArgument(String.valueOf(e.getMessage()));
        }
        try {
            if (page != null) {
                hasReleased |= rejection.isRelease();
                var _ = storeRejections(page); // an outdated event is delivered again anyway
            }
        } catch (GroupException | IOException | RuntimeException e) {
            ignoresAcknowledgements = true;
            endWith("TRYAGAIN the server could not store a rejection: subscribe again");
            throw e;
        }
        CompletableFuture<Long> last = new CompletableFuture<>();
        subscription.execute(() -> { // after the new assignment, and between two events
            long skippable = tracker.lastSkippableCursor(cursor);
            acknowledge(cursor);
            last.complete(skippable);
        });
        while (!last.isDone() && !subscription.hasEnded()) {
            var _ =
                    last.copy()
                            .completeOnTimeout(cursor, END_CHECK_MILLIS, TimeUnit.MILLISECONDS)
                            .join();
        }
        if (!last.isDone()) {
            throw new CommandRejectedException(new Failure.NoSuchSubscription());
        }
        return last.join();
    }

    @Override
    public void end() {
        subscription.end();
        leave();
    }

    @Override
    public long heldBytes() {
        return command.window() * Long.BYTES;
    }

    @Override
    public SubscriptionProgress progress() throws IOException {
        return subscription.progress();
    }

    // ---- Called by the group

    @Override
    public String name() {
        return clientName;
    }

    @Override
    public UnacknowledgedEvents unacknowledgedEvents(long generation) {
        return hasStoppedWithoutFailure()
                ? UnacknowledgedEvents.NONE
                : super.unacknowledgedEvents(generation);
    }

    @Override
    public List<RetriedEvent> unacknowledgedRetries(long generation) {
        return hasStoppedWithoutFailure() ? List.of() : super.unacknowledgedRetries(generation);
    }

    /**
     * Released events are pushed again at once, so a subscriber cannot stop without holding some.
     * At a gap, the server stops the subscriber.
     */
    private boolean hasStoppedWithoutFailure() {
        return gapError != null || (hasReleased && subscription.hasEnded());
    }

    @Override
    protected void deliver(GroupInstruction instruction) {
        subscription.execute(() -> applyInstruction(instruction));
    }

    @Override
    public @Nullable Wait currentAckWait() {
        InFlightTracker.AcknowledgementWait waiting = tracker.currentState().waiting();
        if (waiting == null) {
            return null;
        }
        long commandNanos = subscriber.connection().session().lastActivityNanos();
        long lastActivityNanos =
                later(waiting.sinceNanos(), later(waiting.acknowledgedNanos(), commandNanos));
        return new Wait(client, waiting.sinceMillis(), waiting.sinceNanos(), lastActivityNanos);
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
    }

    @Override
    protected @Nullable String readProblemOf(int partitionId) {
        return subscription.lastReadError(partitionId);
    }

    @Override
    public void onEvicted() {
        endWith(
                ErrorReplies.of(
                        new Failure.InvalidArgument(
                                "consumer group '%s' was deleted, or its NAMES or STREAMPREFIX changed,"
                                                .formatted(groupName())
                                        + " while this node was disconnected from the cluster or"
                                        + " through FILTERVERSION: subscribe again")));
    }

    @Override
    public void onTimedOut(Duration timeout) {
        endWith(ErrorReplies.ofMemberTimeout(groupName(), timeout));
    }

    private void endWith(String error) {
        subscription.execute(() -> {
            subscription.end();
            subscriber.onError(error);
        });
    }

    private void endAtGapIfAcknowledged() {
        String error = gapError;
        if (error != null && !tracker.hasUnacknowledged()) {
            endWith(error);
        }
    }

    /** Waits while acknowledgements arrive, or else each new member would repeat those events. */
    private void endAtGapOnceIdle(String error) {
        long progress = tracker.checkpointProgress();
        CompletableFuture.delayedExecutor(GAP_ACK_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .execute(() -> {
                    if (tracker.checkpointProgress() == progress) {
                        endWith(error);
                    } else {
                        endAtGapOnceIdle(error);
                    }
                });
    }

    // ---- Subscription thread

    /** Applies an instruction from the group, and notifies the client if its partitions changed. */
    private void applyInstruction(GroupInstruction instruction) {
        if (instruction instanceof GroupInstruction.Assign assign) {
            hasRedeliveryFilters = !assign.redelivery().isEmpty();
        } else if (instruction instanceof GroupInstruction.OfferRetries(boolean isFull)) {
            isGroupFull = isFull;
        }
        AssignmentChange change = tracker.apply(instruction);
        if (change != null) {
            if (gaps.deliveryMillis() != startMillis()) {
                gaps = gapSettingsByStart.apply(startMillis());
            }
            retries.restart(gaps);
            subscriber.onAssigned(new AssignedPositions(change.starts()));
            subscription.acknowledge(change.acknowledgedEnd() - 1);
            subscription.changePartitions(change.starts(), gaps);
        }
    }

    /** Records progress in the tracker, and forwards the callbacks that the client requested. */
    private final class TrackingSubscriber implements Subscriber {
        @Override
        public boolean isReady() {
            return subscriber.isReady();
        }

        @Override
        public boolean hasWindowCapacity() {
            return !isGroupFull
                    && retries.isIdle()
                    && (!hasRedeliveryFilters || tracker.canSendMore());
        }

        @Override
        public boolean redeliver(boolean hasBacklog, EventVisitor delivery) throws IOException {
            return (hasRedeliveryFilters || !retries.isIdle())
                    && retries.sendNext(hasBacklog && !isGroupFull, delivery);
        }

        /** Survives a failed partition, which would otherwise end every member in turn. */
        @Override
        public boolean toleratesPartitionFailures() {
            return true;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            retries.onSent(cursor, event);
            return subscriber.onEvent(cursor, event);
        }

        @Override
        public void onReadToEnd(Positions positions) {
            tracker.onRead(positions);
        }

        @Override
        public void onCaughtUp(Positions positions) {
            subscriber.onCaughtUp(positions);
        }

        @Override
        public void onHeartbeat(Positions positions) {
            tracker.onRead(positions);
            if (command.options().heartbeatMillis() > 0) {
                subscriber.onHeartbeat(positions);
            }
        }

        @Override
        public void onGap(String error) {
            gapError = error;
            endAtGapIfAcknowledged();
            endAtGapOnceIdle(error);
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
