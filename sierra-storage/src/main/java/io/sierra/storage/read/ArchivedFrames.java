package io.sierra.storage.read;

import java.io.IOException;

/** Access to frames in cold storage, which may be slow and must not block the bucket thread. */
public interface ArchivedFrames {
    /** The instance for a bucket without cold storage. */
    ArchivedFrames NONE =
            new ArchivedFrames() {
                @Override
                public boolean areIn(int segmentNumber) {
                    return false;
                }

                @Override
                public void requireAtHand(long frameLocation) {}
            };

    /** Returns true if the segment is in cold storage. */
    boolean areIn(int segmentNumber);

    /**
     * Throws unless the frame is local or has been fetched from cold storage. Bucket thread only.
     *
     * @throws IOException if the frame has not been fetched yet, or cold storage has failed
     */
    void requireAtHand(long frameLocation) throws IOException;
}
