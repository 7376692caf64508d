package io.sierra.storage.compaction;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;

/**
 * Tracks the time after which a bucket still has all events of its deliverable trims. That is the
 * compaction delay ago, unless compaction has had to take newer trims, here or on a replica that
 * has sent entries to this one. Thread-safe.
 */
public final class TrimHorizon {
    /** A time that is further ahead than this, and than the delay, comes from a wrong clock. */
    private static final long MAX_SKEW_MILLIS = 60_000;

    private final InstantSource clock;
    private final long delayMillis;
    private final TombstoneSet committed;
    private final Supplier<CompactionCheckpoint> checkpoint;

    /** The time of the newest deliverable trim whose events may be missing, or 0. */
    @Published private volatile long removedMillis;

    TrimHorizon(
            InstantSource clock,
            long delayMillis,
            TombstoneSet committed,
            Supplier<CompactionCheckpoint> checkpoint) {
        this.checkpoint = checkpoint;
        this.clock = clock;
        this.delayMillis = delayMillis;
        this.committed = committed;
    }

    /** Reads the horizon from the checkpoint, at startup. */
    void load() {
        raiseTo(checkpoint.get().removedTrimMillis());
    }

    long millis() {
        long now = clock.millis();
        if (!isPlausible(removedMillis, now)) {
            onClockSetBack(now);
        }
        return Math.max(removedMillis, now - delayMillis);
    }

    private boolean isPlausible(long millis, long nowMillis) {
        return millis - nowMillis <= Math.max(delayMillis, MAX_SKEW_MILLIS);
    }

    /** Otherwise, every trim would be a gap until the clock has caught up. */
    private synchronized void onClockSetBack(long nowMillis) {
        if (!isPlausible(removedMillis, nowMillis)) {
            set(nowMillis);
        }
    }

    /** Raises the horizon above the deliverable trims among these tombstones. */
    void raiseAbove(List<Tombstone> tombstones) {
        long now = clock.millis();
        tombstones.stream()
                .filter(tombstone ->
                        tombstone.isDeliverable() && isPlausible(tombstone.timeMillis(), now))
                .mapToLong(Tombstone::timeMillis)
                .max()
                .ifPresent(this::raiseTo);
    }

    private synchronized void raiseTo(long millis) {
        set(Math.max(removedMillis, millis));
    }

    private void set(long millis) {
        removedMillis = millis;
        committed.onRemoving(millis);
    }

    /** Makes the horizon durable. Call before a file loses events. */
    synchronized void save() throws IOException {
        checkpoint.get().saveRemovedTrimMillis(removedMillis);
    }

    /** Returns true if events may be missing of trims whose delay has not passed. */
    public boolean isAhead() {
        return removedMillis > 0 && !isImplied(removedMillis);
    }

    private boolean isImplied(long millis) {
        return millis <= clock.millis() - delayMillis;
    }

    /** Returns an entry for another replica, with the horizon if it may explain missing events. */
    public EncodedEntry addTo(EncodedEntry entry) {
        return isAhead() && entry.hasExpiredEvent() ? entry.withTrimHorizon(removedMillis) : entry;
    }

    /** Durably adopts the horizon of another replica's entry. Call before storing the entry. */
    public void adoptFrom(EncodedEntry entry) throws IOException {
        long millis = entry.trimHorizonMillis();
        if (millis > 0 && !isImplied(millis) && isPlausible(millis, clock.millis())) {
            raiseTo(millis);
            save();
        }
    }

    /**
     * Saves the checkpoint after a batch. Omits the horizon if the clock implies it and no pending
     * trim is partly removed, because release 0.11.0 discards a checkpoint that has a horizon.
     */
    synchronized void saveAfterBatch(boolean hasBlockedTombstones) throws IOException {
        checkpoint.get().save(hasBlockedTombstones || isAhead() ? removedMillis : 0);
    }
}
