package io.sierra.storage.engine;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.resources.DiskSpaceGate;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tells large writes that are waiting for disk space whether the {@link Archiver} can still free
 * some by moving segments to cold storage. Thread-safe.
 */
final class ArchiveSpaceReclaimer implements DiskSpaceGate.Reclaimer {
    private static final long NOT_EXHAUSTED = -1;

    private final DiskSpaceGate gate;
    private final Supplier<List<BucketStore>> buckets;
    private final BooleanSupplier isStalled;
    private final Runnable startPass;

    /** Written only by the archiver's pass. */
    @Published
    private volatile LastPass last =
            new LastPass(NOT_EXHAUSTED, /* awaitsCompaction= */ false, /* hasFailed= */ false);

    /**
     * What the archiver has found.
     *
     * @param exhaustedAtSegments the number of segments when space was short, and the archiver had
     *     nothing more to copy
     * @param hasFailed whether the pass failed before it had moved its segments
     */
    private record LastPass(
            long exhaustedAtSegments, boolean awaitsCompaction, boolean hasFailed) {}

    ArchiveSpaceReclaimer(
            DiskSpaceGate gate,
            Supplier<List<BucketStore>> buckets,
            BooleanSupplier isStalled,
            Runnable startPass) {
        this.gate = gate;
        this.buckets = buckets;
        this.isStalled = isStalled;
        this.startPass = startPass;
    }

    /** Records that a pass over this many segments found nothing to copy, though space is short. */
    void onExhausted(long segments) {
        LastPass before = last;
        last = new LastPass(segments, before.awaitsCompaction, before.hasFailed);
    }

    /** Records that only another pass can tell whether more segments can move. */
    void onPassNeeded() {
        onExhausted(NOT_EXHAUSTED);
    }

    @Override
    public boolean canFreeSpace() {
        return isWorking()
                && (isPassNeeded()
                        || buckets.get().stream()
                                .anyMatch(bucket -> bucket.archiver().hasPendingMoves()));
    }

    @Override
    public void wake() {
        if (isWorking() && (isPassNeeded() || hasPendingPastGrace())) {
            startPass.run();
        }
    }

    void setAwaitsCompaction(boolean awaits) {
        LastPass before = last;
        last = new LastPass(before.exhaustedAtSegments, awaits, before.hasFailed);
    }

    void setFailed(boolean hasFailed) {
        LastPass before = last;
        last = new LastPass(before.exhaustedAtSegments, before.awaitsCompaction, hasFailed);
    }

    private boolean isWorking() {
        return !last.hasFailed && !isStalled.getAsBoolean();
    }

    @Override
    public boolean isWaitingForCompaction() {
        return last.awaitsCompaction && isWorking();
    }

    @Override
    public boolean isArchivingBlocked() {
        return !isWorking();
    }

    boolean hasPendingPastGrace() {
        return buckets.get().stream().anyMatch(bucket -> bucket.archiver().hasDueMoves());
    }

    private boolean isPassNeeded() {
        return last.exhaustedAtSegments != gate.segmentCount();
    }
}
