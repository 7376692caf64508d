package io.sierra.cluster.writers.internal.clone;

import io.sierra.storage.clone.internal.CloneInstaller;
import io.sierra.storage.clone.internal.CloneSource;
import io.sierra.storage.clone.internal.ReceivedBucket;
import java.io.IOException;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Downloads the buckets of one donor in turn, and repeats each until it equals one listing. */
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
    private final Calls calls;
    private final Executor executor;
    private final DownloadMeter meter;

    private int bucketId;
    private int attempts;
    private long bytesBeforeBucket;
    private long retryMillis;
    private Calls.@Nullable Call listing;
    private @Nullable ImageDownload image;
    private String clockState = "";
    private String obstacle = NO_REPLY;

    StoreDownload(CloneContext context, CloneReply.Offer offer, Calls calls, Executor executor)
            throws IOException {
        this.context = context;
        this.source = offer.source();
        this.calls = calls;
        this.executor = executor;
        this.meter = new DownloadMeter(context, offer);
        this.retryMillis = context.now();
    }

    int donor() {
        return source.node();
    }

    DownloadMeter meter() {
        return meter;
    }

    /** Returns the likely reason if the download makes no progress. */
    String obstacle() {
        return obstacle;
    }

    /** Returns null until all buckets are complete. */
    @Nullable CloneInstaller advance() throws IOException, DonorException {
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

    private void list() throws IOException, DonorException {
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

    private void beginImage(CloneReply.Listing listed) throws IOException, DonorException {
        if (!listed.source().equals(source)) {
            throw new DonorException("the node has another data directory than before");
        }
        // This node adopts features only from handshakes, which also say whether all nodes have
        // agreed on them. The download therefore waits until a handshake has brought the features.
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
        image = new ImageDownload(listed, bucket(), calls, meter, executor);
    }

    private void endImage(ImageDownload ended) throws IOException, DonorException {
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
            throw new DonorException(
                    "repeated attempts have not completed bucket %d: %s"
                            .formatted(bucketId, failure.reason()));
        }
        retryAfter(failure);
    }

    private void retryAfter(CloneReply.Rejection rejection) throws DonorException {
        obstacle = rejection.reason();
        retryMillis =
                context.now()
                        + switch (rejection.cause()) {
                            case REPLACED -> 0;
                            case UNAVAILABLE -> RETRY_MILLIS;
                            case UNREADABLE -> RETRY_AFTER_CORRUPTION_MILLIS;
                            case UNSUITABLE, TOO_SMALL ->
                                    throw new DonorException(rejection.reason());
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
