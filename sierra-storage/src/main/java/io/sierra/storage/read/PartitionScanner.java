package io.sierra.storage.read;

import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.selection.SelectionIndex;
import java.io.IOException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Scans the events of a partition, and jumps over the events that compaction has removed. */
class PartitionScanner extends EventScanner {
    /** A run of this many events is worth reading ahead in the file. */
    static final int SEQUENTIAL_RUN = 64;

    private final BucketIndex index;
    final int partitionId;
    private final IntFunction<@Nullable String> offlineReason;
    private final StreamLister lister;

    /** Null until the scan meets a gone frame, so that other scans never search the index. */
    private @Nullable SurvivingEventCursor survivors;

    PartitionScanner(
            BucketIndex index,
            SegmentTimeRanges times,
            FrameCursor cursor,
            int partitionId,
            IntFunction<@Nullable String> offlineReason,
            StreamLister lister,
            ScanRange range,
            long count) {
        super(cursor, times, range, count, /* endsEarly= */ false);
        this.index = index;
        this.partitionId = partitionId;
        this.offlineReason = offlineReason;
        this.lister = lister;
    }

    /** Creates a scanner for another range, which shares the cursor of {@code other}. */
    PartitionScanner(PartitionScanner other, ScanRange range, long count) {
        this(
                other.index,
                other.times,
                other.cursor,
                other.partitionId,
                other.offlineReason,
                other.lister,
                range,
                count);
    }

    @Override
    void locate(long first, long[] found, int count) throws IOException {
        var _ = index.locateSequences(partitionId, first, found, count);
    }

    /** A replay also reads the bucket's other partitions, whose frames fill the gaps. */
    @Override
    boolean isSequential(long[] batch, int count) {
        return hasSparseSurvivors() ? count >= SEQUENTIAL_RUN : count > 1;
    }

    final boolean hasSparseSurvivors() {
        return survivors != null && survivors.isSparse();
    }

    @Override
    long skipUnselected(long wanted) throws IOException {
        return survivors == null ? wanted : survivors.next(wanted);
    }

    @Override
    long distanceToLast() {
        return survivors != null && survivors.isSparse()
                ? Math.min(super.distanceToLast(), survivors.runAfter(number()))
                : super.distanceToLast();
    }

    /** Returns the selection index, or null if there is none or the partition is offline. */
    final @Nullable SelectionIndex selections() {
        return offlineReason.apply(partitionId) == null ? lister.selectionIndex() : null;
    }

    /** Notes that a location holds no event any more, and starts to follow the survivors. */
    private void onGone(long location) {
        if (survivors != null) {
            survivors.onMissed(FrameLocation.segmentNumber(location));
            return;
        }
        SelectionIndex selections = selections();
        if (selections != null) {
            survivors = new SurvivingEventCursor(selections, partitionId, isBackwards());
        }
    }

    @Override
    long moveTo(long location, long wanted) throws IOException {
        FrameReader frame = cursor.moveToHeader(location);
        if (frame == null || frame.kind() == FrameKind.GONE) {
            onGone(location);
        }
        if (frame == null) {
            return after(wanted);
        }
        if (isLost(frame, partitionId, wanted)) {
            return after(frame);
        }
        long event = wanted - frame.firstSequence();
        if (frame.partitionId() != partitionId || event < 0 || event >= frame.eventCount()) {
            throw new IOException(
                    "%s: the index points to offset %d for sequence %d of partition %d, but the event is not at that offset: run 'sierradb verify' to check for corruption"
                            .formatted(
                                    cursor.description(), frame.fileOffset(), wanted, partitionId));
        }
        cursor.moveToEvent((int) event);
        return cursor.isExpired() ? after(wanted) : wanted;
    }

    @Override
    long lastUpTo(long wanted, FoundEvent found) throws IOException {
        return index.lastSequenceUpTo(partitionId, wanted, found);
    }

    /** Skips a lost or expired range, whose first sequence is indexed and points to its marker. */
    @Override
    long skipMissing(long missing) throws IOException {
        FoundEvent found = new FoundEvent();
        long before = lastUpTo(missing, found);

        if (before >= 0) {
            cursor.close(); // the mapped file may be older than the index
            FrameReader frame = cursor.moveToHeader(found.location());
            if (frame == null || frame.kind() == FrameKind.GONE) {
                onGone(found.location());
            }
            // A missing frame was merged into an earlier expired range. In an offline partition,
            // the gap up to the next indexed sequence may also hide events that have not expired.
            if (frame == null && offlineReason.apply(partitionId) == null) {
                return isBackwards() ? before - 1 : index.firstSequenceFrom(partitionId, missing);
            }
            if (frame != null && isLost(frame, partitionId, missing)) {
                return after(frame);
            }
        }
        String reason = offlineReason.apply(partitionId);
        if (reason != null) {
            throw new PartitionFailedException(partitionId, reason, /* cause= */ null);
        }
        throw missingFromIndex(partitionId, missing);
    }

    static IOException missingFromIndex(int partitionId, long sequence) {
        return new IOException(
                "partition %d: the index has no sequence %d, so it is incomplete or corrupt: stop the server and run 'sierradb reindex'"
                        .formatted(partitionId, sequence));
    }

    private long after(long sequence) {
        return isBackwards() ? sequence - 1 : sequence + 1;
    }

    private long after(FrameReader lost) {
        return isBackwards() ? lost.firstSequence() - 1 : lost.endSequence();
    }

    /** Returns true if the frame marks the sequence as lost or expired. */
    static boolean isLost(FrameReader frame, int partitionId, long sequence) {
        return frame.kind().isGapMarker()
                && frame.partitionId() == partitionId
                && frame.firstSequence() <= sequence
                && sequence < frame.endSequence();
    }
}
