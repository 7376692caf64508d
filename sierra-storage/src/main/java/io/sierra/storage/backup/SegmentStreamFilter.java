package io.sierra.storage.backup;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.backup.internal.targets.ObjectChecksum;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * The hashes of the stream ids in a segment copy, which let a backup apply tombstones without
 * downloading unaffected segments. A Bloom filter would be smaller, but would match almost every
 * segment when a backup applies thousands of tombstones.
 *
 * <p>The filter's file is named after the SHA-256 of the segment, and the file's checksum covers
 * that name. A filter therefore cannot be mistaken for the filter of other contents.
 */
final class SegmentStreamFilter {
    /** Older releases take this directory for a bucket's, and so prune the filters too. */
    private static final String DIRECTORY = BackupDirectoryLayout.SEGMENTS + "/filters";

    /** Twice the size for a full segment in which each event has its own stream. */
    private static final int MAX_FILE_BYTES = 8 << 20;

    /** Distinct, in ascending order. */
    private final int[] hashes;

    private SegmentStreamFilter(int[] hashes) {
        this.hashes = hashes;
    }

    static String pathOf(SegmentCopy copy) {
        return DIRECTORY + "/" + copy.sha256() + ".streams";
    }

    /** Reads a whole segment, and closes the file. Throws if any frame is corrupt. */
    static SegmentStreamFilter build(SegmentId id, DeviceFile segment, long lengthBytes)
            throws IOException {
        IntStream.Builder hashes = IntStream.builder();
        try (FrameWalk frames = FrameWalk.upTo(new FrameSearch(id, segment), lengthBytes)) {
            while (frames.next()) {
                DamagedRange damage = frames.damage();
                if (damage != null) {
                    throw frames.search().problemAt(damage.start());
                }
                FrameReader frame = frames.frame();
                while (frame.kind().hasEvents() && frame.nextEvent()) {
                    hashes.add(hashOf(frame.streamIdBytes()));
                }
            }
        }
        return new SegmentStreamFilter(sortedDistinct(hashes.build().toArray()));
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

    /** Returns a copy's stored filter, or replaces a missing or invalid filter from the copy. */
    static SegmentStreamFilter loadOrRebuild(BackupTarget target, SegmentCopy copy, SegmentId id)
            throws IOException {
        Optional<SegmentStreamFilter> stored = load(target.device(), pathOf(copy));
        if (stored.isPresent()) {
            return stored.get();
        }
        SegmentStreamFilter filter = build(id, target.open(copy), copy.lengthBytes());
        filter.save(target.device(), copy);
        return filter;
    }

    private static Optional<SegmentStreamFilter> load(Device device, String path) {
        try (DeviceFile file = device.openForReading(path)) {
            if (file.size() > MAX_FILE_BYTES) {
                return Optional.empty();
            }
            byte[] contents = new byte[(int) file.size()];
            file.read(ByteBuffer.wrap(contents), 0);
            IntBuffer stored = ObjectChecksum.verified(path, contents, file.name()).asIntBuffer();
            int[] hashes = new int[stored.remaining()];
            stored.get(hashes);
            return Optional.of(new SegmentStreamFilter(hashes));
        } catch (IOException _) {
            return Optional.empty(); // an outage also fails the read of the segment
        }
    }

    void save(Device device, SegmentCopy copy) throws IOException {
        ByteBuffer contents = ByteBuffer.allocate(hashes.length * Integer.BYTES);
        contents.asIntBuffer().put(hashes);
        String path = pathOf(copy);
        device.createDirectories(DIRECTORY);
        AtomicFile.write(
                device, path, ObjectChecksum.append(path, ByteBuffer.allocate(0), contents));
    }

    /** Returns false only if the segment has no event of the stream. */
    boolean mayContain(StreamId stream) {
        return Arrays.binarySearch(hashes, hashOf(stream.utf8())) >= 0;
    }

    /** Part of the file format: another hash function needs another file name. */
    private static int hashOf(byte[] streamId) {
        CRC32C crc = new CRC32C();
        crc.update(streamId);
        return (int) crc.getValue();
    }
}
