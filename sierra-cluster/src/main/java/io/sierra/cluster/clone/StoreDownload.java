package io.sierra.cluster.clone;

import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneSource;
import io.sierra.storage.clone.ReceivedBucket;
import java.io.IOException;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Downloads the whole store of another node, one storage bucket at a time. That node keeps writing,
 * so a bucket is retried until the local files match one consistent file listing.
 */
final class StoreDownload implements AutoCloseable {
    private static final long RETRY_MILLIS = 200;

    /**
     * The pause after a corrupt file, in which the donor can confirm the corruption. The donor then
     * rejects listings until it has healed the file.
     */
    private static final long RETRY_AFTER_CORRUPTION_MILLIS = 5_000;

    /**
     * The receiver gives up a donor after transferring this many times a bucket's size without
     * completing that bucket.
     */
    private static final int MAX_TRANSFER_FACTOR = 5;

    /** A donor is also given up after this many incomplete images of a bucket. */
    private static final int MAX_ATTEMPTS = 50;

    private static final String NO_REPLY = "no reply";

    private final CloneContext context;
    private final CloneSource source;
    private final PendingRequests calls;
    private final Executor executor;
    private final DownloadProgressTracker meter;

    private int bucketId;
    private int attempts;
    private long bytesBeforeBucket;
    private long retryMillis;
    private PendingRequests.@Nullable Call listing;
    private @Nullable BucketDownload image;
    private String clockState = "";
    private String obstacle = NO_REPLY;

    StoreDownload(
            CloneContext context, CloneReply.Offer offer, PendingRequests calls, Executor executor)
            throws IOException {
        this.context = context;
        this.source = offer.source();
        this.calls = calls;
        this.executor = executor;
        this.meter = new DownloadProgressTracker(context, offer);
        this.retryMillis = context.now();
    }

    int donor() {
        return source.node();
    }

    DownloadProgressTracker meter() {
        return meter;
    }

    /** Returns the likely reason if the download makes no progress. */
    String obstacle() {
        return obstacle;
    }

    /** Returns null until all buckets are complete. */
    @Nullable CloneInstaller advance() throws IOException, CloneDonorException {
        if (image != null && image.advance()) {
            endImage(image);
        }
        if (bucketId == source.bucketCount()) {
            return new CloneInstaller(source, clockState);
        }
        if (image == null && context.now() >= retryMillis) {
            list();
        }
        return null;
    }

    private void list() throws IOException, CloneDonorException {
        if (listing == null) {
            listing = calls.ask(donor(), new CloneRequest.ListBucket(bucketId));
        }
        CloneReply reply = listing.reply();
        if (reply == null) {
            return;
        }
        listing = null;
        if (reply instanceof CloneReply.Rejection rejection) {
            retryAfter(rejection);
        } else {
            beginImage((CloneReply.Listing) reply);
        }
    }

    private void beginImage(CloneReply.Listing listed) throws IOException, CloneDonorException {
        if (!listed.source().equals(source)) {
            throw new CloneDonorException("the node has another data directory than before");
        }
        // This node adopts features only from handshakes, so the download waits for one.
        if (!context.store().features().containsAll(listed.features())) {
            retryAfter(
                    new CloneReply.Rejection(
                            CloneReply.Cause.UNAVAILABLE,
                            "this node lacks one of the store features "
                                    + new TreeSet<>(listed.features())));
            return;
        }
        obstacle = NO_REPLY;
        clockState = listed.clockState();
        image =
                new BucketDownload(
                        listed, bucket(), context.directory().seed(), calls, meter, executor);
    }

    private void endImage(BucketDownload ended) throws IOException, CloneDonorException {
        image = null;
        ended.close();
        CloneReply.Rejection failure = ended.failure();
        if (failure == null) {
            bucket().syncDirectories();
            meter.onLocalWork();
            bucketId++;
            attempts = 0;
            bytesBeforeBucket = meter.transferredBytes();
            return;
        }
        if (failure.cause() != CloneReply.Cause.UNAVAILABLE) {
            attempts++;
        }
        if (attempts >= MAX_ATTEMPTS
                || meter.transferredBytes() - bytesBeforeBucket
                        > MAX_TRANSFER_FACTOR * meter.totalBytesOf(bucketId)) {
            throw new CloneDonorException(
                    "repeated attempts have not completed bucket %d: %s"
                            .formatted(bucketId, failure.reason()));
        }
        retryAfter(failure);
    }

    private void retryAfter(CloneReply.Rejection rejection) throws CloneDonorException {
        obstacle = rejection.reason();
        retryMillis =
                context.now()
                        + switch (rejection.cause()) {
                            case REPLACED -> 0;
                            case UNAVAILABLE -> RETRY_MILLIS;
                            case UNREADABLE -> RETRY_AFTER_CORRUPTION_MILLIS;
                            case UNSUITABLE, TOO_SMALL ->
                                    throw new CloneDonorException(rejection.reason());
                        };
    }

    private ReceivedBucket bucket() {
        return context.directory().bucket(source, bucketId);
    }

    @Override
    public void close() throws IOException {
        calls.cancelAll();
        if (image != null) {
            image.close();
        }
    }
}
