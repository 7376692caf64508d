package io.sierra.storage.segment;

import io.sierra.storage.segment.LostEntries.Versions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The sequences that a restore has skipped in a partition. The discarded events had sequences in
 * this range, so a consumer's position shows whether it has read any of them.
 *
 * <p>A jump is stored as a {@link FrameKind#LOST} frame whose only version range is a {@link
 * #markerVersions}. Replication and backups copy the marker like any lost version, also in releases
 * that know no jumps. The marker depends on the frame's range, so it does not apply to an accepted
 * loss that includes the jump.
 *
 * @param firstSequence the end of the restored events
 * @param endSequence the sequence of the first event after the restore
 */
public record SequenceJump(long firstSequence, long endSequence) {
    /** At 30,000 events per second, a partition needs a year for this many sequences. */
    public static final long MIN_LENGTH = 1_000_000_000_000L;

    /** "$JUMP$" in ASCII, followed by 16 bits for the partition id. */
    private static final long MARKER_PREFIX = 0x244A_554D_5024_0000L;

    private static final long PARTITION_MASK = 0xFFFF;
    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

    /**
     * Returns the length of a restore's jumps. No partition appends an event per microsecond, so
     * the jump also covers all events that followed an earlier restore of the same recovery point.
     *
     * @param age the time since the recovery point
     */
    public static long lengthFor(Duration age) {
        return MIN_LENGTH + Math.max(0, TimeUnit.MICROSECONDS.convert(age));
    }

    /** Returns true if so many sequences may include a jump, and so are no count of events. */
    public static boolean fitsIn(long sequences) {
        return sequences >= MIN_LENGTH;
    }

    /** Returns true if a LOST frame with these fields is a jump, and not an accepted loss. */
    public static boolean isJumpMarker(
            long firstSequence, long endSequence, List<Versions> versions) {
        if (versions.size() != 1) {
            return false;
        }
        int partitionId = (int) (versions.getFirst().keyLow() & PARTITION_MASK);
        return versions.getFirst()
                .equals(new SequenceJump(firstSequence, endSequence).markerVersions(partitionId));
    }

    /**
     * Returns true if a key in a stream index belongs to a {@link #markerVersions}, not to a
     * stream.
     */
    public static boolean isMarkerKey(long keyLow) {
        return (keyLow & ~PARTITION_MASK) == MARKER_PREFIX;
    }

    /** Returns version 0 of a stream key that is unique to this jump of a partition. */
    public Versions markerVersions(int partitionId) {
        long keyLow = MARKER_PREFIX | partitionId;
        long keyHigh =
                ((keyLow * GOLDEN_RATIO + firstSequence) * GOLDEN_RATIO + endSequence)
                        * GOLDEN_RATIO;
        return new Versions(keyHigh, keyLow, /* firstVersion= */ 0, /* count= */ 1);
    }

    public long length() {
        return endSequence - firstSequence;
    }
}
