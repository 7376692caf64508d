package io.sierra.cluster.clone;

import io.sierra.cluster.clone.CloneReply.Cause;
import io.sierra.cluster.clone.CloneReply.Rejection;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.clone.BucketFileLister;
import io.sierra.storage.clone.BucketFileView;
import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneSource;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sender's state for one node that is copying its data files. Answers that node's requests, and
 * holds the file listing (bucket image) that the node is currently reading.
 */
final class CloneDonorSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CloneDonorSession.class);

    /**
     * Bounds the memory and the message for one listing: about 6 TB with the default segment size.
     */
    private static final int MAX_FILES = 50_000;

    private static final Rejection UNKNOWN_IMAGE =
            new Rejection(Cause.UNAVAILABLE, "the listing has expired");

    private final CloneContext context;
    private final StoreEngine store;
    private final int receiver;
    private @Nullable BucketFileView image;
    private boolean hasLogged;

    /**
     * The last reply to a request that lists files. A repeated request gets this reply again,
     * because a new listing would replace the image that the receiver is reading.
     */
    private @Nullable Answer lastListing;

    private record Answer(long number, CloneReply reply) {}

    CloneDonorSession(CloneContext context, int receiver) {
        this.context = context;
        this.store = context.store();
        this.receiver = receiver;
    }

    /** Returns the reply, which is valid until the next call. */
    CloneReply answer(long number, CloneRequest request) {
        if (lastListing != null && lastListing.number == number) {
            return lastListing.reply;
        }
        try {
            return switch (request) {
                case CloneRequest.Describe _ -> remember(number, describe());
                case CloneRequest.ListBucket list -> remember(number, list(list.bucketId()));
                case CloneRequest.Pin pin -> pin(pin);
                case CloneRequest.Read read -> read(read);
                case CloneRequest.ReportCorruption report -> suspect(report);
                case CloneRequest.Release release -> release(release);
            };
        } catch (IOException e) {
            return new Rejection(Cause.UNAVAILABLE, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.warn("cannot answer the request {} of node {}", request, receiver, e);
            return new Rejection(Cause.UNSUITABLE, e.toString());
        }
    }

    private CloneReply remember(long number, CloneReply reply) {
        lastListing = new Answer(number, reply);
        return reply;
    }

    private CloneReply describe() throws IOException {
        Rejection rejection = disqualification();
        if (rejection != null) {
            return rejection;
        }
        if (store.buckets().stream()
                .allMatch(bucket ->
                        bucket.state() instanceof Bucket.Open(BucketStore open)
                                && open.segmentCount() == 1)) {
            return new Rejection(Cause.TOO_SMALL, "the store has no sealed segment");
        }
        List<Long> bucketBytes = new ArrayList<>();
        for (Bucket bucket : store.buckets()) {
            try (BucketFileView listed = newImage(bucket.bucketId())) {
                if (listed.files().size() > MAX_FILES) {
                    return new Rejection(
                            Cause.UNSUITABLE,
                            "a bucket has more than %d files".formatted(MAX_FILES));
                }
                bucketBytes.add(CloneFileInfo.totalBytes(listed.files()));
            }
        }
        return new CloneReply.Offer(source(), bucketBytes);
    }

    /** Returns why this node cannot be a donor now, or null. */
    private @Nullable Rejection disqualification() throws IOException {
        if (context.directory().exists() && !context.cluster().hasOwnLog()) {
            // An empty node that is itself a receiver cannot be a donor. The founder of a cluster
            // is empty only for a moment, so the receiver should ask that node again.
            boolean isReceiver =
                    context.cluster().replicaStatus() == CloneClusterView.Standing.INCOMPLETE;
            return new Rejection(
                    isReceiver ? Cause.UNSUITABLE : Cause.UNAVAILABLE, "the node is empty");
        }
        if (store.buckets().stream().anyMatch(Bucket::mayHaveAcceptedLoss)) {
            return acceptedLoss();
        }
        for (HealingStatus.Problem problem : store.healingStatus().problems()) {
            if (problem.remedy() != HealingStatus.Remedy.HEALING
                    && problem.remedy() != HealingStatus.Remedy.WAITING) {
                return new Rejection(Cause.UNSUITABLE, "the store is corrupt: " + problem.detail());
            }
        }
        String reason = "the node is not a voter of every partition";
        return switch (context.cluster().replicaStatus()) {
            case VOTER -> null;
            case UNCONFIRMED -> new Rejection(Cause.UNAVAILABLE, reason);
            case INCOMPLETE -> new Rejection(Cause.UNSUITABLE, reason);
        };
    }

    /**
     * Rejects the clone of a store with an accepted loss, because the clone would inherit the loss.
     * A node that copies the logs can fetch the lost entries from another replica (rule L2).
     */
    private static Rejection acceptedLoss() {
        return new Rejection(Cause.UNSUITABLE, "the store has an accepted loss");
    }

    private CloneReply list(int bucketId) throws IOException {
        close();
        Rejection rejection = disqualification();
        if (rejection != null) {
            return rejection;
        }
        BucketFileView listed = newImage(bucketId);
        image = listed;
        rejection =
                disqualification(); // again, because the listing may include a newly received loss
        if (rejection != null) {
            close();
            return rejection;
        }
        if (!hasLogged) {
            hasLogged = true;
            LOG.info("node {} is cloning the store of this node", receiver);
        }
        return new CloneReply.Listing(
                source(),
                listed.id(),
                listed.files(),
                store.features(),
                CloneInstaller.readClockState(context.device()),
                RestoredSegmentChecksums.of(context.device(), bucketId, listed.files()));
    }

    private BucketFileView newImage(int bucketId) throws IOException {
        return new BucketFileLister(store, context.device(), bucketId)
                .list(context.random().getAsLong());
    }

    private CloneSource source() throws IOException {
        Member self = context.cluster().self();
        return new CloneSource(
                self.node(),
                self.incarnation(),
                store.metadata().storeId(),
                store.buckets().size());
    }

    private CloneReply pin(CloneRequest.Pin request) throws IOException {
        if (image == null || image.id() != request.imageId()) {
            return UNKNOWN_IMAGE;
        }
        image.pin(request.positions());
        return new CloneReply.Done();
    }

    private CloneReply read(CloneRequest.Read request) throws StorageUnavailableException {
        if (image == null || image.id() != request.imageId()) {
            return UNKNOWN_IMAGE;
        }
        CloneFileInfo file = image.files().get(request.position());
        int lengthBytes =
                Math.clamp(file.lengthBytes() - request.fileOffset(), 0, CloneRequest.CHUNK_BYTES);
        try {
            ByteBuffer bytes = image.read(request.position(), request.fileOffset(), lengthBytes);
            if (bytes == null) {
                return new Rejection(Cause.REPLACED, file.name() + " was replaced");
            }
            boolean beginsSegment = file.isSegment() && request.fileOffset() == 0;
            if (beginsSegment && image.hasAcceptedLoss(file)) {
                return acceptedLoss();
            }
            return new CloneReply.Chunk(beginsSegment ? image.dataEndOffsetOf(file) : 0, bytes);
        } catch (StorageUnavailableException e) {
            throw e; // an outage of cold storage is not corruption
        } catch (IOException e) {
            return new Rejection(Cause.UNREADABLE, String.valueOf(e.getMessage()));
        }
    }

    private CloneReply suspect(CloneRequest.ReportCorruption report) {
        store.healer()
                .scheduleCheck(
                        Objects.checkIndex(report.bucketId(), store.buckets().size()),
                        report.segmentNumber());
        return new CloneReply.Done();
    }

    private CloneReply release(CloneRequest.Release request) {
        if (image != null && image.id() == request.imageId()) {
            close();
        }
        return new CloneReply.Done();
    }

    /** Releases the current image. */
    @Override
    public void close() {
        if (image != null) {
            image.close();
            image = null;
        }
    }
}
