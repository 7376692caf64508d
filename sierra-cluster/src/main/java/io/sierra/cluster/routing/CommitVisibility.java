package io.sierra.cluster.routing;

/**
 * Tells how far each partition is known to be committed, and waits until readers on this node can
 * see a given position. The router uses it so that a client can read its own forwarded appends.
 */
public interface CommitVisibility {
    /** Returns the exclusive end of the sequences that this node knows to be committed. */
    long committedEnd(int partitionId);

    /**
     * Runs {@code then} once, when local readers see the partition up to the exclusive {@code
     * endSequence} (possibly immediately) or when the wait times out. Thread-safe; never blocks.
     */
    void whenVisible(int partitionId, long endSequence, Runnable then);
}
