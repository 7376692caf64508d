package io.sierra.storage.bucket;

import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.FormatFeatureGate;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Rebuilds the indexes of a bucket's sealed segments by reading the segment files. The store must
 * be closed.
 *
 * <p>The rebuild may be interrupted at any time: each index file is replaced atomically, and lost
 * entries are recorded in {@code damage.json} first. Records of corruption that no longer exists
 * are dropped once all segments have been read.
 */
public final class BucketReindexer implements AutoCloseable {
    private final Map<Integer, PartitionLog> logs = new HashMap<>();
    private final Device device;
    private final int bucketId;
    private final MappingCache mappings;
    private final BucketFiles files;
    private final CorruptionRecord corruptionRecord;
    private final SealedSegmentReplayer replayer;
    private final OfflineIndexFileManager indexes;

    /** Starts to reindex a bucket with the given partitions, and deletes its catalogue. */
    public BucketReindexer(
            Device device, UUID storeId, int bucketId, Collection<Integer> partitionIds)
            throws IOException {
        this(device, storeId, bucketId, partitionIds, _ -> {});
    }

    BucketReindexer(
            Device device,
            UUID storeId,
            int bucketId,
            Collection<Integer> partitionIds,
            Consumer<UncommittedEntry> observer)
            throws IOException {
        partitionIds.forEach(id -> logs.put(id, new PartitionLog(id, _ -> {})));
        mappings = new MappingCache(device, /* maxMappings= */ 1);
        corruptionRecord = CorruptionRecord.read(device, bucketId, partitionIds);
        files =
                new BucketFiles(
                        device,
                        mappings,
                        storeId,
                        /* segmentSizeBytes= */ 0,
                        SegmentSizeThresholds.DEFAULT,
                        Runnable::run,
                        InstantSource.system(),
                        FormatFeatureGate.OPEN,
                        new SecureRandom(),
                        /* eraseDelayMillis= */ 0);
        replayer = new SealedSegmentReplayer(files, bucketId, logs, corruptionRecord, observer);
        indexes =
                new OfflineIndexFileManager(
                        device, mappings, SegmentId.bucketDirectory(bucketId), replayer);

        Catalogue.delete(device, bucketId);
        this.device = device;
        this.bucketId = bucketId;
    }

    public void rebuild(int segmentNumber) throws IOException {
        indexes.rebuild(segmentNumber);
    }

    /** Like {@link #rebuild}, within a heap limit. May run concurrently for different segments. */
    void build(int segmentNumber, long heapBytes) throws IOException {
        indexes.build(
                segmentNumber,
                Math.clamp(
                        heapBytes / SegmentSizeThresholds.INDEX_BYTES_PER_EVENT,
                        1,
                        Integer.MAX_VALUE));
    }

    OfflineIndexFileManager indexes() {
        return indexes;
    }

    BucketFiles files() {
        return files;
    }

    /** Deletes the matching index runs. Their segments then need indexes of their own. */
    public void deleteMergedIndexes(Predicate<SegmentRange> isWanted) throws IOException {
        indexes.deleteMergedIndexes(isWanted);
    }

    /** Deletes all runs and outdated corruption records. Call after rebuilding every segment. */
    public void finish() throws IOException {
        indexes.deleteMergedIndexes(_ -> true);
        // Makes the next startup scan the whole open segment, and find any corruption there.
        OfflineIndexFileManager.deletePartIndexes(device, SegmentId.bucketDirectory(bucketId));
        if (!corruptionRecord
                .isUnparsable()) { // an unparsable record may also concern the newest segment
            corruptionRecord.retainOnly(corruptionByPartition().keySet());
            corruptionRecord.save();
        }
    }

    /** Returns the partitions that have lost entries in the rebuilt segments, with the reasons. */
    public Map<Integer, String> corruptionByPartition() {
        Map<Integer, String> corruptions = new TreeMap<>();
        logs.forEach((id, log) -> {
            String corruption = log.offlineReason();
            if (corruption != null) {
                corruptions.put(id, corruption);
            }
        });
        return corruptions;
    }

    /** Returns the rebuilt segments that have corrupt frames, even if no entry is lost. */
    public Set<Integer> corruptSegments() {
        return replayer.corruptSegments();
    }

    @Override
    public void close() {
        mappings.close();
    }
}
