package io.sierra.storage.backup;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryOrders;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Orders to expire that came after the restored backup. They are given again in the restored store,
 * for the events that it has: as they stand, they would name versions and sequences that its next
 * appends get. So its log has an order for all that is gone, and tells where lives begin.
 */
final class LaterExpiries {

    /** Orders that share a sync. */
    private static final int BATCH_ORDERS = 1_000;

    private record Stream(int partitionId, StreamId id, PartitionKey key) {}

    /** Version before which a stream's events go, or all of them with its life. */
    private record Trim(long beforeVersion, boolean isAll) {
        Trim and(Trim other) {
            return new Trim(Math.max(beforeVersion, other.beforeVersion), isAll || other.isAll);
        }
    }

    private final Map<Stream, Trim> trims = new LinkedHashMap<>();
    private final List<Erasure> prefixes = new ArrayList<>();
    private final List<CompletableFuture<AppendResult>> underWay = new ArrayList<>();
    private int given;

    /**
     * Takes an order; those of a partition come oldest first.
     *
     * @param key of the stream that it trims; null if it is for a prefix
     */
    void add(Erasure order, @Nullable PartitionKey key) {
        if (order.expiry() instanceof Expiry.Trim trim) {
            // Groups and processors drop old positions for newer ones, which are not restored.
            if (trim.isAll() || order.streamId().utf8()[0] != '$') {
                trims.merge(
                        new Stream(
                                order.partitionId(), order.streamId(), Objects.requireNonNull(key)),
                        new Trim(order.lastVersion() + 1, trim.isAll()),
                        Trim::and);
            }
        } else {
            prefixes.add(order);
        }
    }

    boolean isEmpty() {
        return trims.isEmpty() && prefixes.isEmpty();
    }

    /**
     * Gives the orders, except in partitions that are out of service.
     *
     * @param device with all of a store that has these settings
     * @return number of those that concern its events
     */
    int giveIn(Device device, MetaFile meta) throws IOException {
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(meta.partitionCount(), meta.bucketCount())
                        .withSegmentSizeBytes(meta.segmentSizeBytes());
        try (EventStore store = EventStore.open(device, options)) {
            long[] ends = store.reader().watermarks(meta.partitioning());
            for (Map.Entry<Stream, Trim> trim : trims.entrySet()) {
                Stream stream = trim.getKey();
                if (store.failureOf(stream.partitionId()) == null) {
                    EraseOrder order =
                            orderOf(
                                    stream,
                                    trim.getValue(),
                                    store.reader(),
                                    ends[stream.partitionId()]);
                    if (order != null) {
                        give(store, stream.partitionId(), order.event());
                    }
                }
            }
            for (Erasure order : prefixes) {
                int id = order.partitionId();
                long end = Math.min(order.lastSequence() + 1, ends[id]);
                if (order.expiry() instanceof Expiry.Prefix(String prefix, List<String> except)
                        && order.firstSequence() < end
                        && store.failureOf(id) == null) {
                    give(
                            store,
                            id,
                            ExpiryOrders.prefix(id, prefix, except, order.firstSequence(), end));
                }
            }
            awaitAnswers();
        }
        return given;
    }

    private static @Nullable EraseOrder orderOf(
            Stream stream, Trim trim, EventReader reader, long end) throws IOException {
        if (trim.isAll()) {
            return ExpiryOrders.trimAll(
                    reader,
                    stream.partitionId(),
                    stream.id(),
                    stream.key(),
                    end,
                    /* id= */ null,
                    /* user= */ null);
        }
        long before = trim.beforeVersion();
        if (stream.id().toString().endsWith(Expiry.SNAPSHOTS_SUFFIX)) {
            // The newest snapshot here may be all that is left of the stream's beginning.
            before = Math.min(before, reader.streamVersion(stream.id(), stream.key(), end));
        }
        return before <= 0
                ? null
                : ExpiryOrders.trim(
                        reader,
                        stream.partitionId(),
                        stream.id(),
                        stream.key(),
                        end,
                        before,
                        /* id= */ null,
                        /* user= */ null);
    }

    private void give(EventStore store, int partitionId, NewEvent order) throws IOException {
        underWay.add(store.appendAsync(Erasure.keyOf(partitionId), List.of(order)));
        given++;
        if (underWay.size() == BATCH_ORDERS) {
            awaitAnswers();
        }
    }

    private void awaitAnswers() throws IOException {
        for (CompletableFuture<AppendResult> answer : underWay) {
            if (answer.join() instanceof AppendResult.Refused(Failure failure)) {
                throw new IOException(
                        "an order to expire that came after the backup cannot be stored: "
                                + failure);
            }
        }
        underWay.clear();
    }
}
