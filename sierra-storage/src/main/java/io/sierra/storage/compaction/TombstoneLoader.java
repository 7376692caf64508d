package io.sierra.storage.compaction;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Loads at startup the tombstones that {@link CompactionCheckpoint} does not list as applied. After
 * a restore or a repair, these are all tombstones ever written, so the loader skips each tombstone
 * that is provably applied. Not thread-safe.
 *
 * <p>A partition's newest tombstone is never skipped. Its compaction removes the obsolete entries
 * of a replica, which the proof does not cover.
 */
final class TombstoneLoader {
    /**
     * A bucket with at most this many tombstones to load skips none. Their compaction is cheap, and
     * completes whatever a crash has interrupted.
     */
    private static final int MAX_UNCHECKED = 1_000;

    private final BucketFiles files;
    private final BucketReader reader;
    private final PendingTombstones waiting;
    private final TombstoneCompletionChecker prover;
    private final int openSegment;
    private final boolean isChecked;

    /** False once the partition has a recent pending tombstone, after which all are pending. */
    private boolean maySkip;

    /** Creates a loader for a bucket that has {@code count} tombstones to load. */
    TombstoneLoader(
            BucketFiles files,
            BucketReader reader,
            PendingTombstones waiting,
            TombstoneCompletionChecker prover,
            int openSegment,
            long count) {
        this.files = files;
        this.reader = reader;
        this.waiting = waiting;
        this.prover = prover;
        this.openSegment = openSegment;
        this.isChecked = count > MAX_UNCHECKED;
    }

    /**
     * Loads a partition's tombstones from number {@code first} on. The log has {@code end} of them.
     */
    void load(int partitionId, long first, long end) throws IOException {
        maySkip = isChecked;
        long next = first;
        while (next != ScanRange.NO_MORE) {
            next =
                    reader.scanStream(
                            partitionId,
                            Tombstone.STREAM,
                            Tombstone.partitionKeyOf(partitionId),
                            new ScanRange(next, Long.MAX_VALUE, /* isBackwards= */ false),
                            /* count= */ Long.MAX_VALUE,
                            /* watermark= */ Long.MAX_VALUE,
                            event -> {
                                load(event, /* isNewest= */ event.streamVersion() >= end - 1);
                                return true;
                            });
        }
    }

    private void load(EventView event, boolean isNewest) {
        Tombstone tombstone =
                Tombstone.parseEffective(
                        event.partitionId(),
                        event.streamVersion(),
                        openSegment,
                        event.timestampNanos(),
                        payloadOf(event));
        if (tombstone == null) {
            return;
        }
        if (maySkip && !isNewest && mayBeProven(tombstone) && prover.isApplied(tombstone)) {
            waiting.noteApplied(tombstone);
            return;
        }
        long now = files.clock().millis();
        waiting.add(tombstone, PendingTombstone.NO_SEQUENCE, now);
        long ageMillis = now - TimeUnit.NANOSECONDS.toMillis(tombstone.timeNanos());
        maySkip &= ageMillis >= files.eraseDelayMillis();
    }

    /** An erasure stays pending on a replica until no obsolete entry can reveal its events. */
    private boolean mayBeProven(Tombstone tombstone) {
        return tombstone.expiry() != null || !files.features().isEnabled(FormatFeatures.REPLICAS);
    }
}
