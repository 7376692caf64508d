package io.sierra.cluster.clone;

import io.sierra.cluster.status.CloneProgress;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.resources.ReplicaCopyProgress;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;

/**
 * Tracks the progress of downloading another node's data files. The byte counts serve to report the
 * status, to detect a stalled transfer and to check the free disk space.
 */
final class DownloadProgressTracker {
    private final CloneContext context;
    private final ReplicaCopyProgress rate;

    /** By bucket: the donor's size at the last listing, and how much of that is on this disk. */
    private final long[] totalBytes;

    private final long[] presentBytes;
    private long transferredBytes;
    private long lastProgressMillis;

    DownloadProgressTracker(CloneContext context, CloneReply.Offer offer) throws IOException {
        this.context = context;
        this.rate = new ReplicaCopyProgress(() -> Instant.ofEpochMilli(context.now()));
        this.totalBytes = offer.bucketBytes().stream().mapToLong(Long::longValue).toArray();
        this.presentBytes = new long[totalBytes.length];
        for (int id = 0; id < presentBytes.length; id++) {
            presentBytes[id] =
                    context.directory().bucket(offer.source(), id).lengthBytes()
                            + context.directory().seed().lengthBytesOf(id);
        }
        this.lastProgressMillis = context.now();
    }

    void onListing(int bucketId, long listedBytes, long keptBytes) {
        totalBytes[bucketId] = listedBytes;
        presentBytes[bucketId] = keptBytes;
    }

    void onReceived(int bucketId, long bytes) {
        presentBytes[bucketId] += bytes;
        transferredBytes += bytes;
        rate.onCopied(/* entries= */ 1, bytes);
        lastProgressMillis = context.now();
    }

    /** Records that the clone waits for this node rather than for the donor. */
    void onLocalWork() {
        lastProgressMillis = context.now();
    }

    long idleMillis() {
        return context.now() - lastProgressMillis;
    }

    /** Returns all received bytes, including those of files that were fetched again. */
    long transferredBytes() {
        return transferredBytes;
    }

    long totalBytesOf(int bucketId) {
        return totalBytes[bucketId];
    }

    long presentBytes() {
        return Arrays.stream(presentBytes).sum();
    }

    private long remainingBytes() {
        return Math.max(0, Arrays.stream(totalBytes).sum() - presentBytes());
    }

    /**
     * Throws unless the disk has space for the remaining files, plus the working space that
     * compression and cold storage need.
     */
    void requireSpace() throws IOException {
        long usableBytes = context.device().usableBytes();
        BulkWritePolicy rule = context.store().diskSpaceGate().policy();
        if (rule.decide(usableBytes, remainingBytes(), /* canFreeSpace= */ true)
                != BulkWritePolicy.Decision.WRITE) {
            throw new IOException(
                    "the remaining files (%d MiB) and the working space do not fit into the free disk space (%d MiB)"
                            .formatted(remainingBytes() >> 20, usableBytes >> 20));
        }
    }

    CloneProgress progress(String obstacle) {
        return new CloneProgress(
                remainingBytes(),
                Arrays.stream(totalBytes).sum(),
                rate.read().bytesPerSecond(),
                obstacle);
    }
}
