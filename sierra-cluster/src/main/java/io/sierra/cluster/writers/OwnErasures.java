package io.sierra.cluster.writers;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.read.StreamKey;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Tells how far a store has carried out erasures, and never 0 of orders that it cannot read. */
final class OwnErasures {
    private OwnErasures() {}

    /**
     * Status of a store.
     *
     * @param streamId whose erasures count; null for all
     * @throws IOException if none is known to wait, but some may; the message says why
     */
    static EraseStatus of(EventStore store, @Nullable StreamId streamId) throws IOException {
        // First, since a bucket that opens meanwhile brings its orders.
        String doubt = Features.hasOrders(store.features()) ? doubt(store, streamId) : null;
        EraseStatus status = store.eraseStatus(streamId);
        if (doubt != null && status.waiting() == 0) {
            throw new IOException(doubt);
        }
        return status;
    }

    private static @Nullable String doubt(EventStore store, @Nullable StreamId streamId)
            throws IOException {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            String reason = outOfService(store, id);
            if (reason != null && (streamId == null || mayHave(store, id, streamId))) {
                return reason;
            }
        }
        return null;
    }

    /** Reason why a partition is not served, for people; null if it is. */
    static @Nullable String outOfService(EventStore store, int partitionId) {
        return switch (store.failureOf(partitionId)) {
            case null -> null;
            case Failure.PartitionFailed(_, String reason) ->
                    "partition %d is offline: %s. Run `sierradb verify` to list the lost events,"
                                    .formatted(partitionId, reason)
                            + " and see docs/operate/corruption.md to recover them";
            default -> "partition %d is not available yet".formatted(partitionId);
        };
    }

    /** Whether a partition that is out of service may have a stream: its indexes lack events. */
    private static boolean mayHave(EventStore store, int partitionId, StreamId streamId)
            throws IOException {
        if (store.partitioning().partitionOf(store.partitionKeyOf(streamId)) == partitionId
                || isIndexed(store, partitionId, streamId)) {
            return true;
        }
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            if (isIndexed(store, id, streamId)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isIndexed(EventStore store, int partitionId, StreamId streamId)
            throws IOException {
        StreamKey key = StreamKey.of(streamId, partitionId);
        Bucket bucket = store.buckets().get(store.partitioning().bucketOf(partitionId));
        return bucket.state() instanceof Bucket.Open(BucketStore open)
                && open.reader().lastVersionUpTo(key, Long.MAX_VALUE, new FoundEvent()) >= 0;
    }
}
