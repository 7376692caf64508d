package io.sierra.storage.bucket;

import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Rebuilds the indexes of a bucket's sealed segments from their frames. The store must not be open.
 *
 * <p>It may be interrupted at any time: each file of an index is replaced as a whole, and lost
 * entries that an index leaves out are noted in {@code damage.json} first. Notes of damage that is
 * gone are dropped when all segments have been read.
 */
public final class Reindex implements AutoCloseable {
    private final Map<Integer, PartitionLog> logs = new HashMap<>();
    private final Device device;
    private final int bucketId;
    private final MappingCache mappings;
    private final DamageNotes notes;
    private final IndexFiles indexes;

    /**
     * Begins with a bucket: deletes its catalogue.
     *
     * @param partitionIds of the bucket
     */
    public Reindex(Device device, UUID storeId, int bucketId, Collection<Integer> partitionIds)
            throws IOException {
        partitionIds.forEach(id -> logs.put(id, new PartitionLog(id, _ -> {})));
        mappings = new MappingCache(device, /* maxMappings= */ 1);
        notes = DamageNotes.read(device, bucketId, partitionIds);
        BucketFiles files =
                new BucketFiles(
                        device,
                        mappings,
                        storeId,
                        /* segmentSizeBytes= */ 0,
                        SegmentLengths.DEFAULT,
                        Runnable::run,
                        InstantSource.system(),
                        FeatureGate.OPEN,
                        new SplittableRandom(), // writes no frames
                        /* eraseDelayMillis= */ 0);
        indexes =
                new IndexFiles(
                        device,
                        mappings,
                        SegmentId.bucketDirectory(bucketId),
                        new SealedSegments(files, bucketId, logs, notes));

        Catalogue.delete(device, bucketId);
        this.device = device;
        this.bucketId = bucketId;
    }

    /** Rebuilds the index of a sealed segment. */
    public void rebuild(int segmentNumber) throws IOException {
        indexes.rebuild(segmentNumber);
    }

    /** Deletes some runs; their segments need indexes of their own then. */
    public void deleteRuns(Predicate<SegmentRange> isWanted) throws IOException {
        indexes.deleteRuns(isWanted);
    }

    /** Deletes the runs and drops notes of damage that is gone, when all segments are rebuilt. */
    public void finish() throws IOException {
        indexes.deleteRuns();
        // Of the open segment: the next start reads all of it, and finds any damage there.
        IndexFiles.deleteParts(device, SegmentId.bucketDirectory(bucketId));
        if (!notes.areLost()) { // lost ones may have been about the newest segment, too
            notes.keepOnly(damages().keySet());
            notes.save();
        }
    }

    /** Partitions of which something is lost in the segments that were read, and why. */
    public Map<Integer, String> damages() {
        Map<Integer, String> damages = new TreeMap<>();
        logs.forEach((id, log) -> {
            String damage = log.damage();
            if (damage != null) {
                damages.put(id, damage);
            }
        });
        return damages;
    }

    @Override
    public void close() {
        mappings.close();
    }
}
