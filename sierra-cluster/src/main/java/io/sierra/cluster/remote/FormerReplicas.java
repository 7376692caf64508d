package io.sierra.cluster.remote;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of partitions that other nodes keep now. They stay on the disk, and their logs hear of
 * nothing any more, so their erasures are read from the others. The same is done for a replica that
 * cannot catch up because its disk is full.
 */
public final class FormerReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(FormerReplicas.class);

    private final EventStore store;
    private final KnownPartitions known;
    private final EventReader reader;

    /** Number of the first order that this process has not followed, by partition id. */
    private final AtomicLongArray followed;

    /** The same for tombstones that were applied ahead of the log. */
    private final AtomicLongArray appliedAhead;

    /** Copies in this store, of partitions that others are asked about. */
    public FormerReplicas(EventStore store, RemotePartitions remote) {
        this.store = store;
        this.known = remote.known();
        this.reader = remote.reader().withoutRetries();
        this.appliedAhead = new AtomicLongArray(store.partitioning().partitionCount());
        this.followed = new AtomicLongArray(store.partitioning().partitionCount());
    }

    /** Whether the store has events of a partition, confirmed or not. */
    public boolean has(int partitionId) {
        return bucketOf(partitionId).state() instanceof Bucket.Open(BucketStore open)
                && open.hasEvents(partitionId);
    }

    private Bucket bucketOf(int partitionId) {
        return store.buckets().get(store.partitioning().bucketOf(partitionId));
    }

    /** Has erasures carried out that are new. Waits for other nodes. */
    public void followErasures() {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            try {
                if (has(id) && known.isKnown(id) && !known.isHere(id)) {
                    followErasures(id, reader.watermark(id));
                } else if (has(id)
                        && !reader.isNear(id)
                        && bucketOf(id).store().readOnlyReason() != null) {
                    applyAhead(id);
                }
            } catch (IOException e) {
                LOG.debug("the erasures of partition {} are not known: {}", id, e.toString());
            }
        }
    }

    /**
     * Applies the committed tombstones that follow the end of the local log, which may free the
     * disk.
     */
    private void applyAhead(int partitionId) throws IOException {
        BucketStore bucket = bucketOf(partitionId).store();
        PartitionKey key = Erasure.keyOf(partitionId);
        long inLog =
                store.reader()
                                .streamVersion(
                                        Erasure.STREAM, key, store.reader().watermark(partitionId))
                        + 1;
        long first = Math.max(inLog, appliedAhead.get(partitionId));
        var _ =
                reader.scanStream(
                        Erasure.STREAM,
                        key,
                        new ScanRange(first, Long.MAX_VALUE, /* isBackwards= */ false),
                        Long.MAX_VALUE,
                        reader.watermark(partitionId),
                        tombstone -> {
                            byte[] payload = new byte[tombstone.payloadLengthBytes()];
                            tombstone.copyPayload(payload, 0);
                            bucket.applyAhead(
                                    partitionId,
                                    tombstone.streamVersion(),
                                    tombstone.timestampNanos(),
                                    payload);
                            appliedAhead.set(partitionId, tombstone.streamVersion() + 1);
                            return !bucket.hasTooManyOrders();
                        });
    }

    /**
     * The same for one partition that the store {@link #has}.
     *
     * @param end exclusive, of the confirmed sequences among which orders are looked for
     * @throws IOException if there may be orders before that which are not followed
     */
    public void followErasures(int partitionId, long end) throws IOException {
        BucketStore bucket = bucketOf(partitionId).store();
        long first = Math.max(followed.get(partitionId), bucket.nextErasure(partitionId));
        // Files must not change before the store lists the feature, of which other nodes tell.
        boolean mayFollow = Features.hasOrders(store.features());
        List<Long> skipped = new ArrayList<>();
        var _ =
                reader.scanStream(
                        Erasure.STREAM,
                        Erasure.keyOf(partitionId),
                        new ScanRange(first, Long.MAX_VALUE, /* isBackwards= */ false),
                        Long.MAX_VALUE,
                        end,
                        event -> {
                            if (mayFollow) {
                                follow(event, bucket);
                            } else {
                                skipped.add(event.streamVersion());
                            }
                            return mayFollow;
                        });
        if (!skipped.isEmpty()) {
            throw new IOException("this node has not received the first tombstone yet");
        }
    }

    private void follow(EventView order, BucketStore bucket) {
        int partitionId = order.partitionId();
        byte[] payload = new byte[order.payloadLengthBytes()];
        order.copyPayload(payload, 0);
        bucket.follow(
                partitionId,
                order.streamVersion(),
                order.timestampNanos(),
                payload,
                known.commonEnd(partitionId, Long.MAX_VALUE));
        followed.accumulateAndGet(partitionId, order.streamVersion() + 1, Math::max);
    }
}
