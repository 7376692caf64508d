package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.StreamGroup.Consumer;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.ConsumerClock;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The in-memory state of one stream's {@code XREADGROUP} consumer groups, loaded from the stored
 * log of their requests ({@link GroupRequestLog}). Not thread-safe.
 */
public final class LoadedConsumerGroups {
    private static final Logger LOG = LoggerFactory.getLogger(LoadedConsumerGroups.class);

    /** Minimum bytes of requests between two snapshots: about a thousand small events. */
    private static final long SNAPSHOT_BYTES = 256 << 10;

    private static final int MAX_DROPPED = 10_000;
    private static final long WARNING_INTERVAL_MILLIS = 10_000;

    /** Delay before trimming the log up to a snapshot; other nodes may still be reading it. */
    private static final long TRIM_DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final GroupStreamView stream;
    private final StoredGroupRequestLog log;
    private final GroupMemoryReservation memory;
    private final long maxDeliveries;
    private final long maxPending;
    private final ConsumerClock clock;

    private GroupRequestLogReplayer reader;
    private boolean isLoaded;

    /** The memory that the last failed load needed, and the end of the log at that time. */
    private long neededBytes;

    private long neededAtLogEnd;
    private long warnedMillis;

    /** This node's snapshots up to which the log has yet to be trimmed, oldest first. */
    private final Deque<StoredSnapshot> untrimmed = new ArrayDeque<>();

    /** A stored snapshot that covers the log up to version {@code end}, exclusive. */
    private record StoredSnapshot(long end, long atNanos) {}

    /** Locates the stream. The groups are empty until {@link #catchUp} has loaded them. */
    LoadedConsumerGroups(
            Node node,
            StreamId id,
            long maxDeliveries,
            long maxPending,
            GroupMemoryReservation memory,
            ConsumerClock clock)
            throws IOException {
        this.clock = clock;
        this.stream = GroupStreamView.find(node, id);
        this.log = new StoredGroupRequestLog(node, stream, memory);
        this.memory = memory;
        this.reader = new GroupRequestLogReplayer(stream.logId().toString(), log, memory);
        this.maxDeliveries = maxDeliveries;
        this.maxPending = maxPending;
    }

    public ConsumerClock clock() {
        return clock;
    }

    public GroupStreamView stream() {
        return stream;
    }

    /** Returns all groups by name. Callers must not modify the map. */
    public NavigableMap<String, StreamGroup> all() {
        return reader.lists().groups();
    }

    public @Nullable StreamGroup group(String name) {
        return all().get(name);
    }

    /** Returns true if parking is enabled, so that claims skip parked entries. */
    public boolean parks() {
        return maxDeliveries > 0;
    }

    /** Returns the pending count at which this node stops delivering a group's new entries. */
    public long maxPending() {
        return maxPending;
    }

    GroupMemoryReservation memory() {
        return memory;
    }

    GroupStateMachine state() {
        return reader.lists();
    }

    long sizeBytes() {
        return reader.sizeBytes();
    }

    boolean isLoaded() {
        return isLoaded;
    }

    /** Limits the rate of a warning that clients can cause. Returns true if one may be logged. */
    boolean mayWarn(long nowMillis) {
        boolean isDue = Math.abs(nowMillis - warnedMillis) >= WARNING_INTERVAL_MILLIS;
        warnedMillis = isDue ? nowMillis : warnedMillis;
        return isDue;
    }

    /** Frees the state. The next {@link #catchUp} loads it again. */
    void unload() {
        reader = new GroupRequestLogReplayer(stream.logId().toString(), log, memory);
        isLoaded = false;
        memory.settle(0);
    }

    /**
     * Applies the log events that are visible on this node.
     *
     * @param mayEvict false if the groups are to be loaded only into unused memory
     * @throws StateMemoryExceededException if the groups do not fit, in which case they are
     *     unloaded
     */
    void catchUp(boolean mayEvict) throws IOException {
        stream.refresh();
        if (isLoaded) {
            try {
                memory.setMode(GroupMemoryReservation.Mode.LOAD);
                reader.catchUp();
                return;
            } catch (StateMemoryExceededException _) {
                unload(); // a later snapshot may be smaller
            }
        }
        memory.setMode(
                mayEvict ? GroupMemoryReservation.Mode.LOAD : GroupMemoryReservation.Mode.OBSERVE);
        try {
            memory.require(neededAtLogEnd == stream.logEnd() ? neededBytes : 0); // fail early
            reader.catchUp();
            isLoaded = true;
        } catch (StateMemoryExceededException e) {
            if (memory.isTooLarge(e.neededBytes()) && !memory.isTooLarge(neededBytes)) {
                LOG.warn(
                        "the consumer groups of stream {} are unavailable: {}",
                        stream.id(),
                        e.text());
            }
            neededBytes = e.neededBytes();
            neededAtLogEnd = stream.logEnd();
            throw e;
        } finally {
            if (!isLoaded) {
                unload();
            }
        }
    }

    /** Advances the view of the stream; returns true if the log has no events to apply. */
    boolean isCurrent() throws IOException {
        stream.refresh();
        return isLoaded && reader.position() == stream.logEnd();
    }

    /** Stores requests as one event; returns the outcome of each. */
    List<GroupRequestResult> store(long nowMillis, List<GroupRequest> requests) throws IOException {
        GroupRequestBatch event = new GroupRequestBatch(nowMillis, maxDeliveries, requests);
        byte[] payload = event.encode();
        long version = log.append(StoredGroupRequestLog.REQUESTS, payload);
        List<GroupRequestResult> outcomes =
                UnknownOutcomeErrorMapper.afterAppend(
                        () -> applyOwn(version, event, payload.length));
        for (int i = 0; i < outcomes.size(); i++) {
            for (TrackedEntry entry : outcomes.get(i).setAside()) {
                logSetAside(entry, requests.get(i).group());
            }
        }
        return outcomes;
    }

    private void logSetAside(TrackedEntry entry, String group) {
        if (parks()) {
            LOG.warn(
                    "entry {} of stream {} is parked in consumer group {}: use XCLAIM to deliver it"
                            + " again",
                    entry.id(),
                    stream.id(),
                    group);
        } else {
            LOG.warn(
                    "entry {} of stream {} is marked as a poison message in consumer group {}: Java"
                            + " workers skip it, but other consumers can claim it, because"
                            + " streams.max_deliveries is 0",
                    entry.id(),
                    stream.id(),
                    group);
        }
    }

    private List<GroupRequestResult> applyOwn(
            long version, GroupRequestBatch event, int payloadBytes) throws IOException {
        stream.refresh();
        memory.setMode(GroupMemoryReservation.Mode.COMMITTED);
        List<GroupRequestResult> outcomes = reader.applyOwn(version, event, payloadBytes);
        memory.settle(sizeBytes()); // before any client learns that it has freed memory
        if (outcomes == null) {
            throw UnknownOutcomeErrorMapper.outcomeUnknown(
                    "this node lagged too far to know its outcome");
        }
        return outcomes;
    }

    /** Removes erased or trimmed entries from a pending list. A rejection is only logged. */
    public void dropPendingEntries(String group, List<TrackedEntry> deleted) throws IOException {
        if (deleted.isEmpty()) {
            return;
        }
        try {
            var _ = store(clock.millis(), List.of(new GroupRequest.Drop(group, deleted)));
        } catch (CommandRejectedException e) { // the other entries must still reach their consumer
            LOG.debug(
                    "cannot remove the deleted entries of {} from the pending list, will retry at"
                            + " the next claim: {}",
                    stream.id(),
                    e.errorReply());
        }
    }

    /** Removes all trimmed entries from the pending lists; returns how many there were. */
    long dropTrimmed() throws IOException {
        long count = 0;
        for (String name : List.copyOf(all().keySet())) {
            StreamGroup group = group(name); // null if it was deleted meanwhile
            List<TrackedEntry> deleted =
                    group == null
                            ? List.of()
                            : group.pending().all().headMap(stream.first()).values().stream()
                                    .map(UnackedEntry::entry)
                                    .toList();
            for (int i = 0; i < deleted.size(); i += MAX_DROPPED) {
                dropPendingEntries(
                        name, deleted.subList(i, Math.min(i + MAX_DROPPED, deleted.size())));
            }
            count += deleted.size();
        }
        return count;
    }

    /**
     * Stores a snapshot if one is due, and trims the log up to a snapshot that is old enough.
     *
     * @param hasStored true if this node has just stored requests; a node that only reads writes no
     *     snapshot
     */
    void snapshotAndTrim(boolean hasStored) {
        try {
            if (hasStored && reader.needsSnapshot(SNAPSHOT_BYTES)) {
                storeSnapshot();
            }
            if (!untrimmed.isEmpty()
                    && clock.nanoTime() - untrimmed.getFirst().atNanos() > TRIM_DELAY_NANOS) {
                log.trim(untrimmed.removeFirst().end());
            }
        } catch (IOException | CommandRejectedException e) {
            LOG.warn("cannot snapshot or trim {}, will retry: {}", stream.logId(), e.getMessage());
        }
    }

    private void storeSnapshot() {
        long end = reader.position();
        var _ = log.append(StoredGroupRequestLog.SNAPSHOT, reader.takeSnapshot());
        if (log.mayTrim()) {
            if (untrimmed.size() > 1) {
                untrimmed.removeLast(); // one tombstone covers many snapshots
            }
            untrimmed.addLast(new StoredSnapshot(end, clock.nanoTime()));
        }
    }

    /**
     * Returns the append with which a transaction acknowledges entries. Its event id is the same
     * for every consumer until the group's position is set, so a second consumer's transaction is
     * deduplicated as a retry of the first.
     *
     * @return null if there is no such group
     */
    public Command.@Nullable Append buildAckAppend(String name, List<TrackedEntry> entries) {
        StreamGroup group = group(name);
        if (group == null) {
            return null;
        }
        List<TrackedEntry> sorted =
                entries.stream()
                        .distinct()
                        .sorted(
                                Comparator.comparingLong(TrackedEntry::version)
                                        .thenComparingLong(TrackedEntry::millis))
                        .toList();
        GroupRequest request = new GroupRequest.Acknowledge(name, sorted);
        byte[] payload =
                new GroupRequestBatch(
                                GroupRequestBatch.IN_TRANSACTION,
                                /* maxDeliveries= */ 0,
                                List.of(request))
                        .encode();
        MessageDigest digest = sha256();
        digest.update(
                new GroupRequestLogEncoder(/* format= */ 1)
                        .name(stream.id().toString())
                        .number(group.epoch())
                        .toBytes());
        EventId id = EventId.derive(digest.digest(payload), stream.key().hash());
        return log.appendOf(StoredGroupRequestLog.REQUESTS, id, payload);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks the required algorithm SHA-256", e);
        }
    }

    /** Returns the entry count of the {@link #buildAckAppend} at a version; null if unknown. */
    public @Nullable Long acknowledgedCountAt(long version) {
        return reader.acknowledgedAt(version);
    }

    /** Records a consumer's poll that stored no event. */
    public void onPoll(String group, String consumer, long nowMillis) {
        StreamGroup known = group(group);
        if (known != null) {
            var _ = known.onPoll(consumer, nowMillis);
        }
    }

    /** Returns the time of the consumer's last request, as far as this node knows. */
    public long lastSeenMillis(String group, Consumer consumer) {
        StreamGroup known = group(group);
        return Math.max(
                consumer.seenMillis(), known == null ? 0 : known.polledMillis(consumer.name()));
    }

    /**
     * Returns when {@code take} can get an entry from its group: 0 now, or the maximum for never.
     */
    long readyMillis(StreamGroup group, GroupRequest.Take take) {
        return stream.nextVersion() > group.position().next() ? 0 : dueMillis(group, take);
    }

    /** Returns when {@code take} can claim a pending entry, or {@link Long#MAX_VALUE} for never. */
    long dueMillis(StreamGroup group, GroupRequest.Take take) {
        return take.minIdleMillis() == GroupRequest.NONE
                ? Long.MAX_VALUE
                : group.pending().firstDueMillis(take.minIdleMillis(), !parks());
    }

    /** Returns the number of entries that a group has yet to deliver. */
    public long lagOf(StreamGroup group) throws IOException {
        return Math.max(
                0, stream.nextVersion() - Math.max(group.position().next(), stream.first()));
    }

    List<GroupStatus> status() throws IOException {
        List<GroupStatus> all = new ArrayList<>();
        for (Map.Entry<String, StreamGroup> named : all().entrySet()) {
            StreamGroup group = named.getValue();
            all.add(
                    new GroupStatus(
                            stream.id(),
                            named.getKey(),
                            lagOf(group),
                            group.pending().size(),
                            group.pending().parkedCount(),
                            group.consumers().size(),
                            group.dropped()));
        }
        return all;
    }

    /** Returns the lowest versions that the groups still need, ignoring trimmed entries. */
    GroupTrimLimits unacknowledged() throws IOException {
        long first = GroupTrimLimits.NONE;
        long firstPending = GroupTrimLimits.NONE;
        for (StreamGroup group : all().values()) {
            GroupTrimLimits limits = unacknowledgedBy(group);
            first = Math.min(first, limits.first());
            firstPending = Math.min(firstPending, limits.firstPending());
        }
        return new GroupTrimLimits(first, firstPending);
    }

    /** Returns the names of the groups that need an entry up to and including a version. */
    List<String> groupsNeeding(long lastVersion) throws IOException {
        List<String> names = new ArrayList<>();
        for (Map.Entry<String, StreamGroup> named : all().entrySet()) {
            if (unacknowledgedBy(named.getValue()).first() <= lastVersion) {
                names.add(named.getKey());
            }
        }
        return names;
    }

    private GroupTrimLimits unacknowledgedBy(StreamGroup group) throws IOException {
        long firstNew = Math.max(group.position().next(), stream.first());
        Long pending = group.pending().all().ceilingKey(stream.first());
        long firstPending = pending == null ? GroupTrimLimits.NONE : pending;
        return new GroupTrimLimits(Math.min(firstNew, firstPending), firstPending);
    }
}
