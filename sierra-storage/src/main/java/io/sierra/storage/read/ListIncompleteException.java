package io.sierra.storage.read;

import java.io.IOException;

/** The streams of a bucket cannot be listed yet: some of its segments have not been read. */
public final class ListIncompleteException extends IOException {
    private static final long serialVersionUID = 1;

    private final int bucketId;
    private final int segmentsLeft;

    /** Tells how many sealed segments are left. */
    public ListIncompleteException(int bucketId, int segmentsLeft) {
        super(
                "the stream list of bucket %d is being built: %d segments are left"
                        .formatted(bucketId, segmentsLeft));
        this.bucketId = bucketId;
        this.segmentsLeft = segmentsLeft;
    }

    public int bucketId() {
        return bucketId;
    }

    /** Number of segments to be read; 0 if the list is only being written. */
    public int segmentsLeft() {
        return segmentsLeft;
    }
}
