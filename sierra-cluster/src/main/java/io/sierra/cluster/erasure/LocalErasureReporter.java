package io.sierra.cluster.erasure;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reports how far this node has got in removing erased event data from its files. It never reports
 * completion while an unavailable partition may hide a pending erasure.
 */
public final class LocalErasureReporter {
    private LocalErasureReporter() {}

    /**
     * Returns the erasure progress of a store.
     *
     * @param streamId the stream whose erasures to report; null for all streams
     * @throws IOException if no erasure is known to be pending, but an unavailable partition may
     *     have one
     */
    public static EraseStatus erasureStatus(StoreEngine store, @Nullable StreamId streamId)
            throws IOException {
        // Check availability first: a bucket that opens in between adds its tombstones.
        String uncertainty =
                FormatFeatures.hasTombstones(store.features())
                        ? uncertainty(store, streamId)
                        : null;
        EraseStatus status = store.eraseStatus(streamId);
        if (uncertainty != null && status.waiting() == 0) {
            throw new IOException(uncertainty);
        }
        return status;
    }

    private static @Nullable String uncertainty(StoreEngine store, @Nullable StreamId streamId)
            throws IOException {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            String reason = offlineReason(store, id);
            if (reason != null && (streamId == null || mayHave(store, id, streamId))) {
                return reason;
            }
        }
        return null;
    }

    /** Returns a message that explains why a partition is unavailable; null if it is available. */
    static @Nullable String offlineReason(StoreEngine store, int partitionId) {
        return switch (store.failureOf(partitionId)) {
            case null -> null;
            case Failure.PartitionFailed(_, String reason) ->
                    "partition %d is offline: %s. In a cluster, `sierradb cluster status` gives the next step."
                                    .formatted(partitionId, reason)
                            + " Otherwise, run `sierradb verify` to list the lost events, and see"
                            + " docs/operate/corruption.md";
            default -> "partition %d is not available yet".formatted(partitionId);
        };
    }

    /** Returns true if an unavailable partition, with incomplete indexes, may hold the stream. */
    private static boolean mayHave(StoreEngine store, int partitionId, StreamId streamId)
            throws IOException {
        if (store.partitioning().partitionOf(store.partitionKeyRule().keyOf(streamId))
                        == partitionId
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

    private static boolean isIndexed(StoreEngine store, int partitionId, StreamId streamId)
            throws IOException {
        StreamKey key = StreamKey.of(streamId, partitionId);
        Bucket bucket = store.buckets().get(store.partitioning().bucketOf(partitionId));
        return bucket.state() instanceof Bucket.Open(BucketStore open)
                && open.reader().lastVersionUpTo(key, Long.MAX_VALUE, new FoundEvent()) >= 0;
    }
}
