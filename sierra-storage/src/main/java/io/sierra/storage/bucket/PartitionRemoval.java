package io.sierra.storage.bucket;

import io.sierra.storage.compaction.CompactionCheckpoint;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.FileDescriptorExhaustionBackoff;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the logs of some partitions from an open bucket. A background thread writes a {@link
 * StagedBucketCopy} in rounds, each of which copies what the previous round has missed. The bucket
 * thread copies the small remainder, and swaps the files. Tombstones are not compacted meanwhile,
 * because the copy would bring their events back.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class PartitionRemoval {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionRemoval.class);

    /** The remainder may grow by this much with each round, so that a busy bucket finishes too. */
    private static final long REMAINDER_BYTES = 2L << 20;

    private static final long MAX_REMAINDER_BYTES = 32L << 20;
    private static final long POLL_MILLIS = 50;
    private static final int MAX_ATTEMPTS = 60;

    /** The background thread owns the copy in all phases but {@code CAUGHT_UP}. */
    private enum Phase {
        COPYING,
        CAUGHT_UP,
        ABORTING,
        DELETING,
        DONE
    }

    private final Bucket bucket;
    private final BucketFiles files;
    private final IndexOptions options;
    private final Set<Integer> removed;
    private final BucketDirectorySwap swap;
    private final StagedBucketCopy staged;
    private final BackgroundTask task;
    private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.CAUGHT_UP);

    /** The end up to which the current round copies. Published through {@link #phase}. */
    private BucketStatus target;

    private int rounds;
    private int attempts;

    PartitionRemoval(
            Bucket bucket, RecoveredBucket recovered, IndexOptions options, Set<Integer> removed) {
        this.bucket = bucket;
        this.files = recovered.files();
        this.options = options;
        this.removed = new TreeSet<>(removed);
        this.swap = new BucketDirectorySwap(files.device(), bucket.bucketId());
        this.staged = new StagedBucketCopy(swap, files, recovered.logs().keySet(), removed);
        this.target = bucket.store().status();
        this.task =
                new BackgroundTask(
                        "removing partitions from bucket " + bucket.bucketId(),
                        options.rebuilding(),
                        options,
                        this::runStep);
    }

    /** Returns true once the removal has succeeded or failed, and left no files. Any thread. */
    public boolean isDone() {
        return phase.get() == Phase.DONE;
    }

    /** Returns true while the replaced files still hold the removed events. Any thread. */
    public boolean isDeletingFiles() {
        return phase.get() == Phase.DELETING;
    }

    /** Abandons the removal, unless the files are already swapped. Any thread. */
    public void abort(String reason) {
        if (phase.compareAndSet(Phase.COPYING, Phase.ABORTING)
                || phase.compareAndSet(Phase.CAUGHT_UP, Phase.ABORTING)) {
            LOG.warn(
                    "bucket {}: the disk space of partitions {} cannot be freed yet: {}",
                    bucket.bucketId(),
                    removed,
                    reason);
            task.schedule();
        }
    }

    /**
     * Continues the removal; call periodically, between batches. Returns true if the bucket has a
     * new {@link Bucket#store}, which knows nothing about uncommitted appends.
     */
    public boolean advance() {
        BucketStore store = bucket.store();
        String obstacle = store.obstacleToRemoval();
        if (obstacle != null) {
            abort(obstacle);
        }
        if (phase.get() != Phase.CAUGHT_UP || !store.pauseCompactionUntil(this::isDone)) {
            return false;
        }
        try {
            long remainder = store.status().writtenBytes() - target.writtenBytes();
            if (remainder < Math.min(rounds * REMAINDER_BYTES, MAX_REMAINDER_BYTES)) {
                store.write();
                store.sync();
                if (++attempts > MAX_ATTEMPTS) {
                    throw new IOException("long reads keep the files in use");
                }
                return !store.isWaitingForDiskSpace()
                        && bucket.runWithoutReaders(() -> swapFiles(store));
            }
            if (rounds == 0
                    && store.archiver().archivedBytes() > files.device().usableBytes() / 2) {
                throw new IOException(
                        "the disk lacks space for the segments that are in cold storage");
            }
            if (store.rollSegment()) {
                rounds++;
                target = store.status();
                staged.rewind();
                phase.set(Phase.COPYING);
                task.schedule();
            } else if (++attempts > MAX_ATTEMPTS) {
                throw new IOException("no new segment can be started");
            }
        } catch (IOException e) {
            abort(String.valueOf(e.getMessage()));
        }
        return false;
    }

    private boolean runStep() throws IOException {
        Phase now = phase.get();
        if (now == Phase.ABORTING || now == Phase.DELETING) {
            staged.close();
            swap.cleanUp();
            phase.set(Phase.DONE);
        } else if (now == Phase.COPYING) {
            try {
                if (copyNext(/* isUrgent= */ rounds != 1)) {
                    return true;
                }
                // The reopened bucket catalogues the segments of later rounds.
                if (rounds > 1 || staged.isCatalogued(options)) {
                    staged.close();
                    phase.compareAndSet(Phase.COPYING, Phase.CAUGHT_UP);
                } else {
                    task.scheduleAfter(POLL_MILLIS);
                }
            } catch (IOException | RuntimeException e) {
                abort(String.valueOf(e.getMessage()));
            }
        }
        return false;
    }

    private boolean copyNext(boolean isUrgent) throws IOException {
        return staged.copyNext(target.segments() - 1, target.openSegmentBytes(), isUrgent);
    }

    private boolean swapFiles(BucketStore store) {
        String problem = null;
        try (staged) {
            store.close();
            target = store.status();
            staged.rewind();
            boolean hasMore = true;
            while (hasMore) {
                hasMore = copyNext(/* isUrgent= */ true);
            }
            CompactionCheckpoint.read(files.device(), bucket.bucketId()).remove(removed);
            files.device().requireLockHeld();
            swap.commit();
        } catch (IOException | RuntimeException e) {
            problem = String.valueOf(e.getMessage());
        }
        if (store.failure() != null) {
            return false; // as after any failed write, only a restart reopens the bucket
        }
        try {
            reopen();
        } catch (IOException | RuntimeException e) {
            store.fail(e);
            return false;
        }
        if (problem == null) {
            LOG.info(
                    "bucket {}: removed partitions {}, which have moved to other nodes",
                    bucket.bucketId(),
                    removed);
            phase.set(Phase.DELETING);
            task.schedule();
        } else {
            var _ = bucket.store().pauseCompactionUntil(this::isDone);
            abort(problem);
        }
        return true;
    }

    private void reopen() throws IOException {
        FileDescriptorExhaustionBackoff retry = new FileDescriptorExhaustionBackoff();
        while (true) {
            try {
                swap.complete();
                bucket.reopen(removed);
                return;
            } catch (IOException | RuntimeException e) {
                if (!retry.awaitRetry(e)) {
                    throw e;
                }
            }
        }
    }

    /** Stops the removal. The next startup deletes the files that remain. */
    void close() {
        task.close();
        staged.close();
    }
}
