package io.sierra.storage.testing;

import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Flips bits in the segments of a closed store, and reports which partitions are affected.
 *
 * <p>Only provably durable data is corrupted: in a possibly open segment, frames before a
 * durable-end marker that cannot itself be lost. Recovery could not tell later corruption from a
 * torn write. Each segment is corrupted at most once.
 */
public final class BitRotInjector {
    private static final int HEADER_BYTES = 104;

    /** Upper bound for the padding at the end of a frame, which is never read. */
    private static final int MAX_GAP_BYTES = 8;

    private final RandomGenerator random;
    private final int partitionCount;
    private final int bucketCount;
    private final Set<String> rottenFiles = new HashSet<>();

    /**
     * One injected corruption.
     *
     * @param fileOffset offset of the frame, or 0 for the segment's header
     * @param concerned partitions that may go offline
     * @param rotten partitions that have lost an entry
     */
    public record InjectedCorruption(
            SegmentId segment,
            long fileOffset,
            String what,
            Set<Integer> concerned,
            Set<Integer> rotten) {
        /** Describes the corruption without the store's salt, which differs in each run. */
        @Override
        public String toString() {
            return "%s of %s at %d, concerns %s, loses entries of %s"
                    .formatted(what, segment.dataFile(), fileOffset, concerned, rotten);
        }
    }

    public BitRotInjector(RandomGenerator random, int partitionCount, int bucketCount) {
        this.random = random;
        this.partitionCount = partitionCount;
        this.bucketCount = bucketCount;
    }

    /** Flips bits at a random offset. Returns null if that offset is unsuitable. */
    public @Nullable InjectedCorruption plant(MemoryDevice disk) throws IOException {
        if (!disk.exists("meta.json")) {
            return null;
        }
        FrameScanner all = new FrameScanner(disk);
        int bucketId = random.nextInt(bucketCount);
        List<SegmentId> segments = all.segments(bucketId);
        if (segments.isEmpty()) {
            return null;
        }
        SegmentId segment = segments.get(random.nextInt(segments.size()));
        boolean mayBeOpen = segment.segmentNumber() >= segments.size() - 2;
        List<Frame> frames = all.of(segment);
        long durable = mayBeOpen ? certainlyDurable(frames) : Long.MAX_VALUE;
        List<Frame> candidates = frames.stream().filter(frame -> frame.end() <= durable).toList();
        if (candidates.isEmpty() || !rottenFiles.add(segment.dataFile())) {
            return null;
        }
        return random.nextInt(10) == 0
                ? inSegmentHeader(disk, segment)
                : inFrame(
                        disk,
                        segment,
                        candidates.get(random.nextInt(candidates.size())),
                        frames,
                        mayBeOpen);
    }

    /** Returns a durable end that is recorded in a frame which is itself provably durable. */
    private static long certainlyDurable(List<Frame> frames) {
        long noted = frames.stream().mapToLong(Frame::durableEnd).max().orElse(0);
        return frames.stream()
                .filter(frame -> frame.end() <= noted)
                .mapToLong(Frame::durableEnd)
                .max()
                .orElse(0);
    }

    private InjectedCorruption inSegmentHeader(MemoryDevice disk, SegmentId segment)
            throws IOException {
        flip(disk, segment, 0, SegmentHeader.LENGTH_BYTES);
        return new InjectedCorruption(segment, 0, "header", partitionsOf(segment), Set.of());
    }

    private @Nullable InjectedCorruption inFrame(
            MemoryDevice disk,
            SegmentId segment,
            Frame frame,
            List<Frame> frames,
            boolean mayBeOpen)
            throws IOException {
        boolean inHeader =
                frame.end() - frame.start() <= HEADER_BYTES + MAX_GAP_BYTES || random.nextBoolean();
        long body = frame.start() + HEADER_BYTES;
        boolean isCorrupt =
                inHeader
                        ? flip(disk, segment, frame.start(), HEADER_BYTES)
                        : flip(disk, segment, body, frame.end() - MAX_GAP_BYTES - body + 1);
        if (!isCorrupt) {
            return null; // these bytes are not stored
        }
        boolean isEntry = frame.kind().hasEvents();
        Set<Integer> concerned = new HashSet<>();
        // An older index may point to a filler.
        if (frame.kind() == FrameKind.CHECKPOINT || frame.kind() == FrameKind.FILLER) {
            concerned.addAll(partitionsOf(segment));
        } else if (mayBeOpen && (inHeader || !isEntry)) {
            concerned.addAll(partitionsOf(segment));
            withoutTornTail(frames).stream()
                    .filter(later -> later.start() > frame.start() && later.kind().isLogEntry())
                    .forEach(later -> concerned.remove(later.partitionId()));
        }
        // The frame accounts for log indexes of its partition. Without it the log has a gap, even
        // if later entries of the partition are intact.
        if (frame.kind() == FrameKind.GONE) {
            concerned.add(frame.partitionId());
        }
        String what = (inHeader ? "header" : "body") + " of " + frame;
        Set<Integer> rotten = isEntry ? Set.of(frame.partitionId()) : Set.of();
        return new InjectedCorruption(segment, frame.start(), what, concerned, rotten);
    }

    /** Returns the frames before the first missing frame. Recovery truncates the rest. */
    private static List<Frame> withoutTornTail(List<Frame> frames) {
        int count = 1;
        while (count < frames.size() && frames.get(count).start() == frames.get(count - 1).end()) {
            count++;
        }
        return frames.subList(0, count);
    }

    private Set<Integer> partitionsOf(SegmentId segment) {
        Set<Integer> partitions = new HashSet<>();
        for (int id = segment.bucketId(); id < partitionCount; id += bucketCount) {
            partitions.add(id);
        }
        return partitions;
    }

    private boolean flip(MemoryDevice disk, SegmentId segment, long start, long lengthBytes)
            throws IOException {
        boolean isCorrupt = false;
        List<Long> flipped = new ArrayList<>();
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            long bit = random.nextLong(lengthBytes * Byte.SIZE);
            if (!flipped.contains(bit)) {
                flipped.add(bit);
                isCorrupt |=
                        disk.flipBits(
                                segment.dataFile(),
                                start + bit / Byte.SIZE,
                                1 << (int) (bit % Byte.SIZE));
            }
        }
        return isCorrupt;
    }
}
