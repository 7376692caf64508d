package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
import io.sierra.storage.segment.SegmentHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A corrupt byte range of a segment file that no backup can restore, together with the lost log
 * entries for which a repair will write placeholders there.
 */
final class UnrecoverableSegmentRange {
    /** The size of the smallest event: a one-byte stream id and nothing else. */
    static final long SHORTEST_EVENT_BYTES = 45;

    final Segment segment;

    /** The corrupt bytes; open-ended if the repair may choose where the segment ends. */
    final ByteRange range;

    /** The header of the only entry that was in this range, or null if none is readable. */
    final CorruptRange.@Nullable Header entry;

    /** The losses whose LOST frames will be written into this range. */
    final List<Loss> losses = new ArrayList<>();

    static final class Segment {
        final SegmentFile file;

        /** The segment's header, or null if it is corrupt or missing. */
        final @Nullable SegmentHeader header;

        /** The partitions that have surviving entries before this segment. */
        final Set<Integer> partitionsBegun = new TreeSet<>();

        final List<UnrecoverableSegmentRange> holes = new ArrayList<>();

        /** The exclusive end offset of the frames that still exist. */
        long framesEnd;

        boolean hasTornTail;

        Segment(SegmentFile file, @Nullable SegmentHeader header) {
            this.file = file;
            this.header = header;
        }
    }

    /** A range of a partition's entries to accept as lost, as its LOST frame will record it. */
    static final class Loss {
        /** The entries, with as many stream versions as fit in the frame. */
        LostEntries entries;

        /** Versions that are known to be lost but do not fit in the frame. */
        List<Versions> forgotten = List.of();

        Loss(LostEntries entries) {
            this.entries = entries;
        }

        /** Records as many versions as fit, preferring the last ones, which must not be reused. */
        void take(List<Versions> known, long availableBytes) {
            int count = entries.withVersions(known).maxVersionRanges(availableBytes);
            entries = entries.withVersions(known.subList(known.size() - count, known.size()));
            forgotten = List.copyOf(known.subList(0, known.size() - count));
        }

        /** Returns true if the stream and version of every lost event are known. */
        boolean areVersionsKnown() {
            return Stream.concat(entries.versions().stream(), forgotten.stream())
                            .mapToLong(Versions::count)
                            .sum()
                    == entries.endSequence() - entries.firstSequence();
        }
    }

    UnrecoverableSegmentRange(
            Segment segment, ByteRange range, CorruptRange.@Nullable Header entry) {
        this.segment = segment;
        this.range =
                new ByteRange(
                        range.start(),
                        Math.max(range.end(), range.start() + FrameEncoder.lengthOfEmptyFrame()));
        this.entry = entry;
    }

    /** Returns true if the segment's checkpoint was in this range. */
    boolean hasCheckpoint() {
        return range.start() == SegmentHeader.LENGTH_BYTES;
    }

    /**
     * Returns the bytes left after the planned frames, which is negative if they do not fit.
     *
     * @param positions the number of positions in the checkpoint, if the hole must hold it
     */
    long leftBytes(int positions) {
        long checkpoint = hasCheckpoint() ? FrameEncoder.lengthOfCheckpoint(positions) : 0;
        return range.end()
                - range.start()
                - checkpoint
                - losses.stream().mapToLong(loss -> loss.entries.lengthBytes()).sum();
    }
}
