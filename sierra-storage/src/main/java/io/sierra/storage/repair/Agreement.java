package io.sierra.storage.repair;

import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;

/**
 * Comparison of the frames in a file with those of a copy. An entry is the same in both if it has
 * the same partition, log index, chain and digest; erasing changes none of these.
 */
final class Agreement {
    /** Whether the two have the same entries wherever both have a good one. */
    boolean isSameLog = true;

    /** Whether the file's frames end without damage, and the copy goes on. */
    boolean endsEarly;

    /** Whether the file has a lost frame or a filler where the copy has something else. */
    boolean hasHole;

    /** End of the last entry that both have, before any difference. */
    long matchedEnd = SegmentHeader.LENGTH_BYTES;

    /**
     * Compares the two, and closes them.
     *
     * @param isOlder whether the copy is from before a loss that the file has accepted
     */
    Agreement(FrameWalk file, FrameWalk copy, long copyEnd, boolean isOlder) throws IOException {
        try (file;
                copy) {
            FrameReader ours = file.frame();
            FrameReader theirs = copy.frame();
            DamagedRange damage = null;
            while (isSameLog && file.fileOffset() < copyEnd) {
                long start = file.fileOffset();
                if (!file.next()) {
                    endsEarly = damage == null;
                    break;
                }
                damage = file.damage();
                boolean isThere =
                        (damage == null || damage.entry() != null)
                                && copy.from(start).nextIfValid();
                if (damage != null) {
                    matchedEnd =
                            isThere && isSameTransaction(ours, theirs)
                                    ? file.fileOffset()
                                    : matchedEnd;
                } else if (isThere && isSame(ours, theirs)) {
                    matchedEnd = ours.kind().hasEvents() ? file.fileOffset() : matchedEnd;
                } else if (ours.kind() == FrameKind.FILLER
                        || (ours.kind() == FrameKind.LOST && isOlder)) {
                    hasHole = true;
                } else if (ours.kind() != FrameKind.CHECKPOINT) {
                    // A filler may stand for an entry that was no part of its log.
                    isSameLog =
                            isThere
                                    && theirs.kind() == FrameKind.FILLER
                                    && theirs.lengthBytes() == ours.lengthBytes();
                }
            }
        }
    }

    private static boolean isSame(FrameReader one, FrameReader other) {
        return hasSamePlace(one, other) && one.digest() == other.digest();
    }

    /** The same by the headers alone, for a frame whose body is damaged. */
    private static boolean isSameTransaction(FrameReader one, FrameReader other) {
        return one.kind().hasEvents()
                && hasSamePlace(one, other)
                && one.transactionIdMostSignificantBits()
                        == other.transactionIdMostSignificantBits()
                && one.transactionIdLeastSignificantBits()
                        == other.transactionIdLeastSignificantBits();
    }

    private static boolean hasSamePlace(FrameReader one, FrameReader other) {
        return one.lengthBytes() == other.lengthBytes()
                && one.partitionId() == other.partitionId()
                && one.logIndex() == other.logIndex()
                && one.chain() == other.chain();
    }
}
