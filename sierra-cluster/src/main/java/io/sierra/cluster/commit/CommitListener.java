package io.sierra.cluster.commit;

/** Learns that a bucket has changed. Any thread calls the methods, which must not block. */
public interface CommitListener {
    /** Called after each batch, which may contain no events, and when the bucket fails. */
    void onBatchCommitted(int bucketId);

    /** Called when the bucket has finished loading, successfully or not. */
    void onBucketLoaded(int bucketId);
}
