package io.sierra.server.commands.streams;

import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.events.VisibleStreamLister;
import io.sierra.server.connection.ReadContext;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An existing stream that a Redis command named by id alone, together with what was looked up for
 * it: its partition key, its last version, and the partition position (watermark) up to which the
 * command may read. Its events appear as Redis stream entries.
 */
public record ResolvedStream(StreamId id, PartitionKey key, long watermark, long lastVersion) {
    public static final ScanRange OLDEST_FIRST = new ScanRange(0, Long.MAX_VALUE, false);
    public static final ScanRange NEWEST_FIRST = new ScanRange(0, Long.MAX_VALUE, true);

    private static final byte[] NOTHING = {};

    /**
     * Locates a stream under its default partition key, or else under the first explicit key found.
     * As in Redis, a stream trimmed to zero entries still exists, but a deleted stream does not.
     */
    static @Nullable ResolvedStream find(StreamId id, ReadContext context) throws IOException {
        EventReader reader = context.reader();
        PartitionKey key = context.node().keyRule().keyOf(id);
        long lastVersion = reader.streamVersion(id, key, context.watermark());
        if (lastVersion >= 0 && !isDeleted(id, key, lastVersion, context)) {
            return new ResolvedStream(id, key, context.watermark(), lastVersion);
        }
        if (StreamGroupManager.hasRequestLog(
                id, key, reader, context.watermark())) { // as after MKSTREAM
            return new ResolvedStream(id, key, context.watermark(), lastVersion);
        }
        StreamNameRange range = new StreamNameRange(id.utf8(), NOTHING);
        for (ListedStream listed :
                VisibleStreamLister.listPage(range, /* count= */ 1, context).streams()) {
            if (listed.streamId().equals(id) && !listed.partitionKey().equals(key)) {
                context.requireCurrent(listed.partitionId());
                long end = reader.watermark(listed.partitionId());
                long last = reader.streamVersion(id, listed.partitionKey(), end);
                return new ResolvedStream(id, listed.partitionKey(), end, last);
            }
        }
        context.requireAllCurrent();
        return null;
    }

    private static boolean isDeleted(
            StreamId id, PartitionKey key, long lastVersion, ReadContext context)
            throws IOException {
        return context.node().features().contains(FormatFeatures.EXPIRED)
                && context.reader().generationStartVersion(id, key, context.watermark())
                        > lastVersion;
    }

    /** Counts the events. Versions may have gaps, so only the stream catalogue is exact. */
    public long eventCount(ReadContext context) throws IOException {
        Partitioning partitioning = context.node().partitioning();
        long[] ends = new long[partitioning.partitionCount()];
        ends[partitioning.partitionOf(key)] = watermark;
        StreamNameRange range = new StreamNameRange(id.utf8(), NOTHING);
        try {
            for (ListedStream listed :
                    context.reader().listStreams(range, /* count= */ 1, ends).streams()) {
                if (listed.streamId().equals(id) && !isTrimmedSince(context)) {
                    return listed.events() - Math.max(0, listed.lastVersion() - lastVersion);
                }
            }
        } catch (StreamListNotReadyException _) {
            // The catalogue may take hours to rebuild.
        }
        // Exact unless events were lost.
        long firstVersion = context.reader().firstVersion(id, key, watermark);
        return firstVersion < 0 ? 0 : lastVersion - firstVersion + 1;
    }

    /** Returns true if a trim after the watermark may already show in the stream catalogue. */
    private boolean isTrimmedSince(ReadContext context) throws IOException {
        EventReader reader = context.reader();
        long now = reader.watermark(context.node().partitioning().partitionOf(key));
        return now != watermark
                && context.node().features().contains(FormatFeatures.EXPIRED)
                && reader.firstVersion(id, key, now) != reader.firstVersion(id, key, watermark);
    }

    /** Maps the first event in the given scan order; the result is empty if the stream is empty. */
    public <T> Optional<T> mapFirstEvent(
            ScanRange order, EventReader reader, Function<EventView, @Nullable T> mapper)
            throws IOException {
        return FirstEventReader.readFromStream(reader, id, key, order, watermark, mapper);
    }
}
