package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.streams.GroupRequest.Offer;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A stream with groups and their log, up to one watermark of their partition. Used by one thread.
 */
public final class StoredStream {
    /** Length of an entry in a reply besides its name and data, about. */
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

    private StoredStream(Node node, StreamId id, PartitionKey key) throws IOException {
        this.node = node;
        this.id = id;
        this.logId = PendingStreams.of(id);
        this.key = key;
        this.partitionId = node.partitioning().partitionOf(key);
        refresh();
    }

    /** The stream without a partition key of its own, else the first one that has such a key. */
    static StoredStream find(Node node, StreamId id) throws IOException {
        StoredStream usual = new StoredStream(node, id, node.keyRule().keyOf(id));
        if (usual.exists()) {
            return usual;
        }
        long[] ends = node.reader().watermarks(node.partitioning());
        for (StreamId name : List.of(usual.logId, id)) {
            StreamRange range = new StreamRange(name.utf8(), new byte[0]);
            for (ListedStream listed :
                    node.reader().listStreams(range, /* count= */ 1, ends).streams()) {
                if (listed.streamId().equals(name)) {
                    return new StoredStream(node, id, listed.partitionKey());
                }
            }
        }
        return usual;
    }

    /** Moves on to what this node sees now. */
    void refresh() throws IOException {
        Failure failure = node.failureOf(partitionId);
        if (failure != null) {
            throw new RefusedException(failure);
        }
        long now = reader().watermark(partitionId);
        if (now > watermark) {
            end = reader().streamVersion(id, key, now) + 1;
            logEnd = reader().streamVersion(logId, key, now) + 1;
            first = UNKNOWN;
            watermark = now;
        }
    }

    /** Moves on to all that is confirmed, which other nodes may know before this one. */
    void findLatest() throws IOException {
        awaitLatest(node, partitionId);
        refresh();
    }

    /** Waits until readers of a node see all that is confirmed of a partition. */
    static void awaitLatest(Node node, int partitionId) {
        Failure failure = node.awaitLatestEnd(partitionId);
        if (failure != null) {
            throw new RefusedException(failure);
        }
    }

    /** Id of the stream. */
    public StreamId id() {
        return id;
    }

    /** Partition key of the stream and of the log. */
    public PartitionKey key() {
        return key;
    }

    /** Reader of the node. */
    public EventReader reader() {
        return node.reader();
    }

    /** Watermark up to which it is read. */
    public long watermark() {
        return watermark;
    }

    /** Version that the next entry gets. */
    public long end() {
        return end;
    }

    /** Whether it has ever had an entry or a group. */
    public boolean exists() {
        return end > 0 || logEnd > 0;
    }

    StreamId logId() {
        return logId;
    }

    long logEnd() {
        return logEnd;
    }

    /** Version of the first entry that is not trimmed; {@link #end} if there is none. */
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

    /** Visits the events of these versions, erased ones too, until the visitor has enough. */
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

    /** The entries with their sizes; as it is given each that does not exist or is erased. */
    public List<Entry> withSizes(List<Entry> named) throws IOException {
        List<Entry> found = new ArrayList<>();
        for (Entry entry : named) {
            found.add(withSize(entry));
        }
        return found;
    }

    private Entry withSize(Entry named) throws IOException {
        Entry[] found = {named};
        if (named.version() < end) {
            visit(
                    named.version(),
                    named.version() + 1,
                    event -> {
                        Entry stored = entryOf(event);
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
     * Reads the entries from a version on, for takes with this limit in all.
     *
     * @param spare number of further entries, in case other nodes take the first ones
     */
    Offer offer(String group, long firstVersion, Limit wanted, long spare) throws IOException {
        List<Entry> entries = new ArrayList<>();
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

    private static Entry entryOf(EventView event) {
        long bytes =
                (long) FIXED_BYTES
                        + event.nameLengthBytes()
                        + event.metadataLengthBytes()
                        + event.payloadLengthBytes();
        long millis = TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
        return new Entry(
                millis, event.streamVersion(), (int) Math.ceilDiv(bytes, Entry.UNIT_BYTES));
    }
}
