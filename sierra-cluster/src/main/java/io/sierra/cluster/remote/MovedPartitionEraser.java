package io.sierra.cluster.remote;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases event data in the leftover local logs of partitions that have moved to other nodes. Such
 * logs receive no more entries, so their tombstones (erasure records) are fetched from the current
 * replicas. The same is done for a replica that cannot catch up because its disk is full, or that
 * has lost tombstones.
 */
public final class MovedPartitionEraser {
    private static final Logger LOG = LoggerFactory.getLogger(MovedPartitionEraser.class);

    private final StoreEngine store;
    private final PartitionMetadataCache known;
    private final NodeReader reader;
    private final RemoteReadClient others;

    /** By bucket id. A reopened bucket has lost the tombstones that are not in its log. */
    private final Map<Integer, Progress> progress = new ConcurrentHashMap<>();

    /**
     * By partition id: the version of the next tombstone to fetch for a former replica, and for a
     * replica whose disk is full.
     */
    private record Progress(
            BucketStore bucket,
            Map<Integer, Long> followed,
            Map<Integer, Long> appliedAhead,
            LostTombstoneFetcher lost) {}

    public MovedPartitionEraser(StoreEngine store, RemoteReadManager remote) {
        this.store = store;
        this.others = remote.client();
        this.known = remote.metadataCache();
        this.reader = remote.reader().withoutRetries();
    }

    private Progress progressOf(BucketStore bucket) {
        return progress.compute(
                bucket.bucketId(),
                (_, last) ->
                        last != null && last.bucket.equals(bucket)
                                ? last
                                : new Progress(
                                        bucket,
                                        new ConcurrentHashMap<>(),
                                        new ConcurrentHashMap<>(),
                                        new LostTombstoneFetcher(bucket, store.reader(), others)));
    }

    /** Returns true if the store has any events of a partition, committed or not. */
    public boolean hasEvents(int partitionId) {
        return bucketOf(partitionId).state() instanceof Bucket.Open(BucketStore open)
                && open.hasEvents(partitionId);
    }

    private Bucket bucketOf(int partitionId) {
        return store.buckets().get(store.partitioning().bucketOf(partitionId));
    }

    /** Fetches and applies new tombstones for all affected partitions. Blocks on other nodes. */
    public void fetchAndApplyTombstones() {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            try {
                if (hasEvents(id) && known.isEndKnown(id) && !known.isLocalVoter(id)) {
                    fetchAndApplyTombstones(id, reader.watermark(id));
                } else if (hasEvents(id)
                        && !reader.isLocal(id)
                        && !known.offlineReplicaRoutes().isOffline(id)
                        && bucketOf(id).store().readOnlyReason() != null) {
                    applyAhead(id);
                }
                applyLostTombstones(id);
            } catch (IOException e) {
                LOG.debug("cannot fetch the tombstones of partition {}: {}", id, e.toString());
            }
        }
    }

    /** Applies the tombstones in a replica's accepted losses; throws if some may remain. */
    public void applyLostTombstones(int partitionId) throws IOException {
        if (hasEvents(partitionId)
                && known.isLocalVoter(partitionId)
                && FormatFeatures.hasTombstones(store.features())) {
            BucketStore bucket = bucketOf(partitionId).store();
            if (bucket.replicatedLogs().mayHaveDataLoss(partitionId)) {
                progressOf(bucket).lost.fetch(partitionId, known.holdersOf(partitionId));
            }
        }
    }

    /** Applies the committed tombstones beyond the local log, which may free disk space. */
    private void applyAhead(int partitionId) throws IOException {
        BucketStore bucket = bucketOf(partitionId).store();
        PartitionKey key = Tombstone.partitionKeyOf(partitionId);
        long inLog =
                store.reader()
                                .streamVersion(
                                        Tombstone.STREAM,
                                        key,
                                        store.reader().watermark(partitionId))
                        + 1;
        long first = Math.max(inLog, progressOf(bucket).appliedAhead.getOrDefault(partitionId, 0L));
        var _ =
                reader.scanStream(
                        Tombstone.STREAM,
                        key,
                        new ScanRange(first, Long.MAX_VALUE, /* isBackwards= */ false),
                        Long.MAX_VALUE,
                        reader.watermark(partitionId),
                        tombstone -> {
                            bucket.applyTombstoneEarly(
                                    partitionId,
                                    tombstone.streamVersion(),
                                    tombstone.timestampNanos(),
                                    payloadOf(tombstone));
                            progressOf(bucket)
                                    .appliedAhead
                                    .put(partitionId, tombstone.streamVersion() + 1);
                            return !bucket.hasTooManyTombstones();
                        });
    }

    /**
     * Fetches and applies new tombstones for one partition that the store {@link #hasEvents}.
     * Fetches only as many as fit into the heap, because a joining member lacks every tombstone
     * ever written.
     *
     * @param end exclusive end of the committed sequences to search for tombstones
     * @throws IOException if tombstones before {@code end} may remain unapplied
     */
    public void fetchAndApplyTombstones(int partitionId, long end) throws IOException {
        BucketStore bucket = bucketOf(partitionId).store();
        long first =
                Math.max(
                        progressOf(bucket).followed.getOrDefault(partitionId, 0L),
                        bucket.firstUncompactedTombstone(partitionId));
        List<String> obstacles = new ArrayList<>();
        var _ =
                reader.scanStream(
                        Tombstone.STREAM,
                        Tombstone.partitionKeyOf(partitionId),
                        new ScanRange(first, Long.MAX_VALUE, /* isBackwards= */ false),
                        Long.MAX_VALUE,
                        end,
                        event -> {
                            obstacleIn(bucket)
                                    .ifPresentOrElse(obstacles::add, () -> follow(event, bucket));
                            return obstacles.isEmpty();
                        });
        if (!obstacles.isEmpty()) {
            throw new IOException("cannot apply tombstones: " + obstacles.getFirst());
        }
    }

    private Optional<String> obstacleIn(BucketStore bucket) {
        // Files must not change until the store has adopted the feature from the other nodes.
        if (!FormatFeatures.hasTombstones(store.features())) {
            return Optional.of("this node has not received the store feature that enables them");
        }
        return bucket.hasSpilledTombstones()
                ? Optional.of("compaction must first make room in this node's heap")
                : Optional.empty();
    }

    private void follow(EventView tombstone, BucketStore bucket) {
        int partitionId = tombstone.partitionId();

        bucket.applyTombstoneToRemovedReplica(
                partitionId,
                tombstone.streamVersion(),
                tombstone.timestampNanos(),
                payloadOf(tombstone),
                known.commonEnd(partitionId, Long.MAX_VALUE));
        progressOf(bucket).followed.merge(partitionId, tombstone.streamVersion() + 1, Math::max);
    }
}
