package io.sierra.storage.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.segment.DamagedRange;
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

/** Bytes of a segment that are given up, and the entries that frames in there will stand for. */
final class Hole {
    /** The shortest event: one byte of stream id, and nothing else. */
    static final long SHORTEST_EVENT_BYTES = 45;

    final Segment segment;

    /** Without an end if that may be chosen. */
    final ByteRange range;

    /** The only entry that was in it, if its header tells. */
    final DamagedRange.@Nullable Header entry;

    /** Losses that frames here will stand for. */
    final List<Loss> losses = new ArrayList<>();

    /** A segment that may have holes. */
    static final class Segment {
        final SegmentFile file;

        /** Null if it is damaged or missing. */
        final @Nullable SegmentHeader header;

        /** Partitions with entries that are left before the segment. */
        final Set<Integer> partitionsBegun = new TreeSet<>();

        final List<Hole> holes = new ArrayList<>();

        /** Exclusive end of the frames, as far as they are there. */
        long framesEnd;

        boolean hasTornTail;

        Segment(SegmentFile file, @Nullable SegmentHeader header) {
            this.file = file;
            this.header = header;
        }
    }

    /** Entries of a partition that are given up, as the frame that stands for them will tell it. */
    static final class Loss {
        /** The entries, with the versions that the frame has room for. */
        LostEntries entries;

        /** Versions that are known to be lost but that the frame has no room for. */
        List<Versions> forgotten = List.of();

        Loss(LostEntries entries) {
            this.entries = entries;
        }

        /**
         * Takes as many versions as fit. The last ones of a stream stay: it must not give them
         * again.
         */
        void take(List<Versions> known, long roomBytes) {
            int count = entries.withVersions(known).versionsThatFit(roomBytes);
            entries = entries.withVersions(known.subList(known.size() - count, known.size()));
            forgotten = List.copyOf(known.subList(0, known.size() - count));
        }

        /** Whether stream and version of each of its events are known. */
        boolean areVersionsKnown() {
            return Stream.concat(entries.versions().stream(), forgotten.stream())
                            .mapToLong(Versions::count)
                            .sum()
                    == entries.endSequence() - entries.firstSequence();
        }
    }

    Hole(Segment segment, ByteRange range, DamagedRange.@Nullable Header entry) {
        this.segment = segment;
        this.range =
                new ByteRange(
                        range.start(),
                        Math.max(range.end(), range.start() + FrameEncoder.lengthOfEmpty()));
        this.entry = entry;
    }

    /** Whether the segment's checkpoint was in it. */
    boolean hasCheckpoint() {
        return range.start() == SegmentHeader.LENGTH_BYTES;
    }

    /**
     * Bytes that are left after the frames that will be here; negative if these have no room.
     *
     * @param positions in the checkpoint, if the segment's was here
     */
    long leftBytes(int positions) {
        long checkpoint = hasCheckpoint() ? FrameEncoder.lengthOfCheckpoint(positions) : 0;
        return range.end()
                - range.start()
                - checkpoint
                - losses.stream().mapToLong(loss -> loss.entries.lengthBytes()).sum();
    }
}
