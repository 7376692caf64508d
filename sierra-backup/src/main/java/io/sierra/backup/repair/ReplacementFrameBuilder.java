package io.sierra.backup.repair;

import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Builds consecutive replacement frames, which are encoded lazily when read. Each frame declares
 * everything before it durable, which is true by the time the repaired file is renamed into place.
 */
final class ReplacementFrameBuilder {
    private static final int MAX_FILLER_BYTES = 1 << 20;

    private final SegmentId segment;
    private final long start;
    private final NavigableMap<Long, PendingFrame> frames = new TreeMap<>();
    private final FrameEncoder encoder = new FrameEncoder();
    private long end;

    private interface FrameWriter {
        void put(ByteBuffer buffer, FrameStamp stamp, int lengthBytes);
    }

    private record PendingFrame(int lengthBytes, FrameWriter writer) {}

    ReplacementFrameBuilder(SegmentId segment, long start) {
        this.segment = segment;
        this.start = start;
        this.end = start;
    }

    /** Returns a patch that replaces a range with padding. */
    static SegmentPatch fillersFor(SegmentId segment, ByteRange range) {
        ReplacementFrameBuilder fillers = new ReplacementFrameBuilder(segment, range.start());
        fillers.fill(range.end());
        return fillers.patch(/* zerosEnd= */ 0, SegmentPatch.Source.Generated.MARK);
    }

    /** Returns the exclusive end offset of the frames added so far. */
    long end() {
        return end;
    }

    /** Adds a checkpoint frame that is padded with {@code zeros} zero bytes. */
    void addCheckpoint(Collection<Position> positions, long zeros) {
        add(
                FrameEncoder.lengthOfCheckpoint(positions.size()) + zeros,
                (buffer, stamp, length) ->
                        encoder.encodeCheckpoint(
                                buffer, stamp, positions, /* carriedBytes= */ 0, length));
    }

    void addLost(LostEntries entries, long lengthBytes) {
        add(
                lengthBytes,
                (buffer, stamp, length) ->
                        encoder.encodeGapMarker(
                                FrameKind.LOST, buffer, stampOf(stamp, entries), entries, length));
    }

    /**
     * A marker with a known end commits only with its successor, because a leader may still replace
     * the entries around it. A guessed end commits at once, so that its sequences are never reused.
     */
    private static FrameStamp stampOf(FrameStamp stamp, LostEntries entries) {
        long watermark = entries.hasEstimatedEnd() ? entries.endSequence() : 0;
        return new FrameStamp(stamp.segment(), stamp.fileOffset(), stamp.durableEnd(), watermark);
    }

    void addDurableEnd() {
        add(
                FrameEncoder.lengthOfEmptyFrame(),
                (buffer, stamp, _) -> encoder.encodeDurableEndMarker(buffer, stamp));
    }

    /**
     * Adds fillers up to {@code to}, which must be the current end or at least a frame header away.
     * No filler leaves a remainder that is too short for a header.
     */
    void fill(long to) {
        long shortest = FrameEncoder.lengthOfEmptyFrame();
        while (end < to) {
            long left = to - end;
            long length = Math.min(left, MAX_FILLER_BYTES);
            if (left > length && left - length < shortest) {
                length -= shortest;
            }
            add(length, encoder::encodeFiller);
        }
    }

    private void add(long lengthBytes, FrameWriter writer) {
        frames.put(end, new PendingFrame((int) lengthBytes, writer));
        end += lengthBytes;
    }

    /** Returns a patch with these frames, followed by zeros up to {@code zerosEnd}. */
    SegmentPatch patch(long zerosEnd, SegmentPatch.Source source) {
        return new SegmentPatch(start, Math.max(end, zerosEnd), this::read, source);
    }

    private void read(ByteBuffer target, long fileOffset) {
        long at = fileOffset;
        while (target.hasRemaining() && at < end) {
            Map.Entry<Long, PendingFrame> frame = frames.floorEntry(at);
            ByteBuffer encoded = encode(frame.getKey(), frame.getValue());
            encoded.position((int) (at - frame.getKey()));
            encoded.limit(Math.min(encoded.limit(), encoded.position() + target.remaining()));
            at += encoded.remaining();
            target.put(encoded);
        }
        target.put(new byte[target.remaining()]);
    }

    private ByteBuffer encode(long fileOffset, PendingFrame frame) {
        ByteBuffer buffer = ByteBuffer.allocate(frame.lengthBytes()).order(ByteOrder.LITTLE_ENDIAN);
        FrameStamp stamp = new FrameStamp(segment, fileOffset, fileOffset, /* watermark= */ 0);
        frame.writer().put(buffer, stamp, frame.lengthBytes());
        return buffer.rewind();
    }
}
