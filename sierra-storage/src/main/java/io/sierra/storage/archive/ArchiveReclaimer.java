package io.sierra.storage.archive;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.BulkWriteGate;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Tells bulk writers whether the {@link Archiver} is worth waiting for. Thread-safe. */
final class ArchiveReclaimer implements BulkWriteGate.Reclaimer {
    private static final long NOT_EXHAUSTED = -1;

    private final BulkWriteGate gate;
    private final Supplier<List<BucketStore>> buckets;
    private final BooleanSupplier isWorking;
    private final Runnable startPass;

    /** The number of segments when space was short, and the archiver had nothing more to copy. */
    @Published private volatile long exhaustedAtSegments = NOT_EXHAUSTED;

    @Published private volatile boolean awaitsCompaction;

    ArchiveReclaimer(
            BulkWriteGate gate,
            Supplier<List<BucketStore>> buckets,
            BooleanSupplier isWorking,
            Runnable startPass) {
        this.gate = gate;
        this.buckets = buckets;
        this.isWorking = isWorking;
        this.startPass = startPass;
    }

    /** Records that a pass over this many segments found nothing to copy, though space is short. */
    void onExhausted(long segments) {
        exhaustedAtSegments = segments;
    }

    /** Records that only another pass can tell whether more segments can move. */
    void onPassNeeded() {
        exhaustedAtSegments = NOT_EXHAUSTED;
    }

    @Override
    public boolean canFreeSpace() {
        return isWorking.getAsBoolean()
                && (isPassNeeded()
                        || buckets.get().stream()
                                .anyMatch(bucket -> bucket.archive().hasPending()));
    }

    @Override
    public void wake() {
        if (isWorking.getAsBoolean() && (isPassNeeded() || hasPendingPastGrace())) {
            startPass.run();
        }
    }

    void setAwaitsCompaction(boolean awaits) {
        awaitsCompaction = awaits;
    }

    @Override
    public boolean awaitsCompaction() {
        return awaitsCompaction && isWorking.getAsBoolean();
    }

    @Override
    public boolean cannotArchive() {
        return !isWorking.getAsBoolean();
    }

    boolean hasPendingPastGrace() {
        return buckets.get().stream().anyMatch(bucket -> bucket.archive().hasPendingPastGrace());
    }

    private boolean isPassNeeded() {
        return exhaustedAtSegments != gate.segments();
    }
}
