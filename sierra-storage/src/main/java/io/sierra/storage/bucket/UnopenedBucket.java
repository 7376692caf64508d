package io.sierra.storage.bucket;

import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.catchup.SegmentEntryIndex;
import io.sierra.storage.compaction.SegmentCompressor;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * Indexes, compresses and archives the sealed segments of a bucket during a restore or a repair,
 * while no store has the bucket open. Different threads may work on different segments.
 */
public final class UnopenedBucket implements AutoCloseable {
    private final Device device;
    private final StoreMetadata store;
    private final int bucketId;
    private final BucketReindexer reindex;
    private final BucketArchiver archive;
    private final StreamKey users;
    private final Set<Integer> segmentsWithUsers = ConcurrentHashMap.newKeySet();
    private final Set<Integer> segmentsWithDeadlines = ConcurrentHashMap.newKeySet();

    /** Opens a bucket whose first {@code segmentCount} segments may be in cold storage. */
    public UnopenedBucket(Device device, StoreMetadata store, int bucketId, int segmentCount)
            throws IOException {
        this.device = device;
        this.store = store;
        this.bucketId = bucketId;
        this.users =
                StreamKey.of(
                        SystemStreams.USERS,
                        store.partitioning()
                                .partitionOf(SystemStreams.USERS.defaultPartitionKey()));
        this.reindex = startReindex();
        this.archive = new BucketArchiver(bucketId, reindex.files(), segmentCount);
    }

    private BucketReindexer startReindex() throws IOException {
        return new BucketReindexer(
                device,
                store.storeId(),
                bucketId,
                store.partitioning().partitionsOf(bucketId),
                this::observe);
    }

    private void observe(UncommittedEntry entry) {
        if (entry.hasDeadlineRecord()) {
            segmentsWithDeadlines.add(entry.segmentNumber());
        }
        if (entry.lastVersionOf(users.high(), users.low()) >= 0) {
            segmentsWithUsers.add(entry.segmentNumber());
        }
    }

    /** Builds the index of a segment whose successor exists. */
    public void buildIndex(int segmentNumber, long heapBytes) throws IOException {
        reindex.build(segmentNumber, heapBytes);
    }

    /** Returns true if an indexed segment has user accounts, which keep the segment local. */
    public boolean hasUserAccounts(int segmentNumber) {
        return segmentsWithUsers.contains(segmentNumber);
    }

    public boolean hasDeadlineRecords() {
        return !segmentsWithDeadlines.isEmpty();
    }

    public boolean hasDeadlineRecords(int segmentNumber) {
        return segmentsWithDeadlines.contains(segmentNumber);
    }

    /** Returns true if an indexed segment has a committed event of any of the streams. */
    public boolean containsAnyStream(int segmentNumber, Collection<StreamKey> streams)
            throws IOException {
        long[] keys =
                streams.stream()
                        .flatMapToLong(key -> LongStream.of(key.high(), key.low()))
                        .toArray();
        return reindex.indexes().containsAnyStream(segmentNumber, keys);
    }

    /** Returns the partitions' positions at the start of a segment. Throws if they are corrupt. */
    public List<SegmentCheckpoint.Position> checkpointOf(int segmentNumber) throws IOException {
        return SegmentEntryIndex.readCheckpointPositions(reindex.files(), bucketId, segmentNumber);
    }

    /** Describes the losses that {@link #buildIndex} has found. */
    public Collection<String> describeLosses() {
        return reindex.corruptionByPartition().values();
    }

    /** Returns true if {@link #buildIndex} has found that entries are lost. */
    public boolean hasLosses() {
        return !describeLosses().isEmpty();
    }

    /**
     * Indexes all sealed segments again, oldest first, so that each partition records its first
     * loss.
     *
     * @return the reason for each partition that is offline
     */
    public Map<Integer, String> reindexAllInOrder(int sealedCount) throws IOException {
        CorruptionRecord corruptionRecord = CorruptionRecord.read(device, bucketId, List.of());
        corruptionRecord.retainOnly(List.of());
        corruptionRecord.save();
        try (BucketReindexer ordered = startReindex()) {
            for (int number = 0; number < sealedCount; number++) {
                ordered.rebuild(number);
            }
            ordered.finish();
            return ordered.corruptionByPartition();
        }
    }

    /** Compresses a segment whose successor exists. Returns the failure, or an empty string. */
    public String compress(int segmentNumber, BooleanSupplier isCancelled) {
        // A compressor works on one segment at a time.
        SegmentCompressor compressor =
                new SegmentCompressor(
                        bucketId, reindex.files(), archive, /* onCorruptFrame= */ _ -> {});
        compressor.compress(segmentNumber, WritePace.PROMPT, isCancelled);
        return compressor.statusOf(segmentNumber).problem();
    }

    public BucketArchiver archiver() {
        return archive;
    }

    /** Renames a file over a segment's data file, and replaces any copy in cold storage. */
    public void replaceSegment(SegmentId segment, String path) throws IOException {
        try (BucketArchiver.SegmentLock _ =
                archive.lockSegment(segment.segmentNumber(), () -> false)) {
            ArchiveIntentLog.recordReplaceIntent(device, segment);
            device.rename(path, segment.dataFile());
            archive.afterCompaction(segment, () -> false);
        }
    }

    @Override
    public void close() {
        reindex.close();
    }
}
