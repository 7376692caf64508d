package io.sierra.storage.read;

import java.io.IOException;

/**
 * Tells a reader whether a frame is in cold storage, and whether it has been fetched from there. A
 * bucket's writer thread checks this before it reads, because it must not block on slow storage.
 */
public interface ArchivedFrameAvailability {
    /** The instance for a bucket without cold storage. */
    ArchivedFrameAvailability NONE =
            new ArchivedFrameAvailability() {
                @Override
                public boolean isArchived(int segmentNumber) {
                    return false;
                }

                @Override
                public void requireAvailableLocally(long frameLocation) {}
            };

    boolean isArchived(int segmentNumber);

    /**
     * Throws unless the frame is local or has been fetched from cold storage. Bucket thread only.
     *
     * @throws IOException if the frame has not been fetched yet, or cold storage has failed
     */
    void requireAvailableLocally(long frameLocation) throws IOException;
}
