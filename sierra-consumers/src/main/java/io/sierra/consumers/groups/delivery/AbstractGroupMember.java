package io.sierra.consumers.groups.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.delivery.InFlightTracker.GroupInstruction;
import io.sierra.consumers.groups.delivery.InFlightTracker.Snapshot;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventNameFilter;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The base class of consumer group members, whether they subscribe or poll. It turns the group
 * coordinator's calls, such as partition assignments, into instructions for an {@link
 * InFlightTracker}, and reports the member's progress back.
 */
public abstract class AbstractGroupMember implements GroupMember {
    protected final InFlightTracker tracker;
    protected final ConsumerClock clock;

    private final String groupName;
    private final GroupManager groups;
    private final SubscriptionManager subscriptions;
    private final SubscribePartitions command;
    private final GroupFilter filter;

    @Published private volatile Predicate<EventView> isHandled = _ -> false;

    @Published private volatile long startMillis;
    private final Map<RetryReader.Source, Long> unreadableRetries = new ConcurrentHashMap<>();

    // ---- State of the group thread

    private final UnreadablePartitionTracker unreadable;

    /** The last assignment sent, kept to suppress identical ones. Null forces a resend. */
    private GroupInstruction.@Nullable Assign lastAssign;

    private GroupInstruction.@Nullable Revoke lastRevoke;
    private long sentInstructions;
    private boolean isPaused;
    private boolean isFull;

    /** The value of {@link Snapshot#checkpointProgress} when checkpoints were last stored. */
    private long storedProgress;

    /** Creates a member. {@code command} has its filter, and the start of a new group. */
    protected AbstractGroupMember(
            String groupName,
            GroupManager groups,
            SubscriptionManager subscriptions,
            SubscribePartitions command) {
        this(groupName, groups, subscriptions, command, filterOf(command.options()));
    }

    /** Creates a member with a filter that {@code command} cannot express. */
    protected AbstractGroupMember(
            String groupName,
            GroupManager groups,
            SubscriptionManager subscriptions,
            SubscribePartitions command,
            GroupFilter filter) {
        this.groupName = groupName;
        this.groups = groups;
        this.clock = groups.clock();
        this.tracker = new InFlightTracker(clock);
        this.subscriptions = subscriptions;
        this.command = command;
        this.filter = filter;
        this.unreadable = new UnreadablePartitionTracker(groupName, clock.nanoTime());
    }

    /** Applies an instruction to the tracker, now or later, in the order of the calls. */
    protected abstract void deliver(GroupInstruction instruction);

    /** Returns why this member's last read of a partition failed, or null. */
    protected abstract @Nullable String readProblemOf(int partitionId);

    public static GroupFilter filterOf(SubscriptionOptions options) {
        return filterOf(options.names(), StreamPrefixes.ofUtf8(options.streamPrefixes()));
    }

    public static GroupFilter filterOf(List<byte[]> names, StreamPrefixes prefixes) {
        return new GroupFilter(
                names.stream().map(name -> new String(name, UTF_8)).sorted().toList(),
                prefixes.joined());
    }

    /**
     * Narrows a filter so that it excludes the server's records that a subscription may receive but
     * a group may not. These records are excluded even if the group's prefix selects them.
     */
    public static EventFilter excludeInternalStreams(EventFilter wanted) {
        EventNameFilter states = new EventNameFilter(GroupManager.STATE_NAMES);
        byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];
        return wanted.and(event -> {
            event.copyStreamId(streamId, 0);
            SystemStreamKind kind = SystemStreamKind.of(streamId, event.streamIdLengthBytes());
            boolean isOmitted =
                    Reader.GROUP.omits(kind)
                            && !Reader.SUBSCRIPTION.omits(kind)
                            && (kind != SystemStreamKind.GROUP || states.matches(event));
            // Retries add records to a group's stream, which the server trims. The tombstones of
            // those trims are omitted, or retries would create further events for the members.
            Tombstone tombstone =
                    kind == SystemStreamKind.ERASED ? EventFieldCopier.tombstoneOf(event) : null;
            return !isOmitted
                    && !(tombstone != null
                            && tombstone.expiry() instanceof Expiry.Trim
                            && SystemStreams.isOfGroup(tombstone.streamId()));
        });
    }

    /** Returns true for an event that the group has already handled under another filter. */
    public final boolean isAlreadyHandled(EventView event) {
        return isHandled.test(event);
    }

    /**
     * Returns the group's start: trims before it hide their events from the group. It is set before
     * the first assignment, and changes only before the assignment of a new generation.
     */
    public final long startMillis() {
        return startMillis;
    }

    /** Returns a reader for one batch of retries. */
    public final RetryReader retryReader(
            RetryQuota offer, EventFilter wanted, RetryReader.Sink sink) {
        return new RetryReader(
                groups.node(), startMillis, wanted, offer, sink, unreadableRetries, clock);
    }

    /** Acknowledges events, and has the group store a finished batch of retries. Never blocks. */
    protected final void acknowledgeThrough(long cursor) {
        if (tracker.acknowledge(cursor)) {
            groups.requestRebalance(groupName);
        }
    }

    /** See {@link GroupManager#storeRejections}. Blocks. */
    public final boolean storeRejections(RejectedPage page) throws GroupException, IOException {
        return groups.storeRejections(groupName, this, startMillis, page);
    }

    public final String groupName() {
        return groupName;
    }

    /** Joins the group. May block. */
    public void join() throws GroupException, IOException {
        groups.join(groupName, this, this::firstPositions);
    }

    /** Leaves the group. Never blocks. */
    protected final void leave() {
        groups.leave(groupName, this);
    }

    /** Returns a new group's start positions. Blocks. */
    protected long[] firstPositions() throws GroupException, IOException {
        return groups.resolveStartSequences(command, subscriptions);
    }

    // ---- Called by the group

    @Override
    public GroupFilter filter() {
        return filter;
    }

    @Override
    public void assign(
            SortedMap<Integer, Long> partitions,
            long generation,
            List<GroupPartitionState> states) {
        Map<Integer, NormalDeliveryFilter> filters = new HashMap<>();
        for (int partitionId : partitions.keySet()) {
            GroupPartitionState partition = states.get(partitionId);
            if (partition.failures().epoch() != 0 || !partition.failures().failed().isEmpty()) {
                filters.put(partitionId, NormalDeliveryFilter.of(partition));
            }
        }
        var instruction = new GroupInstruction.Assign(partitions, generation, filters);
        if (lastAssign == null || !instruction.repeats(lastAssign)) {
            lastAssign = instruction;
            lastRevoke = null;
            send(instruction);
        }
    }

    @Override
    public void setStartMillis(long millis) {
        startMillis = millis;
    }

    @Override
    public void setAlreadyHandledFilter(Predicate<EventView> isNowHandled) {
        isHandled = isNowHandled;
    }

    @Override
    public void setPaused(boolean isNowPaused) {
        if (isPaused != isNowPaused) {
            isPaused = isNowPaused;
            send(new GroupInstruction.Pause(isPaused));
        }
    }

    @Override
    public void revokePartitions(Set<Integer> partitionIds) {
        GroupInstruction.Revoke instruction = new GroupInstruction.Revoke(partitionIds);
        if (!instruction.equals(lastRevoke)) {
            lastRevoke = instruction;
            send(instruction);
        }
    }

    protected final void send(GroupInstruction instruction) {
        sentInstructions++;
        deliver(instruction);
    }

    @Override
    public Map<Integer, Long> revokedCheckpoints(long generation) {
        Snapshot now = tracker.currentState();
        // A queued instruction may return a revoked partition to this member. No partition is given
        // up until all instructions are applied, or two members could read it.
        return now.generation() == generation && now.instructions() == sentInstructions
                ? now.revokedCheckpoints()
                : Map.of();
    }

    @Override
    public Map<Integer, Long> checkpoints(long generation) {
        Snapshot now = tracker.currentState();
        return now.generation() == generation ? now.positions() : Map.of();
    }

    @Override
    public Map<Integer, Long> parkingEpochs() {
        return tracker.currentState().epochs();
    }

    @Override
    public void deliverDueRetries(boolean isNowFull) {
        if (isFull != isNowFull || !tracker.retryQuota().partitions().isEmpty()) {
            isFull = isNowFull;
            send(new GroupInstruction.OfferRetries(isFull));
        }
    }

    @Override
    public List<StreamRetryProgress> retryProgress(long generation) {
        Snapshot now = tracker.currentState();
        return now.generation() == generation ? now.unstored() : List.of();
    }

    @Override
    public List<RetriedEvent> unacknowledgedRetries(long generation) {
        Snapshot now = tracker.currentState();
        return now.generation() == generation ? now.retries() : List.of();
    }

    @Override
    public UnacknowledgedEvents unacknowledgedEvents(long generation) {
        return tracker.unacknowledgedEvents(generation);
    }

    @Override
    public long firstUnacknowledgedEnd(int partitionId) {
        return tracker.firstUnacknowledgedEnd(partitionId);
    }

    @Override
    public boolean hasAcknowledged(long generation) {
        Snapshot now = tracker.currentState();
        return now.generation() == generation && now.hasAcknowledged();
    }

    @Override
    public boolean getAndClearCheckpointsAdvanced() {
        long moved = tracker.checkpointProgress();
        boolean hasMoved = moved - storedProgress >= InFlightTracker.CHECKPOINT_THRESHOLD;
        storedProgress = hasMoved ? moved : storedProgress;
        return hasMoved;
    }

    @Override
    public Set<Integer> unreadablePartitions() {
        long now = clock.nanoTime();
        if (unreadable.isDue(now)) {
            unreadable.check(tracker.currentState().reading().keySet(), this::problemOf, now);
        }
        return unreadable.ids();
    }

    private @Nullable String problemOf(int partitionId) {
        Failure failure = subscriptions.partitionFailure(partitionId);
        return failure == null ? readProblemOf(partitionId) : ErrorReplies.of(failure);
    }
}
