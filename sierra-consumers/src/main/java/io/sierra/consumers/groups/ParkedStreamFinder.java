package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the streams that any consumer group has parked or is retrying, so that retention keeps the
 * events that the groups still need. After the first full read, it waits for the partition leader
 * only for groups that can park streams. Not thread-safe.
 */
public final class ParkedStreamFinder {
    private static final Logger LOG = LoggerFactory.getLogger(ParkedStreamFinder.class);
    private static final int PAGE_STREAMS = 1_000;

    /** Approximate memory use of a group's summary, excluding its name. */
    private static final int ENTRY_BYTES = 200;

    private final Node node;
    private final long limitBytes;
    private final GroupCache cache;

    /** Every group that can park streams, and as a cache, some of the other groups. */
    private final Map<StreamId, Summary> groups = new HashMap<>();

    private long heldBytes;
    private boolean hasReadAll;

    /** A stream id within one partition. Other partitions may have a stream with the same id. */
    public record Place(int partitionId, String stream) {}

    /**
     * What retention needs from the state of a group, as of a version of the group's stream.
     *
     * @param streams supplies null if a large group has been dropped from memory
     */
    private record Summary(
            long version, boolean usesParking, Supplier<@Nullable Needed> streams, long bytes) {}

    /** The failed streams of some groups, by partition id. Shares the groups' states. */
    public record Needed(Map<Integer, List<FailedStreams>> partitions) {
        /** Returns the first sequence that a group needs from a stream. */
        public OptionalLong firstSequence(int partitionId, String stream) {
            return partitions.getOrDefault(partitionId, List.of()).stream()
                    .flatMap(each -> Stream.ofNullable(each.find(stream)))
                    .mapToLong(FailedStream::sequence)
                    .min();
        }

        /** Returns a stream once for each group in which the stream has failed. */
        public Stream<FailedStream> streams(int partitionId) {
            return partitions.getOrDefault(partitionId, List.of()).stream()
                    .flatMap(each -> each.all().stream());
        }

        private void add(int partitionId, FailedStreams streams) {
            if (!streams.isEmpty()) {
                partitions.computeIfAbsent(partitionId, _ -> new ArrayList<>()).add(streams);
            }
        }

        private long count() {
            return partitions.values().stream()
                    .flatMap(List::stream)
                    .mapToLong(FailedStreams::size)
                    .sum();
        }
    }

    public ParkedStreamFinder(Node node) {
        this(node, Share.PARKED_STREAMS.limitBytes());
    }

    ParkedStreamFinder(Node node, long limitBytes) {
        this.node = node;
        this.limitBytes = limitBytes;
        this.cache = GroupCache.of(node);
    }

    /**
     * Returns the first sequence that a group still needs from each parked stream, including
     * streams being redelivered. For a group in an offline partition, uses the last state read.
     */
    public Map<Place, Long> firstNeededSequences() throws GroupException, IOException {
        Needed needed = neededStreams();
        Map<Place, Long> firsts = new HashMap<>();
        for (int id : needed.partitions.keySet()) {
            needed.streams(id)
                    .forEach(each ->
                            firsts.merge(new Place(id, each.id()), each.sequence(), Math::min));
        }
        return firsts;
    }

    /** Like {@link #firstNeededSequences}, without copying the streams. */
    public Needed neededStreams() throws GroupException, IOException {
        if (hasReadAll) {
            tryToReadChanged();
        } else {
            readAll();
            hasReadAll = true;
        }
        for (StreamId id : List.copyOf(groups.keySet())) {
            int partitionId = partitionOf(id);
            if (Objects.requireNonNull(groups.get(id)).usesParking() && isOnline(partitionId)) {
                GroupStateStream.awaitLatest(node, partitionId);
                EventReader reader = node.reader();
                long end = reader.watermark(partitionId);
                read(id, reader.streamVersion(id, id.defaultPartitionKey(), end));
            }
        }
        Needed all = new Needed(new HashMap<>());
        long count = 0;
        long maxBytes = HeapBudgetPlan.CURRENT.ceilingBytes(Share.CLIENTS);
        for (Map.Entry<StreamId, Summary> group : groups.entrySet()) {
            Needed known = group.getValue().streams().get();
            Needed streams = known == null ? neededBy(load(group.getKey())) : known;
            streams.partitions.forEach((id, each) -> each.forEach(one -> all.add(id, one)));
            count += streams.count();
            if (count * FailedStream.HEAP_BYTES > maxBytes) {
                throw tooLarge(maxBytes);
            }
        }
        return all;
    }

    private int partitionOf(StreamId id) {
        return node.partitioning().partitionOf(id.defaultPartitionKey());
    }

    /** Reads a group, unless its summary includes {@code lastVersion}. */
    private void read(StreamId id, long lastVersion) throws GroupException, IOException {
        Summary known = groups.get(id);
        if (known != null && known.version() >= lastVersion) {
            return;
        }
        GroupStateStream stream = load(id);
        Summary summary = summaryOf(stream);
        if (known != null && known.version() >= summary.version()) {
            return; // read from a replica that lags
        }
        long otherBytes = heldBytes - (known == null ? 0 : known.bytes());
        long maxBytes = summary.usesParking() ? limitBytes : limitBytes / 2;
        if (stream.group() != null && otherBytes + summary.bytes() <= maxBytes) {
            groups.put(id, summary);
            heldBytes = otherBytes + summary.bytes();
        } else if (summary.usesParking()) {
            throw tooLarge(limitBytes);
        } else {
            groups.remove(id);
            heldBytes = otherBytes;
        }
    }

    private static GroupException tooLarge(long bytes) {
        return new GroupException(
                ("OOM the consumer groups with MAXDELIVERIES and their parked streams exceed"
                                + " the %d bytes that the heap allows; resume parked streams,"
                                + " or delete unused groups")
                        .formatted(bytes));
    }

    private GroupStateStream load(StreamId id) throws GroupException, IOException {
        GroupStateStream stream = new GroupStateStream(node, id, cache, ConsumerClock.SYSTEM);
        stream.refresh();
        stream.requireLoaded();
        return stream;
    }

    private static Summary summaryOf(GroupStateStream stream) {
        ConsumerGroup group = stream.group();
        Needed streams = neededBy(stream);
        boolean isLarge = streams.count() > ConsumerGroup.MIN_STREAM_LIMIT;
        return new Summary(
                stream.nextVersion() - 1,
                streams.count() > 0 || (group != null && group.maxDeliveries() > 0),
                isLarge ? new SoftReference<>(streams)::get : () -> streams,
                (isLarge ? 0 : FailedStream.HEAP_BYTES * streams.count())
                        + ENTRY_BYTES
                        + stream.streamId().utf8().length);
    }

    private static Needed neededBy(GroupStateStream stream) {
        Needed needed = new Needed(new HashMap<>());
        // During a rollback, the older filter can unpark events that it does not select, without
        // handling them. The saved newer filter still needs those events, so its streams count too.
        for (ConsumerGroup group :
                Arrays.asList(stream.group(), stream.options().history().saved())) {
            for (int id = 0; group != null && id < group.partitions().size(); id++) {
                needed.add(id, group.partitions().get(id).failedStreams());
            }
        }
        return needed;
    }

    /** Reads all groups, after catching up: a node that has just started may be missing a group. */
    private void readAll() throws GroupException, IOException {
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            if (isOnline(id)) {
                GroupStateStream.awaitLatest(node, id);
            }
        }
        readChanged();
    }

    private void tryToReadChanged() throws GroupException {
        try {
            readChanged();
        } catch (IOException e) {
            LOG.debug("cannot read new consumer groups, will retry", e);
        }
    }

    private void readChanged() throws GroupException, IOException {
        long[] ends = StreamListCursor.watermarks(node, this::isOnline);
        StreamNameRange all = new StreamNameRange(GroupManager.STREAM_PREFIX, new byte[0]);
        StreamNameRange rest = all;
        Set<StreamId> unlisted = new HashSet<>(groups.keySet());
        while (rest != null) {
            StreamListPage page = node.reader().listStreams(rest, PAGE_STREAMS, ends);
            for (ListedStream listed : page.streams()) {
                if (listed.partitionId() == partitionOf(listed.streamId())) {
                    unlisted.remove(listed.streamId());
                    read(listed.streamId(), listed.lastVersion());
                }
            }
            rest = page.resumeAfter().map(name -> all.after(name.utf8())).orElse(null);
        }
        unlisted.forEach(this::forgetUnlessParking);
    }

    /** A group that can park streams stays until its deletion is read from its own stream. */
    private void forgetUnlessParking(StreamId id) {
        Summary known = Objects.requireNonNull(groups.get(id));
        if (!known.usesParking()) {
            groups.remove(id);
            heldBytes -= known.bytes();
        }
    }

    private boolean isOnline(int partitionId) {
        return !(node.failureOf(partitionId) instanceof Failure.PartitionFailed);
    }
}
