package io.sierra.storage.read;

import java.io.IOException;

/** Thrown when streams cannot be listed because a bucket's catalogue is still being built. */
public final class StreamListNotReadyException extends IOException {
    private final int bucketId;
    private final int segmentsLeft;

    public StreamListNotReadyException(int bucketId, int segmentsLeft) {
        super(
                "the stream list of bucket %d is being built: %d segments are left"
                        .formatted(bucketId, segmentsLeft));
        this.bucketId = bucketId;
        this.segmentsLeft = segmentsLeft;
    }

    public int bucketId() {
        return bucketId;
    }

    /** Returns the number of segments still to be scanned; 0 if only writing remains. */
    public int segmentsLeft() {
        return segmentsLeft;
    }
}
