package io.sierra.backup.repair;

import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;

/**
 * Compares the frames of a segment file with those of a backup copy. Two entries are equal if they
 * have the same partition, log index, chain and digest, none of which erasing changes.
 */
final class FrameComparison {
    /** True if file and copy have equal entries wherever both have a valid one. */
    boolean isSameLog = true;

    /** True if the file's frames end without corruption before the copy's frames do. */
    boolean endsEarly;

    /** True if the file has a LOST or FILLER frame where the copy has something else. */
    boolean hasHole;

    /** The end offset of the last entry that both have before any difference. */
    long matchedEnd = SegmentHeader.LENGTH_BYTES;

    /** Compares and closes both walks; {@code isOlder} means the copy predates an accepted loss. */
    FrameComparison(FrameWalk file, FrameWalk copy, long copyEnd, boolean isOlder)
            throws IOException {
        try (file;
                copy) {
            FrameReader ours = file.frame();
            FrameReader theirs = copy.frame();
            CorruptRange corruption = null;
            while (isSameLog && file.fileOffset() < copyEnd) {
                long start = file.fileOffset();
                if (!file.next()) {
                    endsEarly = corruption == null;
                    break;
                }
                corruption = file.corruptRange();
                boolean copyHasFrame =
                        (corruption == null || corruption.entryHeader() != null)
                                && copy.startingAt(start).nextIfValid();
                if (corruption != null) {
                    matchedEnd =
                            copyHasFrame && isSameTransaction(ours, theirs)
                                    ? file.fileOffset()
                                    : matchedEnd;
                } else if (copyHasFrame && isSame(ours, theirs)) {
                    matchedEnd = ours.kind().hasEvents() ? file.fileOffset() : matchedEnd;
                } else if (ours.kind() == FrameKind.FILLER || (ours.isAcceptedLoss() && isOlder)) {
                    hasHole = true;
                } else if (ours.kind() != FrameKind.CHECKPOINT) {
                    // A filler may stand for an obsolete entry, which was not part of the log.
                    isSameLog =
                            copyHasFrame
                                    && theirs.kind() == FrameKind.FILLER
                                    && theirs.lengthBytes() == ours.lengthBytes();
                }
            }
        }
    }

    private static boolean isSame(FrameReader one, FrameReader other) {
        return hasSamePosition(one, other) && one.digest() == other.digest();
    }

    /** Compares only the headers, for a frame whose body is corrupt. */
    private static boolean isSameTransaction(FrameReader one, FrameReader other) {
        return one.kind().hasEvents()
                && hasSamePosition(one, other)
                && one.transactionIdMostSignificantBits()
                        == other.transactionIdMostSignificantBits()
                && one.transactionIdLeastSignificantBits()
                        == other.transactionIdLeastSignificantBits();
    }

    private static boolean hasSamePosition(FrameReader one, FrameReader other) {
        return one.lengthBytes() == other.lengthBytes()
                && one.partitionId() == other.partitionId()
                && one.logIndex() == other.logIndex()
                && one.chainDigest() == other.chainDigest();
    }
}
