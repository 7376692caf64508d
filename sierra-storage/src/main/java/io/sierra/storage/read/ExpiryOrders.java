package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.internal.SnapshotStreams;
import io.sierra.storage.internal.TrimDetails;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Makes the orders that let events expire, see {@link Expiry}. */
public final class ExpiryOrders {
    private ExpiryOrders() {}

    /**
     * Order for the oldest events of a stream.
     *
     * @param watermark of the stream's partition
     * @param beforeVersion first one that stays
     * @param id of the order; null if the store is to choose one
     * @param user who gives it; null if users have no names
     * @return null if there is no such event
     */
    public static @Nullable EraseOrder trim(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            long beforeVersion,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        Erasure order =
                beforeVersion <= 0
                        ? null
                        : EraseOrder.find(
                                reader,
                                partitionId,
                                streamId,
                                key,
                                watermark,
                                upTo(beforeVersion - 1),
                                new Expiry.Trim(/* isAll= */ false, /* snapshotsEnd= */ 0));
        return order == null
                ? null
                : EraseOrder.of(order, key, id, user, detailsOf(order, reader, key, watermark));
    }

    /**
     * Order that ends the life of a stream, and takes its snapshots. It may have no events to take:
     * they may have expired before.
     *
     * @return null if there is nothing to end: no event in this life, and no snapshot
     */
    public static @Nullable EraseOrder trimAll(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey key,
            long watermark,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        boolean hasSnapshots = hasSnapshots(reader, streamId, key, watermark);
        long last = reader.streamVersion(streamId, key, watermark);
        if (last < 0 || (!hasSnapshots && last < reader.lifeStart(streamId, key, watermark))) {
            return null;
        }
        Expiry expiry = new Expiry.Trim(/* isAll= */ true, hasSnapshots ? watermark : 0);
        Erasure left =
                EraseOrder.find(
                        reader,
                        partitionId,
                        streamId,
                        key,
                        watermark,
                        upTo(Long.MAX_VALUE),
                        expiry);
        Erasure order =
                new Erasure(
                        partitionId,
                        0,
                        0,
                        0,
                        streamId,
                        left == null ? last + 1 : left.firstVersion(),
                        last,
                        left == null ? watermark : left.firstSequence(),
                        left == null ? watermark - 1 : left.lastSequence(),
                        expiry);
        return EraseOrder.of(order, key, id, user, detailsOf(order, reader, key, watermark));
    }

    /** Finds the latest timestamp among the events that this trim and earlier ones remove. */
    private static TrimDetails detailsOf(
            Erasure trim, EventReader reader, PartitionKey key, long watermark) throws IOException {
        TrimDetails history = reader.trimHistory(trim.streamId(), key, watermark);
        long[] latest = {history.latestMillis()};
        EventVisitor raise =
                event -> {
                    latest[0] =
                            Math.max(
                                    latest[0],
                                    TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()));
                    return true;
                };
        // Timestamps usually ascend. After the last event, the selection skips older segments
        // unread.
        ScanRange rest =
                new ScanRange(trim.firstVersion(), trim.lastVersion(), /* isBackwards= */ true);
        long next = reader.scanStream(trim.streamId(), key, rest, /* count= */ 1, watermark, raise);
        while (next != ScanRange.NO_MORE) {
            rest = rest.from(next).selecting(new EventSelection(latest[0] + 1, Long.MAX_VALUE));
            next = reader.scanStream(trim.streamId(), key, rest, Long.MAX_VALUE, watermark, raise);
        }
        return new TrimDetails(latest[0], history.previousNumber(), /* isByAge= */ false);
    }

    private static boolean hasSnapshots(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        StreamId snapshots = SnapshotStreams.of(streamId);
        return snapshots != null
                && reader.scanStream(
                                snapshots,
                                key,
                                upTo(Long.MAX_VALUE),
                                /* count= */ 0,
                                watermark,
                                _ -> false)
                        != ScanRange.NO_MORE;
    }

    private static ScanRange upTo(long lastVersion) {
        return new ScanRange(0, lastVersion, /* isBackwards= */ false);
    }

    /**
     * Order for the events of all streams with a prefix, to be appended under {@link
     * Erasure#keyOf}.
     *
     * @param except see {@link Expiry.Prefix}
     * @param firstSequence 0, or the end of an earlier order for all of these streams
     * @param endSequence exclusive; of confirmed events
     */
    public static NewEvent prefix(
            int partitionId,
            String prefix,
            List<String> except,
            long firstSequence,
            long endSequence) {
        return prefix(partitionId, prefix, except, firstSequence, endSequence, TrimDetails.UNKNOWN);
    }

    /**
     * The same with the latest timestamp among the events that this tombstone and earlier ones for
     * the prefix remove.
     */
    public static NewEvent prefix(
            int partitionId,
            String prefix,
            List<String> except,
            long firstSequence,
            long endSequence,
            long latestMillis) {
        Erasure order =
                new Erasure(
                        partitionId,
                        0,
                        0,
                        0,
                        Erasure.STREAM,
                        0,
                        -1,
                        firstSequence,
                        endSequence - 1,
                        new Expiry.Prefix(prefix, except));
        return EraseOrder.of(
                        order,
                        Erasure.keyOf(partitionId),
                        /* id= */ null,
                        /* user= */ null,
                        new TrimDetails(
                                latestMillis, /* previousNumber= */ -1, /* isByAge= */ false))
                .event();
    }
}
