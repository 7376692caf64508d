package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.internal.ConsumerClock;
import io.sierra.server.streams.StreamGroup.Consumer;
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

/** The consumer groups of one stream, loaded from their request log. Not thread-safe. */
public final class StoredGroups {
    private static final Logger LOG = LoggerFactory.getLogger(StoredGroups.class);

    /** Minimum bytes of requests between two snapshots: about a thousand small events. */
    private static final long SNAPSHOT_BYTES = 256 << 10;

    private static final int MAX_DROPPED = 10_000;
    private static final long WARNING_INTERVAL_MILLIS = 10_000;

    /** Delay before trimming the log up to a snapshot; other nodes may still be reading it. */
    private static final long TRIM_DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final StoredStream stream;
    private final StoredRequestLog log;
    private final StreamMemory memory;
    private final long maxDeliveries;
    private final long maxPending;
    private final ConsumerClock clock;

    private RequestLogReplayer reader;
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
    StoredGroups(
            Node node,
            StreamId id,
            long maxDeliveries,
            long maxPending,
            StreamMemory memory,
            ConsumerClock clock)
            throws IOException {
        this.clock = clock;
        this.stream = StoredStream.find(node, id);
        this.log = new StoredRequestLog(node, stream, memory);
        this.memory = memory;
        this.reader = new RequestLogReplayer(stream.logId().toString(), log, memory);
        this.maxDeliveries = maxDeliveries;
        this.maxPending = maxPending;
    }

    @Internal
    public ConsumerClock clock() {
        return clock;
    }

    public StoredStream stream() {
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
    public boolean setsAside() {
        return maxDeliveries > 0;
    }

    /** Returns the pending count at which this node stops delivering a group's new entries. */
    public long maxPending() {
        return maxPending;
    }

    StreamMemory memory() {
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
        reader = new RequestLogReplayer(stream.logId().toString(), log, memory);
        isLoaded = false;
        memory.settle(0);
    }

    /**
     * Applies the log events that are visible on this node.
     *
     * @param mayEvict false if the groups are to be loaded only into unused memory
     * @throws NoMemoryException if the groups do not fit, in which case they are unloaded
     */
    void catchUp(boolean mayEvict) throws IOException {
        stream.refresh();
        if (isLoaded) {
            try {
                memory.setMode(StreamMemory.Mode.LOAD);
                reader.catchUp();
                return;
            } catch (NoMemoryException _) {
                unload(); // a later snapshot may be smaller
            }
        }
        memory.setMode(mayEvict ? StreamMemory.Mode.LOAD : StreamMemory.Mode.OBSERVE);
        try {
            memory.require(neededAtLogEnd == stream.logEnd() ? neededBytes : 0); // fail early
            reader.catchUp();
            isLoaded = true;
        } catch (NoMemoryException e) {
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
    List<Outcome> store(long nowMillis, List<GroupRequest> requests) throws IOException {
        RequestBatch event = new RequestBatch(nowMillis, maxDeliveries, requests);
        byte[] payload = event.encode();
        long version = log.append(StoredRequestLog.REQUESTS, payload);
        List<Outcome> outcomes =
                StoredRequestErrorMapper.afterAppend(
                        () -> applyOwn(version, event, payload.length));
        for (int i = 0; i < outcomes.size(); i++) {
            for (Entry entry : outcomes.get(i).setAside()) {
                LOG.warn(
                        "entry {} of stream {} is parked in consumer group {}: use XCLAIM to"
                                + " deliver it again",
                        entry.id(),
                        stream.id(),
                        requests.get(i).group());
            }
        }
        return outcomes;
    }

    private List<Outcome> applyOwn(long version, RequestBatch event, int payloadBytes)
            throws IOException {
        stream.refresh();
        memory.setMode(StreamMemory.Mode.COMMITTED);
        List<Outcome> outcomes = reader.applyOwn(version, event, payloadBytes);
        memory.settle(sizeBytes()); // before any client learns that it has freed memory
        if (outcomes == null) {
            throw StoredRequestErrorMapper.outcomeUnknown(
                    "this node lagged too far to know its outcome");
        }
        return outcomes;
    }

    /** Removes erased or trimmed entries from a pending list. A rejection is only logged. */
    public void drop(String group, List<Entry> deleted) throws IOException {
        if (deleted.isEmpty()) {
            return;
        }
        try {
            var _ = store(clock.millis(), List.of(new GroupRequest.Drop(group, deleted)));
        } catch (RefusedException e) { // the other entries must still reach their consumer
            LOG.debug(
                    "cannot remove the deleted entries of {} from the pending list, will retry at"
                            + " the next claim: {}",
                    stream.id(),
                    e.text());
        }
    }

    /** Removes all trimmed entries from the pending lists; returns how many there were. */
    long dropTrimmed() throws IOException {
        long count = 0;
        for (String name : List.copyOf(all().keySet())) {
            StreamGroup group = group(name); // null if it was deleted meanwhile
            List<Entry> deleted =
                    group == null
                            ? List.of()
                            : group.pending().all().headMap(stream.first()).values().stream()
                                    .map(Pending::entry)
                                    .toList();
            for (int i = 0; i < deleted.size(); i += MAX_DROPPED) {
                drop(name, deleted.subList(i, Math.min(i + MAX_DROPPED, deleted.size())));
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
        } catch (IOException | RefusedException e) {
            LOG.warn("cannot snapshot or trim {}, will retry: {}", stream.logId(), e.getMessage());
        }
    }

    private void storeSnapshot() {
        long end = reader.position();
        var _ = log.append(StoredRequestLog.SNAPSHOT, reader.takeSnapshot());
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
    public Command.@Nullable Append acknowledgement(String name, List<Entry> entries) {
        StreamGroup group = group(name);
        if (group == null) {
            return null;
        }
        List<Entry> sorted =
                entries.stream()
                        .distinct()
                        .sorted(
                                Comparator.comparingLong(Entry::version)
                                        .thenComparingLong(Entry::millis))
                        .toList();
        GroupRequest request = new GroupRequest.Acknowledge(name, sorted);
        byte[] payload =
                new RequestBatch(
                                RequestBatch.IN_TRANSACTION,
                                /* maxDeliveries= */ 0,
                                List.of(request))
                        .encode();
        MessageDigest digest = sha256();
        digest.update(
                new FieldWriter(/* format= */ 1)
                        .name(stream.id().toString())
                        .number(group.epoch())
                        .toBytes());
        EventId id = EventId.derive(digest.digest(payload), stream.key().hash());
        return log.appendOf(StoredRequestLog.REQUESTS, id, payload);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks the required algorithm SHA-256", e);
        }
    }

    /** Returns the entry count of the {@link #acknowledgement} at a version; null if unknown. */
    public @Nullable Long acknowledgedAt(long version) {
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
    public long seenMillis(String group, Consumer consumer) {
        StreamGroup known = group(group);
        return Math.max(
                consumer.seenMillis(), known == null ? 0 : known.polledMillis(consumer.name()));
    }

    /**
     * Returns when {@code take} can get an entry from its group: 0 now, or the maximum for never.
     */
    long readyMillis(StreamGroup group, GroupRequest.Take take) {
        return stream.end() > group.position().next() ? 0 : dueMillis(group, take);
    }

    /** Returns when {@code take} can claim a pending entry, or {@link Long#MAX_VALUE} for never. */
    long dueMillis(StreamGroup group, GroupRequest.Take take) {
        return take.minIdleMillis() == GroupRequest.NONE
                ? Long.MAX_VALUE
                : group.pending().firstDueMillis(take.minIdleMillis(), !setsAside());
    }

    /** Returns the number of entries that a group has yet to deliver. */
    public long lagOf(StreamGroup group) throws IOException {
        return Math.max(0, stream.end() - Math.max(group.position().next(), stream.first()));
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
                            group.pending().setAsideCount(),
                            group.consumers().size(),
                            group.dropped()));
        }
        return all;
    }

    /** Returns the lowest versions that the groups still need, ignoring trimmed entries. */
    Unacknowledged unacknowledged() throws IOException {
        long firstNew = Unacknowledged.NONE;
        long firstPending = Unacknowledged.NONE;
        for (StreamGroup group : all().values()) {
            firstNew = Math.min(firstNew, Math.max(group.position().next(), stream.first()));
            Long pending = group.pending().all().ceilingKey(stream.first());
            firstPending = pending == null ? firstPending : Math.min(firstPending, pending);
        }
        return new Unacknowledged(Math.min(firstNew, firstPending), firstPending);
    }
}
