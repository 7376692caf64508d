package io.sierra.cluster.clone;

import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.CloneSource;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The reply to a {@link CloneRequest} from the node whose data files are being copied (the donor).
 */
sealed interface CloneReply {
    /** The node can be a donor. {@code bucketBytes} has the current size of each bucket. */
    record Offer(CloneSource source, List<Long> bucketBytes) implements CloneReply {}

    /**
     * An image of a bucket, with the store's features and clock state as of just after the listing.
     *
     * @param checksums the {@link RestoredSegmentChecksums} of the listed segments
     */
    record Listing(
            CloneSource source,
            long imageId,
            List<CloneFileInfo> files,
            Set<String> features,
            String clockState,
            Map<Integer, String> checksums)
            implements CloneReply {}

    /**
     * Part of a file. The first chunk of a segment has the end of its frames in {@code dataEnd}.
     */
    record Chunk(long dataEnd, ByteBuffer bytes) implements CloneReply {}

    record Done() implements CloneReply {}

    record Rejection(Cause cause, String reason) implements CloneReply {}

    /** Why a request has failed. The names are part of the protocol. */
    enum Cause {
        /** The listed version of the file no longer exists. */
        REPLACED,

        /** The donor's disk cannot read the file. */
        UNREADABLE,

        /** The donor may serve a later listing. */
        UNAVAILABLE,

        /** The node cannot be a donor. */
        UNSUITABLE,

        /** The cluster has too little data for a clone to be worth a restart. */
        TOO_SMALL
    }
}
