package io.sierra.server.groups;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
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

    private final Node node;
    private final Map<StreamId, GroupStateStream> groups = new HashMap<>();
    private boolean hasReadAll;

    /** A stream id within one partition. Other partitions may have a stream with the same id. */
    public record Place(int partitionId, String stream) {}

    public SetAsideStreams(Node node) {
        this.node = node;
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
        for (GroupStateStream stream : groups.values()) {
            if (usesParking(stream.group()) && isOnline(stream.partitionId())) {
                stream.awaitLatest();
                stream.refresh();
            }
            Group group = stream.group();
            if (group != null) {
                addFirsts(group, firsts);
            }
        }
        return firsts;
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

    private void tryToReadChanged() {
        try {
            readChanged();
        } catch (IOException e) {
            LOG.debug("cannot read new consumer groups, will retry", e);
        }
    }

    private void readChanged() throws IOException {
        long[] ends = new long[node.partitioning().partitionCount()];
        Arrays.setAll(ends, id -> isOnline(id) ? node.reader().watermark(id) : 0);
        StreamRange all = new StreamRange(Groups.STREAM_PREFIX, new byte[0]);
        StreamRange rest = all;
        while (rest != null) {
            StreamPage page = node.reader().listStreams(rest, PAGE_STREAMS, ends);
            for (ListedStream listed : page.streams()) {
                GroupStateStream stream =
                        groups.computeIfAbsent(
                                listed.streamId(), id -> new GroupStateStream(node, id));
                if (listed.partitionId() == stream.partitionId()
                        && listed.lastVersion() >= stream.nextVersion()) {
                    stream.refresh();
                }
            }
            rest = page.goesOnAfter().map(name -> all.after(name.utf8())).orElse(null);
        }
    }

    private boolean isOnline(int partitionId) {
        return !(node.failureOf(partitionId) instanceof Failure.PartitionFailed);
    }
}
