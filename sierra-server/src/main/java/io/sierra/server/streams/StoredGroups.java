package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.streams.StreamGroup.Consumer;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The groups of one stream, as a node has loaded them. Used by one thread. */
public final class StoredGroups {
    private static final Logger LOG = LoggerFactory.getLogger(StoredGroups.class);

    /** Fewest bytes of requests between two snapshots: about a thousand small events. */
    private static final long SNAPSHOT_BYTES = 256 << 10;

    /** Most entries that leave a list by one event. */
    private static final int MAX_DROPPED = 10_000;

    /** Time from a snapshot until the log before it goes: other nodes may still be reading that. */
    private static final long TRIM_DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final StoredStream stream;
    private final StoredLog log;
    private final ListsReader reader;
    private final long maxDeliveries;
    private final long maxPending;

    /** Times of reads on this node that found nothing, and so are in no event. */
    private final Map<ConsumerName, Long> polledMillis = new HashMap<>();

    /** Number of those times that were left when some were last forgotten. */
    private int keptPolls;

    /** Snapshots of this node before which the log is still to be trimmed, the oldest first. */
    private final Deque<Written> untrimmed = new ArrayDeque<>();

    /** A snapshot that holds the log up to an exclusive version. */
    private record Written(long end, long atNanos) {}

    private record ConsumerName(String group, String consumer) {}

    /** Loads the groups of a stream. */
    StoredGroups(Node node, StreamId id, long maxDeliveries, long maxPending) throws IOException {
        this.stream = StoredStream.find(node, id);
        this.log = new StoredLog(node, stream);
        this.reader = new ListsReader(stream.logId().toString(), log);
        this.maxDeliveries = maxDeliveries;
        this.maxPending = maxPending;
        reader.catchUp();
    }

    /** The stream of the entries. */
    public StoredStream stream() {
        return stream;
    }

    /** All groups by name; not to be changed. */
    public NavigableMap<String, StreamGroup> all() {
        return reader.lists().groups();
    }

    /** The group of this name; null if there is none. */
    public @Nullable StreamGroup group(String name) {
        return all().get(name);
    }

    /** Whether claims pass over entries that are set aside. */
    public boolean setsAside() {
        return maxDeliveries > 0;
    }

    /** Number of pending entries at which a group gives out no new ones on this node. */
    public long maxPending() {
        return maxPending;
    }

    /** Applies what this node sees of the log. */
    void catchUp() throws IOException {
        stream.refresh();
        reader.catchUp();
    }

    /** Stores requests as one event; returns the outcome of each. */
    List<Outcome> store(long nowMillis, List<GroupRequest> requests) throws IOException {
        Requests event = new Requests(nowMillis, maxDeliveries, requests);
        byte[] payload = event.encode();
        long version = log.append(StoredLog.REQUESTS, payload);
        stream.refresh();
        List<Outcome> outcomes = reader.applyOwn(version, event, payload.length);
        if (outcomes == null) {
            throw new RefusedException(
                    "TRYAGAIN the request is stored, but this node lagged too far to know its"
                            + " outcome");
        }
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

    /** Stores the removal of pending entries that are erased or trimmed, if it can. */
    public void drop(String group, List<Entry> gone) throws IOException {
        if (gone.isEmpty()) {
            return;
        }
        try {
            var _ = store(System.currentTimeMillis(), List.of(new GroupRequest.Drop(group, gone)));
        } catch (RefusedException e) { // the entries beside them have to reach their worker
            LOG.debug(
                    "cannot remove the deleted entries of {} from the pending list, will retry at"
                            + " the next claim: {}",
                    stream.id(),
                    e.text());
        }
    }

    /** Stores the removal of all pending entries that are trimmed; returns their number. */
    long dropTrimmed() throws IOException {
        long count = 0;
        for (String name : List.copyOf(all().keySet())) {
            StreamGroup group = group(name); // each event may show that it was destroyed
            List<Entry> gone =
                    group == null
                            ? List.of()
                            : group.pending().all().headMap(stream.first()).values().stream()
                                    .map(Pending::entry)
                                    .toList();
            for (int i = 0; i < gone.size(); i += MAX_DROPPED) {
                drop(name, gone.subList(i, Math.min(i + MAX_DROPPED, gone.size())));
            }
            count += gone.size();
        }
        return count;
    }

    /**
     * Stores a snapshot if it is time for one, and trims the log before one that is old enough.
     *
     * @param hasStored whether this node has just stored requests: one that only reads stores
     *     nothing
     */
    void keepLogShort(boolean hasStored) {
        try {
            if (hasStored && reader.needsSnapshot(SNAPSHOT_BYTES)) {
                storeSnapshot();
            }
            if (!untrimmed.isEmpty()
                    && System.nanoTime() - untrimmed.getFirst().atNanos() > TRIM_DELAY_NANOS) {
                log.trim(untrimmed.removeFirst().end());
            }
        } catch (IOException | RefusedException e) {
            LOG.warn("cannot snapshot or trim {}, will retry: {}", stream.logId(), e.getMessage());
        }
    }

    private void storeSnapshot() {
        long end = reader.position();
        var _ = log.append(StoredLog.SNAPSHOT, reader.takeSnapshot());
        if (log.mayTrim()) {
            if (untrimmed.size() > 1) {
                untrimmed.removeLast(); // one order serves for many snapshots
            }
            untrimmed.addLast(new Written(end, System.nanoTime()));
        }
    }

    /**
     * The append by which a transaction acknowledges entries. It is the same for every worker until
     * the group's position is set, so that a second one repeats the first one's transaction.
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
                new Requests(Requests.IN_TRANSACTION, /* maxDeliveries= */ 0, List.of(request))
                        .encode();
        MessageDigest digest = sha256();
        digest.update(
                new FieldWriter(/* format= */ 1)
                        .name(stream.id().toString())
                        .number(group.epoch())
                        .toBytes());
        EventId id = EventId.derive(digest.digest(payload), stream.key().hash());
        return log.appendOf(StoredLog.REQUESTS, id, payload);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks the required algorithm SHA-256", e);
        }
    }

    /**
     * Number of entries that such an append, of this version, has acknowledged; null if unknown.
     */
    public @Nullable Long acknowledgedAt(long version) {
        return reader.acknowledgedAt(version);
    }

    /** Notes a read of a consumer that needs no event. */
    public void onPoll(String group, String consumer, long nowMillis) {
        polledMillis.put(new ConsumerName(group, consumer), nowMillis);
        if (polledMillis.size() > 2 * keptPolls) {
            forgetPolls();
        }
    }

    /** Time of a consumer's last request that this node knows of. */
    public long seenMillis(String group, Consumer consumer) {
        return Math.max(
                consumer.seenMillis(),
                polledMillis.getOrDefault(new ConsumerName(group, consumer.name()), 0L));
    }

    /** Forgets the reads of consumers that are gone. */
    private void forgetPolls() {
        polledMillis
                .keySet()
                .removeIf(name -> {
                    StreamGroup group = group(name.group());
                    return group == null || !group.consumers().containsKey(name.consumer());
                });
        keptPolls = polledMillis.size();
    }

    /** Number of versions that a group has still to give out. */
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

    /** What the groups still need. Entries that are trimmed already do not count. */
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
