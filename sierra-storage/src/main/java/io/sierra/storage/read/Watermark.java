package io.sierra.storage.read;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.ThreadOwner;

/**
 * The commit position of a partition: the first sequence that readers may not see yet, or 0 for an
 * empty partition. It decreases only if the partition is removed from this node, and it alone
 * decides which events are visible.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class Watermark {
    private final ThreadOwner owner = new ThreadOwner();
    @Published private volatile long end;

    /** The highest end before a removal. Guarded by the bucket's lock for readers. */
    private long removedEnd;

    /** Returns the exclusive end of the committed sequences. */
    public long endSequence() {
        return end;
    }

    /** Makes everything below {@code newEnd} visible. */
    public void advanceTo(long newEnd) {
        assert owner.isCurrentThread() : "only the owner thread may advance a watermark";
        assert newEnd >= end : "watermark would decrease: " + end + " -> " + newEnd;
        end = newEnd;
    }

    /** Transfers ownership to the next thread that advances the watermark. */
    public void releaseOwnership() {
        owner.releaseOwnership();
    }

    /** Sets the end after the bucket was reopened, while no reader runs. */
    public void resetTo(long newEnd) {
        removedEnd = Math.max(removedEnd, end);
        end = newEnd;
    }

    /** Returns true if events below an earlier value of this watermark are no longer stored. */
    boolean wasRemoved(long earlierEnd) {
        return earlierEnd <= removedEnd && earlierEnd > end;
    }
}
