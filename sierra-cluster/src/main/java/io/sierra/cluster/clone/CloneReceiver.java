package io.sierra.cluster.clone;

import io.sierra.cluster.status.CloneProgress;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneSource;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The receiving side of cloning: a state machine that finds a node to copy from (the donor), and
 * downloads its data files to this empty node. Without a suitable donor, it falls back to normal
 * log replication (rule N5). One thread calls {@link #step} and {@link #onReply}.
 */
final class CloneReceiver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CloneReceiver.class);

    private static final long MIN_TIMEOUT_MILLIS = 30_000;
    private static final long MAX_TIMEOUT_MILLIS = 600_000;

    /** A shorter pause does not appear in the status. */
    private static final long STALL_MILLIS = 10_000;

    /**
     * The interval between two reviews of the cluster's state. A review visits every partition, so
     * it is too slow to run for each chunk.
     */
    private static final long REVIEW_MILLIS = 20;

    private static final long CLEANUP_RETRY_MILLIS = 10_000;

    private enum Phase {
        RUNNING,
        DELETING,
        COMPLETE,
        ABANDONED
    }

    private final CloneContext context;
    private final PendingRequests calls;
    private final CloneDonorFinder search;
    private final Consumer<CloneInstaller> onComplete;

    /** The donor from before a restart, which is preferred; null once it is chosen or given up. */
    private @Nullable CloneSource previous;

    private long previousBytes;
    private final long seedBytes;
    private @Nullable StoreDownload download;
    private boolean isAssigned;
    private long searchStartMillis;
    private long reviewMillis;
    private long cleanupMillis = Long.MIN_VALUE;

    /** The last time at which no partition had a leader. */
    private long leaderlessMillis;

    @Published private volatile Phase phase = Phase.RUNNING;
    @Published private volatile @Nullable CloneProgress progress;
    @Published private volatile boolean mayHoldFiles;

    CloneReceiver(CloneContext context, Consumer<CloneInstaller> onComplete) throws IOException {
        this.context = context;
        this.onComplete = onComplete;
        this.calls = new PendingRequests(context);
        this.search = new CloneDonorFinder(context, calls);
        this.previous = context.directory().source();
        this.mayHoldFiles = !context.device().list(CloneStagingDirectory.PATH).isEmpty();
        for (int id = 0; previous != null && id < previous.bucketCount(); id++) {
            previousBytes += context.directory().bucket(previous, id).lengthBytes();
        }
        this.seedBytes = context.directory().seed().lengthBytes();
        this.reviewMillis = context.now();
        this.searchStartMillis = reviewMillis;
        this.leaderlessMillis = reviewMillis;
    }

    /** Returns true while the store may still be replaced. Any thread. */
    boolean isPending() {
        return phase != Phase.ABANDONED;
    }

    boolean isFinished() {
        return phase == Phase.COMPLETE || phase == Phase.ABANDONED;
    }

    /**
     * Returns true from before the first listing until the received files are deleted. Any thread.
     */
    boolean mayHoldFiles() {
        return mayHoldFiles && isPending();
    }

    /** Any thread. */
    @Nullable CloneProgress progress() {
        return isPending() ? progress : null;
    }

    void onReply(long number, CloneReply reply) {
        calls.onReply(number, reply);
    }

    /** Does the work that is possible without waiting. {@code executor} verifies the files. */
    void step(Executor executor) {
        try {
            if (phase == Phase.RUNNING && context.now() >= reviewMillis) {
                reviewMillis = context.now() + REVIEW_MILLIS;
                review();
            }
            if (phase == Phase.RUNNING && isAssigned) {
                calls.resendOverdue();
                if (download == null) {
                    chooseDonor(executor);
                }
                if (download != null) {
                    advance(download);
                }
            }
        } catch (IOException e) {
            fallBack(Level.WARN, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("the clone has failed", e);
            fallBack(Level.WARN, e.toString());
        }
        if (phase == Phase.DELETING && context.now() >= cleanupMillis) {
            deleteFiles();
        }
    }

    /**
     * Falls back to copying the logs unless this node needs the whole store. A node that has
     * neither partitions nor received files keeps waiting. This delays nothing, because no leader
     * sends entries to such a node.
     */
    private void review() {
        CloneClusterView.Share share = context.cluster().assignedShare();
        isAssigned = share == CloneClusterView.Share.ALL;
        if (!context.cluster().hasLeader()) {
            leaderlessMillis = context.now();
        }
        if (!context.options().isEnabled()) {
            fallBack(Level.INFO, "cluster.clone is false");
        } else if (context.cluster().hasOwnLog()) {
            fallBack(Level.DEBUG, "the store is no longer empty");
        } else if (share == CloneClusterView.Share.SOME) {
            fallBack(Level.INFO, "the cluster has more nodes than replicas");
        } else if (share == CloneClusterView.Share.NONE && mayHoldFiles) {
            fallBack(Level.INFO, "no partition is assigned to this node");
        } else if (!isAssigned) {
            searchStartMillis = context.now();
        }
    }

    private void chooseDonor(Executor executor) throws IOException {
        mayHoldFiles = true;
        CloneSource preferred = previous;
        CloneReply.Offer offer = search.poll(node -> preferred == null || node == preferred.node());
        long waitedMillis = context.now() - searchStartMillis;
        progress = new CloneProgress(0, 0, 0, waitedMillis < STALL_MILLIS ? "" : search.describe());
        if (offer != null) {
            beginDownload(offer, executor);
        } else if (preferred != null) {
            if (search.isExcluded(preferred.node())
                    || hasTimedOut(waitedMillis, previousBytes + seedBytes)) {
                previous = null;
                searchStartMillis = context.now();
            }
        } else if (search.isExhausted() || hasTimedOut(waitedMillis, seedBytes)) {
            fallBack(Level.INFO, search.describe());
        }
    }

    private void beginDownload(CloneReply.Offer offer, Executor executor) throws IOException {
        if (context.directory().hasLinkedBuckets()) {
            throw new IOException("a bucket directory is a symbolic link");
        }
        previous = null;
        context.directory().setSource(offer.source());
        download = new StoreDownload(context, offer, calls, executor);
        download.meter().requireSpace();
        CloneProgress start = download.meter().progress("");
        LOG.info(
                "cloning the store of node {}: {} of {} MiB remain",
                download.donor(),
                start.remainingBytes() >> 20,
                start.totalBytes() >> 20);
    }

    private void advance(StoreDownload running) throws IOException {
        DownloadProgressTracker meter = running.meter();
        try {
            CloneInstaller installer = running.advance();
            progress =
                    meter.progress(
                            meter.idleMillis() < STALL_MILLIS
                                    ? ""
                                    : "the clone waits for node %d: %s"
                                            .formatted(running.donor(), running.obstacle()));
            if (installer != null) {
                LOG.info(
                        "the clone of node {} is complete after a transfer of {} MiB",
                        running.donor(),
                        meter.transferredBytes() >> 20);
                phase = Phase.COMPLETE;
                onComplete.accept(installer);
            } else if (hasTimedOut(meter.idleMillis(), meter.presentBytes())) {
                throw new CloneDonorException(running.obstacle());
            }
        } catch (CloneDonorException e) {
            LOG.warn("cannot clone the store of node {}: {}", running.donor(), e.getMessage());
            search.exclude(running.donor(), String.valueOf(e.getMessage()));
            close();
            searchStartMillis = context.now();
        }
    }

    /**
     * Returns true if the receiver should stop waiting for a donor. The timeout is the time that
     * the received files would take to copy again, from 30 seconds to 10 minutes. For example, a
     * node that has 15 GB waits two minutes at the default rate.
     *
     * <p>The wait restarts whenever no partition has a leader, because the logs could not be copied
     * either, and the files may be the last copy of their events. A node without files gives up
     * after 10 minutes, even without a leader.
     */
    private boolean hasTimedOut(long idleMillis, long presentBytes) {
        long copyMillis = TimeUnit.SECONDS.toMillis(presentBytes / context.bytesPerSecond());
        long countedMillis = Math.min(idleMillis, context.now() - leaderlessMillis);
        return countedMillis >= Math.clamp(copyMillis, MIN_TIMEOUT_MILLIS, MAX_TIMEOUT_MILLIS)
                || (presentBytes == 0 && idleMillis >= MAX_TIMEOUT_MILLIS);
    }

    private void fallBack(Level level, String reason) {
        LOG.atLevel(level)
                .log(
                        "this node copies the logs from the leaders instead of cloning files: {}",
                        reason);
        close();
        phase = Phase.DELETING;
    }

    /**
     * Deletes the received files, and retries later after a failure. Erasures never reach these
     * files, so the node ignores replication messages until the files are gone.
     */
    private void deleteFiles() {
        try {
            context.directory().delete();
            phase = Phase.ABANDONED;
        } catch (IOException e) {
            String problem =
                    "cannot delete %s: %s"
                            .formatted(context.device().describe(CloneStagingDirectory.PATH), e);
            LOG.error("{}; retrying", problem);
            progress = new CloneProgress(0, 0, 0, problem);
            cleanupMillis = context.now() + CLEANUP_RETRY_MILLIS;
        }
    }

    /** Ends the current download, and keeps its files. */
    @Override
    public void close() {
        try (StoreDownload _ = download) {
            download = null;
        } catch (IOException e) {
            LOG.debug("cannot close an unfinished file of the clone", e);
        }
    }
}
