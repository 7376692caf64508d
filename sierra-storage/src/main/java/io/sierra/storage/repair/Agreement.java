package io.sierra.storage.repair;

import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;

/** Comparison of the entries in a file with those of a copy, by partition and log index. */
final class Agreement {
    /** Whether the copy has each good frame of the file that it is long enough for, and no more. */
    boolean isWhole = true;

    /** End of the last entry that both have, before any difference. */
    long matchedEnd = SegmentHeader.LENGTH_BYTES;

    /**
     * Compares the two, and closes them.
     *
     * @param isOlder whether the file has lost frames where the copy has the entries
     */
    Agreement(FrameWalk file, FrameWalk copy, long copyEnd, boolean isOlder) throws IOException {
        try (file;
                copy) {
            FrameReader ours = file.frame();
            FrameReader theirs = copy.frame();
            boolean isInDamage = false;
            while (isWhole && file.fileOffset() < copyEnd) {
                long start = file.fileOffset();
                if (!file.next()) {
                    isWhole = isInDamage; // else the log ends here, and the copy goes on
                    break;
                }
                DamagedRange damage = file.damage();
                isInDamage = damage != null;
                DamagedRange.Header entry = damage == null ? null : damage.entry();
                boolean isThere =
                        (damage == null || entry != null) && copy.from(start).nextIfValid();
                if (entry != null
                        && isThere
                        && entry.partitionId() == theirs.partitionId()
                        && entry.lastLogIndex() == theirs.lastLogIndex()) {
                    matchedEnd = copy.fileOffset();
                } else if (damage == null && !mayDiffer(ours.kind(), isOlder)) {
                    // A filler may stand for an entry that was no part of its log.
                    isWhole =
                            isThere
                                    && (theirs.kind() == FrameKind.FILLER
                                            ? theirs.lengthBytes() == ours.lengthBytes()
                                            : isSame(ours, theirs));
                    matchedEnd =
                            isWhole && ours.kind().isLogEntry() ? file.fileOffset() : matchedEnd;
                }
            }
        }
    }

    private static boolean mayDiffer(FrameKind kind, boolean isOlder) {
        return kind == FrameKind.CHECKPOINT
                || kind == FrameKind.FILLER
                || (kind == FrameKind.LOST && isOlder);
    }

    /** Erasing changes none of these. */
    private static boolean isSame(FrameReader one, FrameReader other) {
        return one.lengthBytes() == other.lengthBytes()
                && one.partitionId() == other.partitionId()
                && one.logIndex() == other.logIndex()
                && one.chain() == other.chain()
                && one.digest() == other.digest();
    }
}
