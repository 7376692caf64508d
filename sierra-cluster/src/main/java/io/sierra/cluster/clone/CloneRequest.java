package io.sierra.cluster.clone;

import java.util.List;

/**
 * A request from an empty node to the node whose data files it copies (the donor). A request names
 * a file by its position in the donor's file listing, never by its path.
 */
sealed interface CloneRequest {
    /** Fills five frames of the transport, and keeps a reply below G1's humongous object size. */
    int CHUNK_BYTES = 236 << 10;

    /** Asks whether the node can be a donor. */
    record Describe() implements CloneRequest {}

    /** Asks for a new image of a bucket, which replaces the receiver's previous image. */
    record ListBucket(int bucketId) implements CloneRequest {}

    /** Asks the donor to keep files readable, as far as its limits allow. */
    record Pin(long imageId, List<Integer> positions) implements CloneRequest {}

    /** Asks for {@link #CHUNK_BYTES} of a file, or for its remainder if that is shorter. */
    record Read(long imageId, int position, long fileOffset) implements CloneRequest {}

    /** Asks the donor to check and heal a segment. */
    record ReportCorruption(int bucketId, int segmentNumber) implements CloneRequest {}

    /** Releases the pinned files before their timeout. */
    record Release(long imageId) implements CloneRequest {}
}
