package io.sierra.storage.read;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Owner;
import io.sierra.storage.concurrent.Published;

/**
 * A partition's first sequence that readers may not see yet; 0 for an empty partition. It never
 * decreases, and it alone decides which events are visible.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class Watermark {
    private final Owner owner = new Owner();
    @Published private volatile long end;

    /** Returns the exclusive end of the committed sequences. */
    public long end() {
        return end;
    }

    /** Makes everything below {@code newEnd} visible. */
    public void advanceTo(long newEnd) {
        assert owner.isCurrentThread() : "only the owner thread may advance a watermark";
        assert newEnd >= end : "watermark would decrease: " + end + " -> " + newEnd;
        end = newEnd;
    }

    /** Transfers ownership to the next thread that advances the watermark. */
    public void handOver() {
        owner.handOver();
    }
}
