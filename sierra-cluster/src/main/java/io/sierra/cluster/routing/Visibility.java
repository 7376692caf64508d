package io.sierra.cluster.routing;

/** Tracks how far readers on this node can see each partition. */
public interface Visibility {
    /** Returns the exclusive end of the sequences that this node knows to be committed. */
    long confirmedEnd(int partitionId);

    /**
     * Runs {@code then} once, when local readers see the partition up to the exclusive {@code
     * endSequence} (possibly immediately) or when the wait times out. Thread-safe; never blocks.
     */
    void whenVisible(int partitionId, long endSequence, Runnable then);
}
