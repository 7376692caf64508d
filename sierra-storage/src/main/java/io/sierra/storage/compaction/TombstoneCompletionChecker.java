package io.sierra.storage.compaction;

import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the events that a tombstone (a deletion record) covers are already gone from the
 * segment files, so that compaction can skip the tombstone. That is usual in a restored store, and
 * on a replica that received only placeholders for those events. The check uses the indexes, so it
 * does not cover log entries that a later leader has replaced. Not thread-safe.
 *
 * <p>Every indexed event is checked, because a replica can receive some events of a tombstone with
 * their contents and others without.
 */
final class TombstoneCompletionChecker implements AutoCloseable {
    /** For a tombstone with more indexed events, reading the segments is cheaper. */
    private static final int MAX_CHECKED_EVENTS = 10_000;

    private final int bucketId;
    private final BucketFiles files;
    private final BucketIndex index;
    private final IntFunction<@Nullable String> corruption;
    private final FrameCursor cursor;

    /** The segments whose current files are known to be durable, and to have no older copy. */
    private final BitSet settled = new BitSet();

    /** The segments of which cold storage may still have an older copy. */
    private final BitSet unsettled = new BitSet();

    /** The result of {@link #isCompactionUnfinished}; null until the first proof. */
    private @Nullable Boolean isUnfinished;

    /** Creates a prover; {@code corruption} returns why a partition is offline, or null. */
    TombstoneCompletionChecker(
            int bucketId,
            BucketFiles files,
            BucketIndex index,
            BucketReader reader,
            IntFunction<@Nullable String> corruption) {
        this.bucketId = bucketId;
        this.files = files;
        this.index = index;
        this.corruption = corruption;
        this.cursor = reader.cursor();
    }

    /** Returns true only if no indexed frame holds anything that the tombstone would remove. */
    boolean isApplied(Tombstone tombstone) {
        if (tombstone.expiry() instanceof Expiry.Prefix) {
            return false; // no index lists the events of a prefix
        }
        try {
            if (isCompactionUnfinished()) {
                return false;
            }
            for (Tombstone part : tombstone.splitByStream()) {
                if (!isAppliedToStream(part)) {
                    return false;
                }
            }
            return corruption.apply(tombstone.partitionId()) == null;
        } catch (IOException _) {
            return false; // compaction will report the error
        }
    }

    /**
     * After an interrupted compaction, the catalogue still lists events that no frame holds. Only
     * their tombstones hide these events, and make compaction finish its work.
     */
    private boolean isCompactionUnfinished() throws IOException {
        if (isUnfinished == null) {
            isUnfinished = Catalogue.hasExpiryDeltas(files.device(), files.storeId(), bucketId);
        }
        return isUnfinished;
    }

    private boolean isAppliedToStream(Tombstone part) throws IOException {
        if (part.lastSequence() > index.lastSequence(part.partitionId())) {
            return false; // a former replica may have the events in uncommitted entries
        }
        StreamKey key = StreamKey.of(part.streamId(), part.partitionId());
        FoundEvent found = new FoundEvent();
        long wanted = part.lastVersion();
        for (int checked = 0; checked < MAX_CHECKED_EVENTS; checked++) {
            long version =
                    wanted < part.firstVersion()
                            ? -1
                            : index.lastStreamVersionUpTo(key.high(), key.low(), wanted, found);
            if (version < part.firstVersion()) {
                return true;
            }
            if (!isRemoved(part, version, found.location())
                    || !isSettled(FrameLocation.segmentNumber(found.location()))) {
                return false;
            }
            wanted = version - 1;
        }
        return false;
    }

    private boolean isRemoved(Tombstone part, long version, long location) throws IOException {
        FrameReader frame = cursor.moveToHeader(location);
        if (frame == null || frame.kind().isGapMarker()) {
            return true;
        }
        if (!cursor.moveToVersion(part.streamId(), version, /* isBackwards= */ true)) {
            return false;
        }
        if (!part.covers(frame)) {
            return true; // such as a snapshot that is newer than the trim
        }
        return part.expiry() == null ? frame.isErased() : frame.isExpired() && hasSurvivor(frame);
    }

    /** Compaction turns a frame without a surviving event into an expired range. */
    private boolean hasSurvivor(FrameReader frame) throws IOException {
        cursor.verifyFrame();
        frame.rewindEvents();
        while (frame.nextEvent()) {
            if (!frame.isExpired()) {
                return true;
            }
        }
        return false;
    }

    /** A crash may have interrupted the compaction of a segment right after its rename. */
    private boolean isSettled(int segment) throws IOException {
        if (!settled.get(segment) && !unsettled.get(segment)) {
            SegmentId id = files.segmentId(bucketId, segment);
            files.device().syncDirectory(id.directory());
            boolean hasNote = !ArchiveIntentLog.pendingFilesOf(files.device(), id).isEmpty();
            (hasNote ? unsettled : settled).set(segment);
        }
        return settled.get(segment);
    }

    @Override
    public void close() {
        cursor.close();
    }
}
