package io.sierra.cluster.clone;

import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.ReceivedBucket;
import io.sierra.storage.clone.Seed;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt of a joining node to download the files of one storage bucket (a group of partitions
 * that share files) from another node, so that the local copy matches one file listing of that node
 * (rule N2). If the source has replaced a file meanwhile, the attempt still fetches the other
 * files, which the next attempt can keep.
 */
final class BucketDownload implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BucketDownload.class);

    private final CloneReply.Listing listing;
    private final ReceivedBucket bucket;
    private final PendingRequests calls;
    private final DownloadProgressTracker meter;
    private final FileVerifier verifier;
    private final int donor;

    /** The positions in the listing of the files to fetch. */
    private final Deque<Integer> missing;

    private final PendingRequests.Call pin;
    private @Nullable FileDownload current;
    private CloneReply.@Nullable Rejection failure;

    BucketDownload(
            CloneReply.Listing listing,
            ReceivedBucket bucket,
            Seed seed,
            PendingRequests calls,
            DownloadProgressTracker meter,
            Executor executor)
            throws IOException {
        this.listing = listing;
        this.bucket = bucket;
        this.calls = calls;
        this.meter = meter;
        this.verifier = new FileVerifier(bucket, executor);
        this.donor = listing.source().node();

        List<CloneFileInfo> files = listing.files();
        Set<CloneFileInfo> needed =
                new HashSet<>(seed.retainMatching(bucket.bucketId(), files, listing.checksums()));
        List<Integer> positions =
                bucket.indexesOfMissingFiles(files).stream()
                        .filter(position -> needed.contains(files.get(position)))
                        .toList();
        this.missing = new ArrayDeque<>(positions);
        this.pin = calls.ask(donor, new CloneRequest.Pin(listing.imageId(), positions));
        Set<CloneFileInfo> kept = new HashSet<>(needed);
        positions.forEach(position -> kept.remove(files.get(position)));
        bucket.retainOnly(kept);
        long seedBytes = seed.lengthBytesOf(bucket.bucketId());
        meter.onListing(
                bucket.bucketId(),
                seedBytes + CloneFileInfo.totalBytes(needed),
                seedBytes + CloneFileInfo.totalBytes(kept));
    }

    /** Returns true once the attempt has ended, with or without a {@link #failure}. */
    boolean advance() throws IOException, CloneDonorException {
        if (pin.reply() == null) {
            return false;
        }
        while (true) {
            for (FileVerifier.Corruption corruption : verifier.poll()) {
                onCorrupt(corruption.file(), corruption.problem());
            }
            if (current != null) {
                if (!current.advance()) {
                    return false;
                }
                endFile(current);
            } else if (missing.isEmpty() || verifier.isBusy()) {
                if (!verifier.isIdle()) {
                    meter.onLocalWork();
                }
                return verifier.isIdle();
            } else {
                beginFile(missing.removeFirst());
            }
        }
    }

    /** Returns why the bucket differs from the listing, or null if they are equal. */
    CloneReply.@Nullable Rejection failure() {
        return failure;
    }

    private void beginFile(int position) throws IOException {
        CloneFileInfo file = listing.files().get(position);
        if (file.isOpenSegment() && failure != null) {
            return; // the next listing has another version of this file
        }
        meter.requireSpace();
        current =
                new FileDownload(
                        file,
                        bucket.create(file),
                        offset ->
                                calls.ask(
                                        donor,
                                        new CloneRequest.Read(listing.imageId(), position, offset)),
                        bytes -> meter.onReceived(bucket.bucketId(), bytes));
    }

    private void endFile(FileDownload download) throws IOException {
        current = null;
        download.close();
        CloneReply.Rejection rejection = download.rejection();
        if (rejection == null) {
            verifier.submit(download.file(), download.dataEnd());
            return;
        }
        switch (rejection.cause()) {
            case REPLACED -> failure = failure == null ? rejection : failure;
            case UNREADABLE -> onCorrupt(download.file(), rejection.reason());
            case UNAVAILABLE, UNSUITABLE, TOO_SMALL -> {
                failure = rejection;
                missing.clear();
            }
        }
    }

    private void onCorrupt(CloneFileInfo file, String problem) throws IOException {
        bucket.delete(file.name());
        if (file.isIndex()) {
            LOG.warn(
                    "an index of node {} is corrupt, so this node will rebuild it: {}",
                    donor,
                    problem);
            return;
        }
        LOG.warn("a file of node {} is corrupt, and will be requested again: {}", donor, problem);
        failure = new CloneReply.Rejection(CloneReply.Cause.UNREADABLE, problem);
        if (file.isSegment()) {
            calls.sendOnce(
                    donor,
                    new CloneRequest.ReportCorruption(bucket.bucketId(), file.segmentNumber()));
        }
    }

    @Override
    public void close() throws IOException {
        pin.cancel();
        calls.sendOnce(donor, new CloneRequest.Release(listing.imageId()));
        verifier.close();
        if (current != null) {
            current.close();
        }
    }
}
