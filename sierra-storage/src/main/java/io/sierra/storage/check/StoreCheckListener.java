package io.sierra.storage.check;

import io.sierra.storage.segment.SegmentId;

/** Receives the progress and findings of a store check, from several threads. */
public interface StoreCheckListener {
    /** Reports that more bytes were read. May block to throttle the check. */
    void onBytesRead(long lengthBytes);

    /** Reports corruption or another inconsistency. */
    void onFinding(StoreCheckFinding finding);

    /**
     * Gives early notice of a segment's first corrupt offset. The findings with the losses follow
     * when the whole bucket has been read, which may take hours.
     */
    default void onCorruption(SegmentId segment, long fileOffset) {}

    /** Reports a corrupt index for an inclusive range of segments, in addition to its finding. */
    default void onCorruptIndex(int bucketId, int firstSegment, int lastSegment) {}

    /** Reports a compressed segment whose frames are intact, but whose metadata has a bad copy. */
    default void onRedundancyLost(SegmentId segment, String problem) {
        onNote(problem + "; the server's next scrub rewrites the file if it is on the local disk");
    }

    /** Reports an observation that is not corruption. */
    void onNote(String note);
}
