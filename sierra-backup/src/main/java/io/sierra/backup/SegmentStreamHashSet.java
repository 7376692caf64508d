package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.ObjectChecksum;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The hashes of the stream ids in a segment copy, which let a backup apply tombstones without
 * downloading unaffected segments. A Bloom filter would be smaller, but would match almost every
 * segment when a backup applies thousands of tombstones.
 *
 * <p>The filter's file is named after the SHA-256 of the segment, and the file's checksum covers
 * that name. A filter therefore cannot be mistaken for the filter of other contents.
 */
final class SegmentStreamHashSet {
    /** Older releases take this directory for a bucket's, and so prune the filters too. */
    private static final String DIRECTORY = BackupDirectoryLayout.SEGMENTS + "/filters";

    /** Bounds the memory: a segment with more events than this gets no filter. */
    private static final long MAX_HASHES =
            SegmentSizeThresholds.DEFAULT.maxEventsPerSegment() * 5 / 4;

    /** Distinct, in ascending order. */
    private final int[] hashes;

    private SegmentStreamHashSet(int[] hashes) {
        this.hashes = hashes;
    }

    static String pathOf(SegmentCopy copy) {
        return DIRECTORY + "/" + copy.sha256() + ".streams";
    }

    /**
     * Reads a segment, and closes the file. Throws if a frame is corrupt.
     *
     * @param pending tombstones that have yet to be applied to the segment
     * @return empty if the segment is too large, or as soon as a tombstone requires a rewrite
     */
    static Optional<SegmentStreamHashSet> build(
            SegmentId id, DeviceFile segment, long lengthBytes, TombstoneSet pending)
            throws IOException {
        IntStream.Builder hashes = IntStream.builder();
        long count = 0;
        try (FrameWalk frames = FrameWalk.upTo(new ValidFrameFinder(id, segment), lengthBytes)) {
            while (frames.next()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption != null) {
                    throw frames.frameFinder().corruptionErrorAt(corruption.start());
                }
                FrameReader frame = frames.frame();
                if (!frame.kind().hasEvents()) {
                    continue;
                }
                count += frame.eventCount();
                if (count > MAX_HASHES || pending.coversAnyEvent(frame)) {
                    return Optional.empty();
                }
                while (frame.nextEvent()) {
                    hashes.add(hashOf(frame.streamIdBytes()));
                }
            }
        }
        return Optional.of(new SegmentStreamHashSet(sortedDistinct(hashes.build().toArray())));
    }

    /** Sorts in place, because {@link IntStream#distinct} would box each value. */
    private static int[] sortedDistinct(int[] values) {
        Arrays.sort(values);
        int count = 0;
        for (int value : values) {
            if (count == 0 || value != values[count - 1]) {
                values[count++] = value;
            }
        }
        return Arrays.copyOf(values, count);
    }

    /** Returns empty if the copy's filter is missing, unreadable or corrupt. */
    static Optional<SegmentStreamHashSet> load(Device device, SegmentCopy copy) {
        String path = pathOf(copy);
        try (DeviceFile file = device.openForReading(path)) {
            if (file.size() > (MAX_HASHES + 1) * Integer.BYTES) {
                return Optional.empty();
            }
            byte[] contents = new byte[(int) file.size()];
            file.read(ByteBuffer.wrap(contents), 0);
            IntBuffer stored =
                    ObjectChecksum.verifyAndStrip(path, contents, file.name()).asIntBuffer();
            int[] hashes = new int[stored.remaining()];
            stored.get(hashes);
            return Optional.of(new SegmentStreamHashSet(hashes));
        } catch (IOException _) {
            return Optional.empty(); // an outage also fails the read of the segment
        }
    }

    /** Tries to store this filter. */
    void save(Device device, SegmentCopy copy) {
        ByteBuffer contents = ByteBuffer.allocate(hashes.length * Integer.BYTES);
        contents.asIntBuffer().put(hashes);
        try {
            device.createDirectories(DIRECTORY);
            ObjectChecksum.write(device, pathOf(copy), contents);
        } catch (IOException _) {
            // A filter is optional. An outage or a full target also fails the backup's other
            // writes.
        }
    }

    /** Returns false only if the segment has no event of the stream. */
    boolean mayContain(StreamId stream) {
        return Arrays.binarySearch(hashes, hashOf(stream.utf8())) >= 0;
    }

    /** Part of the file format: another hash function needs another file name. */
    private static int hashOf(byte[] streamId) {
        return (int) ChecksummedFile.checksumOf(streamId);
    }
}
