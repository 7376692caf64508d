package io.sierra.storage.repair;

import io.sierra.storage.Features;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.internal.restore.ColdStorageMover;
import io.sierra.storage.backup.internal.restore.RestoreDirectory;
import io.sierra.storage.bucket.EraseNotes;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.internal.HeapPlan;
import io.sierra.storage.offline.internal.OfflineLogReader;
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
 * Repeats the store's erasures in a segment before a repair moves that segment to cold storage,
 * because the backup may predate them. The server applies all tombstones again after a repair,
 * including those that this class omits.
 */
final class RepairEraser implements ColdStorageMover.Eraser {
    /** Limits the tombstones to about a quarter of the heap. */
    private static final int HEAP_BYTES_PER_TOMBSTONE = 2_048;

    private final StoreFiles store;
    private final BackupListener listener;
    private final Supplier<StoreFiles> repairedView;
    private final List<IntToLongFunction> firstPendingByBucket = new ArrayList<>();
    private final Map<Integer, Erasures> erasuresByBucket = new HashMap<>();

    /** Call before the repair deletes the compaction checkpoints. */
    RepairEraser(StoreFiles store, Supplier<StoreFiles> repairedView, BackupListener listener) {
        this.store = store;
        this.listener = listener;
        this.repairedView = repairedView;
        if (has(Features.ERASURES)) {
            for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
                firstPendingByBucket.add(EraseNotes.firstPendingIn(store.device(), bucketId));
            }
        }
    }

    @Override
    public boolean applyTo(SegmentId segment) throws IOException {
        if (has(Features.ERASURES)) {
            SegmentEraser eraser =
                    new SegmentEraser(
                            segment,
                            erasuresOf(segment.bucketId())::erase,
                            /* isObsolete= */ _ -> false);
            long dataEnd = store.dataEnd(segment);
            if (eraser.isNeeded(store.device().openForReading(segment.dataFile()), dataEnd)) {
                long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
                RestoreDirectory.rewrite(store.device(), segment, dataEnd, eraser, nowNanos);
            }
        }
        return true;
    }

    private Erasures erasuresOf(int bucketId) throws IOException {
        Erasures erasures = erasuresByBucket.get(bucketId);
        if (erasures == null) {
            erasures = load(repairedView.get(), bucketId);
            erasuresByBucket.put(bucketId, erasures);
        }
        return erasures;
    }

    /** Prefers the newest erasures, which a backup is least likely to reflect. */
    private Erasures load(StoreFiles view, int bucketId) throws IOException {
        long limit =
                HeapPlan.CURRENT.heapBytes()
                        / HEAP_BYTES_PER_TOMBSTONE
                        / store.meta().bucketCount();
        IntToLongFunction firstPending = firstPendingByBucket.get(bucketId);
        Erasures erasures = new Erasures();
        long omitted = 0;
        for (SegmentFile segment : view.segments(bucketId).reversed()) {
            if (!segment.hasFrames()) {
                continue;
            }
            boolean isCommitted = isCommitted(view, segment);
            for (Erasure tombstone : OfflineLogReader.tombstonesIn(view, segment)) {
                if (tombstone.expiry() != null) {
                    continue;
                }
                boolean wasApplied =
                        tombstone.number() < firstPending.applyAsLong(tombstone.partitionId());
                if ((isCommitted || wasApplied) && erasures.count() < limit) {
                    erasures.add(tombstone);
                } else {
                    omitted++;
                }
            }
        }
        if (omitted > 0) {
            listener.warning(
                    "bucket %d: the repair leaves %,d erasures to the server, so their events may be in cold storage until its next compaction"
                            .formatted(bucketId, omitted));
        }
        return erasures;
    }

    /** On a replica, only the next checkpoint proves that a segment's entries are committed. */
    private boolean isCommitted(StoreFiles view, SegmentFile segment) throws IOException {
        return !has(Features.REPLICAS)
                || (segment.dataEnd() != SegmentFile.UNKNOWN_END
                        && view.checkpoint(segment.id().next()).isPresent());
    }

    private boolean has(String feature) {
        return store.meta().features().contains(feature);
    }
}
