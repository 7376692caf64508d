package io.sierra.storage.read;

import java.io.IOException;

/** Frames in an archive, which may be slow or away: the thread of a bucket must not wait for it. */
public interface ArchivedFrames {
    /** Those of a bucket without an archive. */
    ArchivedFrames NONE =
            new ArchivedFrames() {
                @Override
                public boolean areIn(int segmentNumber) {
                    return false;
                }

                @Override
                public void requireAtHand(long frameLocation) {}
            };

    /** Whether a segment is in an archive. */
    boolean areIn(int segmentNumber);

    /**
     * Returns if a frame can be read without the archive. For the bucket's thread.
     *
     * @throws IOException if not yet, or if the archive has failed
     */
    void requireAtHand(long frameLocation) throws IOException;
}
