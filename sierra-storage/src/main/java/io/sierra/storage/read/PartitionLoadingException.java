package io.sierra.storage.read;

import java.io.IOException;

/** Thrown when a read needs a partition whose bucket is still loading its indexes. */
public final class PartitionLoadingException extends IOException {
    private final int bucketId;
    private final int percent;

    public PartitionLoadingException(int bucketId, int percent) {
        super(
                "partitions of bucket %d are loading: missing indexes are being rebuilt, %d %% done"
                        .formatted(bucketId, percent));
        this.bucketId = bucketId;
        this.percent = percent;
    }

    public int bucketId() {
        return bucketId;
    }

    /** Returns the loading progress, from 0 to 99. */
    public int percentComplete() {
        return percent;
    }
}
