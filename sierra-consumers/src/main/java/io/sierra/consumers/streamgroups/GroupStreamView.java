package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A consistent read view of a stream and of the {@link GroupRequestLog} of its consumer groups, up
 * to one committed position in their partition. Not thread-safe.
 */
public final class GroupStreamView {
    /** Approximate size of an entry in a reply, excluding its name, payload and metadata. */
    private static final int FIXED_BYTES = 128;

    private static final long UNKNOWN = -1;

    private final Node node;
    private final StreamId id;
    private final StreamId logId;
    private final PartitionKey key;
    private final int partitionId;
    private long watermark = UNKNOWN;
    private long end;
    private long logEnd;
    private long first = UNKNOWN;

    private GroupStreamView(Node node, StreamId id, PartitionKey key) throws IOException {
        this.node = node;
        this.id = id;
        this.logId = RedisGroupStateStreams.of(id);
        this.key = key;
        this.partitionId = node.partitioning().partitionOf(key);
        refresh();
    }

    /** Locates a stream under its default partition key, or else its first explicit key. Blocks. */
    static GroupStreamView find(Node node, StreamId id) throws IOException {
        GroupStreamView stream = findLocally(node, id);
        if (stream.exists() || node.cluster() == null) {
            return stream;
        }
        stream.refreshFromLeader();
        if (stream.exists()) {
            return stream;
        }
        // Another node may just have created the stream under an explicit key.
        awaitLatest(node, IntStream.range(0, node.partitioning().partitionCount()).toArray());
        return findLocally(node, id);
    }

    private static GroupStreamView findLocally(Node node, StreamId id) throws IOException {
        GroupStreamView underDefaultKey = new GroupStreamView(node, id, node.keyRule().keyOf(id));
        if (underDefaultKey.exists()) {
            return underDefaultKey;
        }
        KnownPartitionEndsCheck.requireAllOnline(node);
        long[] ends = node.reader().watermarks(node.partitioning());
        for (StreamId name : List.of(underDefaultKey.logId, id)) {
            StreamNameRange range = new StreamNameRange(name.utf8(), new byte[0]);
            for (ListedStream listed :
                    node.reader().listStreams(range, /* count= */ 1, ends).streams()) {
                if (listed.streamId().equals(name)) {
                    return new GroupStreamView(node, id, listed.partitionKey());
                }
            }
        }
        return underDefaultKey;
    }

    /** Advances the view to this node's current watermark. */
    void refresh() throws IOException {
        Failure failure = node.failureOf(partitionId);
        if (failure != null) {
            throw new CommandRejectedException(failure);
        }
        long now = reader().watermark(partitionId);
        if (now > watermark) {
            end = reader().streamVersion(id, key, now) + 1;
            logEnd = reader().streamVersion(logId, key, now) + 1;
            first = UNKNOWN;
            watermark = now;
        }
    }

    /** Advances the view to include everything committed, even if this node lags. */
    void refreshFromLeader() throws IOException {
        awaitLatest(node, partitionId);
        refresh();
    }

    /** Blocks until the node's readers see every committed event of the partitions. */
    static void awaitLatest(Node node, int... partitionIds) {
        Failure failure = node.readBarrier(partitionIds).join();
        if (failure != null) {
            throw new CommandRejectedException(failure);
        }
    }

    public StreamId id() {
        return id;
    }

    /** Returns the partition key of both the stream and its request log. */
    public PartitionKey key() {
        return key;
    }

    public EventReader reader() {
        return node.reader();
    }

    public long watermark() {
        return watermark;
    }

    /** Returns the version that the stream's next entry will get. */
    public long nextVersion() {
        return end;
    }

    /** Returns true if the stream has ever had an entry or a consumer group. */
    public boolean exists() {
        return end > 0 || logEnd > 0;
    }

    int partitionId() {
        return partitionId;
    }

    StreamId logId() {
        return logId;
    }

    long logEnd() {
        return logEnd;
    }

    /** Returns the first version that is not trimmed, or {@link #end} if all are trimmed. */
    long first() throws IOException {
        if (first == UNKNOWN) {
            long[] found = {end};
            visit(
                    0,
                    end,
                    event -> {
                        found[0] = event.streamVersion();
                        return false;
                    });
            first = found[0];
        }
        return first;
    }

    /** Visits the events in a version range, including erased events, until the visitor stops. */
    public void visit(long firstVersion, long endVersion, EventVisitor visitor) throws IOException {
        scan(id, new ScanRange(firstVersion, endVersion - 1, /* isBackwards= */ false), visitor);
    }

    void scan(StreamId stream, ScanRange range, EventVisitor visitor) throws IOException {
        boolean[] wantsMore = {range.first() <= range.last()};
        ScanRange rest = range;
        while (wantsMore[0]) {
            long next =
                    reader().scanStream(
                                    stream,
                                    key,
                                    rest,
                                    Long.MAX_VALUE,
                                    watermark,
                                    event -> {
                                        wantsMore[0] = visitor.onEvent(event);
                                        return wantsMore[0];
                                    });
            if (next == ScanRange.NO_MORE) {
                return;
            }
            rest = rest.from(next);
        }
    }

    /** Returns the entries with their sizes filled in. Missing or erased entries stay unchanged. */
    public List<TrackedEntry> resolveEntrySizes(List<TrackedEntry> named) throws IOException {
        List<TrackedEntry> found = new ArrayList<>();
        for (TrackedEntry entry : named) {
            found.add(withSize(entry));
        }
        return found;
    }

    private TrackedEntry withSize(TrackedEntry named) throws IOException {
        TrackedEntry[] found = {named};
        if (named.version() < end) {
            visit(
                    named.version(),
                    named.version() + 1,
                    event -> {
                        TrackedEntry stored = entryOf(event);
                        found[0] =
                                stored.millis() == named.millis() && !event.isErased()
                                        ? stored
                                        : named;
                        return false;
                    });
        }
        return found[0];
    }

    /**
     * Reads entries from {@code firstVersion} until the combined limit {@code wanted} is met.
     *
     * @param spare extra entries to offer, in case other nodes deliver the first ones
     */
    Offer offer(String group, long firstVersion, DeliveryLimit wanted, long spare)
            throws IOException {
        List<TrackedEntry> entries = new ArrayList<>();
        long[] size = {0};
        long[] offeredEnd = {Math.max(firstVersion, end)};
        visit(
                firstVersion,
                end,
                event -> {
                    if (event.isErased()) {
                        return true;
                    }
                    entries.add(entryOf(event));
                    size[0] += entries.size() > spare ? entries.getLast().size() : 0;
                    boolean isEnough =
                            entries.size() > spare
                                    && (entries.size() - spare >= wanted.count()
                                            || size[0] >= wanted.size());
                    offeredEnd[0] = isEnough ? event.streamVersion() + 1 : offeredEnd[0];
                    return !isEnough;
                });
        return new Offer(group, firstVersion, offeredEnd[0], entries);
    }

    private static TrackedEntry entryOf(EventView event) {
        long bytes =
                (long) FIXED_BYTES
                        + event.nameLengthBytes()
                        + event.metadataLengthBytes()
                        + event.payloadLengthBytes();
        long millis = TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
        return new TrackedEntry(
                millis, event.streamVersion(), (int) Math.ceilDiv(bytes, TrackedEntry.UNIT_BYTES));
    }
}
