package io.sierra.server.groups;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.internal.HeapPlan.Share;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the streams that any consumer group has parked. After the first full read, waits for the
 * leader only for groups that can park streams. Not thread-safe.
 */
public final class SetAsideStreams {
    private static final Logger LOG = LoggerFactory.getLogger(SetAsideStreams.class);
    private static final int PAGE_STREAMS = 1_000;

    /** Approximate memory use of a group's summary or of a parked stream, excluding its name. */
    private static final int ENTRY_BYTES = 200;

    private final Node node;
    private final long limitBytes;

    /** Every group that can park streams, and as a cache, some of the other groups. */
    private final Map<StreamId, Summary> groups = new HashMap<>();

    private long heldBytes;
    private boolean hasReadAll;

    /** A stream id within one partition. Other partitions may have a stream with the same id. */
    public record Place(int partitionId, String stream) {}

    /** What retention needs from the state of a group, as of a version of the group's stream. */
    private record Summary(
            long version, boolean usesParking, Map<Place, Long> firsts, long bytes) {}

    public SetAsideStreams(Node node) {
        this(node, Share.PARKED_STREAMS.bytes());
    }

    SetAsideStreams(Node node, long limitBytes) {
        this.node = node;
        this.limitBytes = limitBytes;
    }

    /**
     * Returns the first sequence that a group still needs from each parked stream, including
     * streams being redelivered. For a group in an offline partition, uses the last state read.
     */
    public Map<Place, Long> firstSequences() throws GroupException, IOException {
        if (hasReadAll) {
            tryToReadChanged();
        } else {
            readAll();
            hasReadAll = true;
        }
        Map<Place, Long> firsts = new HashMap<>();
        for (StreamId id : List.copyOf(groups.keySet())) {
            int partitionId = partitionOf(id);
            if (Objects.requireNonNull(groups.get(id)).usesParking() && isOnline(partitionId)) {
                GroupStateStream.awaitLatest(node, partitionId);
                EventReader reader = node.reader();
                long end = reader.watermark(partitionId);
                read(id, reader.streamVersion(id, id.defaultPartitionKey(), end));
            }
        }
        for (Summary group : groups.values()) {
            group.firsts().forEach((place, first) -> firsts.merge(place, first, Math::min));
        }
        return firsts;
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
        GroupStateStream stream = new GroupStateStream(node, id);
        stream.refresh();
        stream.requireLoaded();
        Summary summary = summaryOf(stream);
        if (known != null && known.version() >= summary.version()) {
            return; // read from a replica that lags
        }
        long otherBytes = heldBytes - (known == null ? 0 : known.bytes());
        long maxBytes = summary.usesParking() ? limitBytes : limitBytes / 2;
        if (otherBytes + summary.bytes() <= maxBytes) {
            groups.put(id, summary);
            heldBytes = otherBytes + summary.bytes();
        } else if (summary.usesParking()) {
            throw new GroupException(
                    ("OOM the consumer groups with MAXDELIVERIES and their parked streams exceed"
                                    + " the %d bytes that the heap allows; resume parked streams,"
                                    + " or delete unused groups")
                            .formatted(limitBytes));
        } else {
            groups.remove(id);
            heldBytes = otherBytes;
        }
    }

    private static Summary summaryOf(GroupStateStream stream) {
        Group group = stream.group();
        Map<Place, Long> firsts = new HashMap<>();
        if (group != null) {
            addFirsts(group, firsts);
        }
        // An older filter unparks the events that it does not select, without handling them.
        Group rolledBack = stream.options().history().saved();
        if (rolledBack != null) {
            addFirsts(rolledBack, firsts);
        }
        long bytes = (long) ENTRY_BYTES + stream.streamId().utf8().length;
        for (Place place : firsts.keySet()) {
            bytes += ENTRY_BYTES + place.stream().length();
        }
        return new Summary(
                stream.nextVersion() - 1,
                usesParking(group) || !firsts.isEmpty(),
                Map.copyOf(firsts),
                bytes);
    }

    private static boolean usesParking(@Nullable Group group) {
        return group != null
                && (group.maxDeliveries() > 0 || group.parkedStreams().findAny().isPresent());
    }

    private static void addFirsts(Group group, Map<Place, Long> firsts) {
        for (int id = 0; id < group.partitions().size(); id++) {
            for (AsideStream aside : group.partitions().get(id).aside().streams()) {
                firsts.merge(new Place(id, aside.id()), aside.sequence(), Math::min);
            }
        }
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
        long[] ends = new long[node.partitioning().partitionCount()];
        Arrays.setAll(ends, id -> isOnline(id) ? node.reader().watermark(id) : 0);
        StreamRange all = new StreamRange(Groups.STREAM_PREFIX, new byte[0]);
        StreamRange rest = all;
        while (rest != null) {
            StreamPage page = node.reader().listStreams(rest, PAGE_STREAMS, ends);
            for (ListedStream listed : page.streams()) {
                if (listed.partitionId() == partitionOf(listed.streamId())) {
                    read(listed.streamId(), listed.lastVersion());
                }
            }
            rest = page.goesOnAfter().map(name -> all.after(name.utf8())).orElse(null);
        }
    }

    private boolean isOnline(int partitionId) {
        return !(node.failureOf(partitionId) instanceof Failure.PartitionFailed);
    }
}
