package io.sierra.backup.restore;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Appends a {@link SequenceJump} to each partition of a restored store, in the last segment of its
 * bucket. Like the end of an accepted loss, the frames may exceed the segment size.
 *
 * @param length the length of each jump, by which the jumps of one restore are recognized
 */
record SequenceJumpWriter(Device device, long length) {
    private static final SecureRandom DIGESTS = new SecureRandom();

    /**
     * Appends the missing jumps of some partitions of a bucket. Omits a partition whose end is lost
     * to corruption.
     *
     * @return the first sequence of the jump, for each of the partitions that now has its jump
     */
    Map<Integer, Long> appendTo(SegmentId segment, List<Integer> ids) throws IOException {
        Map<Integer, Long> starts = new TreeMap<>();
        if (!device.exists(segment.dataFile())) {
            return starts;
        }
        LogWalk logs =
                new LogWalk(
                        ids,
                        new LogWalk.Listener() {
                            @Override
                            public void onEntry(FrameReader entry) {
                                if (entry.isSequenceJump()
                                        && entry.endSequence() - entry.firstSequence() == length) {
                                    starts.put(entry.partitionId(), entry.firstSequence());
                                }
                            }
                        });
        long end;
        try (FrameWalk frames =
                FrameWalk.ofNewestSegment(
                        ValidFrameFinder.forImmutableFile(
                                segment, device.openForReading(segment.dataFile())))) {
            logs.replayAll(frames);
            if (frames.hasUnknownLogEnd()) {
                return starts;
            }
            end = frames.fileOffset();
        }
        List<LostEntries> jumps =
                ids.stream()
                        .filter(id -> !starts.containsKey(id) && logs.isIntact(id))
                        .map(id -> jumpAfter(logs.positionOf(id), length))
                        .toList();
        try {
            if (!jumps.isEmpty()) {
                write(jumps, segment, end);
            }
            jumps.forEach(jump -> starts.put(jump.partitionId(), jump.firstSequence()));
        } catch (CorruptSegmentException _) {
            // Without its header, all partitions of the bucket are offline.
        }
        return starts;
    }

    private void write(List<LostEntries> jumps, SegmentId segment, long start) throws IOException {
        try (DeviceFile file = device.open(segment.dataFile())) {
            SegmentHeader header = SegmentHeader.read(file, segment);
            long sequences = jumps.stream().mapToLong(LostEntries::lostCount).sum();
            ByteBuffer frames = encode(jumps, segment, start);
            long end = start + frames.remaining();
            file.write(header.withSkippedSequences(sequences).encode(), 0);
            file.write(frames, start);
            file.setSize(end + FrameEncoder.lengthOfEmptyFrame()); // see RestoredOpenSegment.pad
            file.sync();
        }
    }

    static LostEntries jumpAfter(Position end, long length) {
        SequenceJump jump = new SequenceJump(end.nextSequence(), end.nextSequence() + length);
        long logIndex = end.lastLogIndex() + 1;
        // A digest that equals the chain would mark the end as guessed.
        int digest = end.digest() ^ DIGESTS.nextInt(1, Integer.MAX_VALUE);
        return new LostEntries(
                end.partitionId(),
                logIndex,
                logIndex,
                Math.max(end.lastTerm(), BucketStore.ALONE_TERM),
                jump.firstSequence(),
                jump.endSequence(),
                end.digest(),
                digest,
                List.of(jump.markerVersions(end.partitionId())));
    }

    /** The frames commit themselves, and a last frame proves that they were durable. */
    private static ByteBuffer encode(List<LostEntries> jumps, SegmentId segment, long start) {
        long lengthBytes =
                jumps.stream().mapToLong(LostEntries::lengthBytes).sum()
                        + FrameEncoder.lengthOfEmptyFrame();
        ByteBuffer frames =
                ByteBuffer.allocate(Math.toIntExact(lengthBytes)).order(ByteOrder.LITTLE_ENDIAN);
        FrameEncoder encoder = new FrameEncoder();
        for (LostEntries jump : jumps) {
            long offset = start + frames.position();
            FrameStamp stamp = new FrameStamp(segment, offset, offset, jump.endSequence());
            encoder.encodeGapMarker(FrameKind.LOST, frames, stamp, jump, (int) jump.lengthBytes());
        }
        long offset = start + frames.position();
        encoder.encodeDurableEndMarker(
                frames, new FrameStamp(segment, offset, offset, /* watermark= */ 0));
        return frames.flip();
    }
}
