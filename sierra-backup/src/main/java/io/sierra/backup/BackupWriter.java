package io.sierra.backup;

import io.sierra.backup.BackupManifest.PartitionEnd;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.LostEntries;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes the events that a backup reads from a server over the network into segment files in the
 * backup target (the directory that holds the backups). Uses one {@link BucketBackupWriter} per
 * bucket.
 */
public final class BackupWriter implements BackupEventSink.Appender, Closeable {
    private final BackupTarget target;
    private final StoreMetadata store;
    private final long nowMillis;
    private final BackupListener listener;
    private final List<BucketBackupWriter> buckets = new ArrayList<>();

    /** Each partition's last event; null if the buckets must search their segments for it. */
    private @Nullable Map<Integer, LastEvent> lastEvents;

    public BackupWriter(
            BackupTarget target, StoreMetadata store, long nowMillis, BackupListener listener) {
        this.target = target;
        this.store = store;
        this.nowMillis = nowMillis;
        this.listener = listener;
    }

    /** Creates a writer that continues all segments of a base. */
    public static BackupWriter resumeFrom(BackupTarget target, BackupManifest base, long nowMillis)
            throws IOException {
        BackupWriter writer =
                new BackupWriter(target, base.store(), nowMillis, BackupListener.NONE);
        for (int id = 0; id < base.store().bucketCount(); id++) {
            writer.addBucket(base.segmentsOf(id)).sealIfCorrupt(new BackupPositions(base));
        }
        return writer;
    }

    /**
     * Takes the last events of the reused base from its checkpoint. The search for the last event
     * of an idle partition could otherwise read the whole base.
     */
    public void copyLastEventsFrom(BackupPositions base) {
        Map<Integer, LastEvent> known = new HashMap<>();
        for (int id = 0; id < store.partitionCount(); id++) {
            LastEvent last = base.lastEventOf(id);
            if (last != null) {
                known.put(id, last);
            }
        }
        lastEvents = known;
    }

    BucketBackupWriter addBucket(List<SegmentCopy> earlier) throws IOException {
        buckets.add(
                new BucketBackupWriter(
                        target, store, buckets.size(), earlier, nowMillis, listener));
        return buckets.getLast();
    }

    private BucketBackupWriter bucketOf(int partitionId) {
        return buckets.get(partitionId % buckets.size());
    }

    @Override
    public long endSequenceOf(int partitionId) {
        return bucketOf(partitionId).endOf(partitionId);
    }

    @Override
    public @Nullable LastEvent lastEventOf(int partitionId) throws IOException {
        return lastEvents == null
                ? bucketOf(partitionId).lastEventOf(partitionId)
                : lastEvents.get(partitionId);
    }

    @Override
    public void addTransaction(
            int partitionId, List<EventBackup.Event> transaction, long[] timestampsNanos)
            throws IOException {
        bucketOf(partitionId).add(partitionId, transaction, timestampsNanos);
        if (lastEvents != null) {
            lastEvents.put(partitionId, LastEvent.of(transaction));
        }
    }

    @Override
    public void addExpiredRange(
            int partitionId, long endSequence, List<LostEntries.Versions> lastVersions)
            throws IOException {
        bucketOf(partitionId).addHole(FrameKind.GONE, partitionId, endSequence, lastVersions);
    }

    @Override
    public void addLostRange(int partitionId, long endSequence, List<LostEntries.Versions> versions)
            throws IOException {
        bucketOf(partitionId).addHole(FrameKind.LOST, partitionId, endSequence, versions);
    }

    @Override
    public void recordTombstone(int partitionId, EventBackup.Event tombstone) throws IOException {
        bucketOf(partitionId).addLaterTombstone(partitionId, tombstone);
    }

    /** Completes a base that ends with a delta. */
    public Backup.Result finish(DeltaHeader last) throws IOException {
        return finish(
                last.baseId(),
                last.extend(store),
                () -> Instant.ofEpochMilli(last.millis()),
                last.isOfOneInstant(),
                last.lagging());
    }

    /** Makes the segments durable. The caller commits the backup by writing the manifest. */
    Backup.Result finish(
            String id,
            StoreMetadata meta,
            InstantSource clock,
            boolean isOfOneInstant,
            Set<Integer> lagging)
            throws IOException {
        List<SegmentCopy> copies = new ArrayList<>();
        int copiedFiles = 0;
        long copiedBytes = 0;
        for (BucketBackupWriter bucket : buckets) {
            copies.addAll(bucket.finish());
            copiedFiles += bucket.copiedFiles();
            copiedBytes += bucket.copiedBytes();
        }
        List<PartitionEnd> partitions = new ArrayList<>();
        for (int partitionId = 0; partitionId < store.partitionCount(); partitionId++) {
            long end = endSequenceOf(partitionId);
            if (end > 0) {
                partitions.add(PartitionEnd.of(partitionId, end));
            }
        }
        BackupManifest manifest =
                BackupManifest.of(
                        id, meta, clock.instant().toString(), isOfOneInstant, copies, partitions);
        return new Backup.Result(
                lagging.isEmpty() ? manifest : manifest.withLaggingPartitions(),
                copiedFiles,
                copiedBytes,
                /* omittedEntries= */ 0);
    }

    @Override
    public void close() throws IOException {
        for (BucketBackupWriter bucket : buckets) {
            bucket.close();
        }
    }
}
