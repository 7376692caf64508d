package io.sierra.backup.repair;

import io.sierra.backup.BackupListener;
import io.sierra.backup.restore.ColdStorageMover;
import io.sierra.backup.restore.RestoreDirectory;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.compaction.CompactionCheckpoint;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.offline.OfflineLogReader;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;

/**
 * Removes the contents of erased events from a repaired segment before it moves to cold storage.
 * The repair may have brought them back, because it copies bytes from a backup that can be older
 * than the erasure. The server applies all tombstones (deletion records) again after a repair,
 * including those that this class omits.
 */
final class RepairedSegmentEraser implements ColdStorageMover.Eraser {
    /** Limits the tombstones to about a quarter of the heap. */
    private static final int HEAP_BYTES_PER_TOMBSTONE = 2_048;

    private final StoreFiles store;
    private final BackupListener listener;
    private final Supplier<StoreFiles> repairedView;
    private final List<IntToLongFunction> firstPendingByBucket = new ArrayList<>();
    private final Map<Integer, TombstoneSet> erasuresByBucket = new HashMap<>();

    /** Call before the repair deletes the compaction checkpoints. */
    RepairedSegmentEraser(
            StoreFiles store, Supplier<StoreFiles> repairedView, BackupListener listener) {
        this.store = store;
        this.listener = listener;
        this.repairedView = repairedView;
        if (has(FormatFeatures.ERASURES)) {
            for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
                firstPendingByBucket.add(
                        CompactionCheckpoint.readFirstPendingTombstones(store.device(), bucketId));
            }
        }
    }

    @Override
    public boolean applyTo(SegmentId segment) throws IOException {
        if (has(FormatFeatures.ERASURES)) {
            SegmentEraser eraser =
                    new SegmentEraser(
                            segment,
                            erasuresOf(segment.bucketId())::isErased,
                            /* isObsolete= */ _ -> false);
            long dataEnd = store.dataEndOffset(segment);
            if (eraser.needsRewrite(store.device().openForReading(segment.dataFile()), dataEnd)) {
                long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
                RestoreDirectory.rewrite(store.device(), segment, dataEnd, eraser, nowNanos);
            }
        }
        return true;
    }

    private TombstoneSet erasuresOf(int bucketId) throws IOException {
        TombstoneSet erasures = erasuresByBucket.get(bucketId);
        if (erasures == null) {
            erasures = load(repairedView.get(), bucketId);
            erasuresByBucket.put(bucketId, erasures);
        }
        return erasures;
    }

    /** Prefers the newest erasures, which a backup is least likely to reflect. */
    private TombstoneSet load(StoreFiles view, int bucketId) throws IOException {
        long limit =
                HeapBudgetPlan.CURRENT.heapBytes()
                        / HEAP_BYTES_PER_TOMBSTONE
                        / store.metadata().bucketCount();
        IntToLongFunction firstPending = firstPendingByBucket.get(bucketId);
        TombstoneSet erasures = new TombstoneSet();
        long omitted = 0;
        for (SegmentFile segment : view.segments(bucketId).reversed()) {
            if (!segment.hasFrames()) {
                continue;
            }
            boolean isCommitted = isCommitted(view, segment);
            for (Tombstone tombstone : OfflineLogReader.tombstonesIn(view, segment)) {
                if (tombstone.expiry() != null) {
                    continue;
                }
                boolean wasApplied =
                        tombstone.number() < firstPending.applyAsLong(tombstone.partitionId());
                if ((isCommitted || wasApplied) && erasures.inMemoryCount() < limit) {
                    erasures.add(tombstone);
                } else {
                    omitted++;
                }
            }
        }
        if (omitted > 0) {
            listener.onWarning(
                    "bucket %d: the repair leaves %,d erasures to the server, so their events may be in cold storage until its next compaction"
                            .formatted(bucketId, omitted));
        }
        return erasures;
    }

    /** On a replica, only the next checkpoint proves that a segment's entries are committed. */
    private boolean isCommitted(StoreFiles view, SegmentFile segment) throws IOException {
        return !has(FormatFeatures.REPLICAS)
                || (segment.dataEnd() != SegmentFile.UNKNOWN_END
                        && view.checkpoint(segment.id().next()).isPresent());
    }

    private boolean has(String feature) {
        return store.metadata().features().contains(feature);
    }
}
