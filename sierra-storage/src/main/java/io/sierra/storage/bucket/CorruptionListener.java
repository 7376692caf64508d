package io.sierra.storage.bucket;

/**
 * Is notified when a store finds a corrupt frame, or takes a partition offline. The methods are
 * called on any thread and must return quickly.
 */
public interface CorruptionListener {
    CorruptionListener NONE =
            new CorruptionListener() {
                @Override
                public void onPartitionFailed(int partitionId) {}

                @Override
                public void onCorruptFrame(int bucketId, long frameLocation) {}
            };

    /** Called, possibly more than once, when a partition goes offline for any reason. */
    void onPartitionFailed(int partitionId);

    /**
     * Called for each read that hits a corrupt frame in a sealed segment.
     *
     * @param frameLocation a {@link io.sierra.storage.index.FrameLocation}
     */
    void onCorruptFrame(int bucketId, long frameLocation);
}
