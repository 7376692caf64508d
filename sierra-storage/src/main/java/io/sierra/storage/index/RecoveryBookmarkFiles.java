package io.sierra.storage.index;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a segment's bookmark files. A large segment is indexed in {@link SegmentPart}s,
 * and a bookmark records where one of them ends, so that recovery can resume there. A bookmark is
 * written after its part's index files, and makes them valid. Its checksum covers the segment
 * header, so a repair that discards events invalidates the bookmark.
 */
public final class RecoveryBookmarkFiles {
    /** File name of the bookmark that ends the last part of a segment. */
    static final String END = "end.bidx";

    private static final String SUFFIX = ".bidx";

    private final Device device;
    private final String directory;

    public RecoveryBookmarkFiles(Device device, String bucketDirectory, int segment) {
        this.device = device;
        this.directory = IndexPaths.directory(bucketDirectory, segment, segment);
    }

    /** Returns the offset up to which the bookmarks prove the open segment durable, or 0. */
    public long durableEndOffset() throws IOException {
        return parts().stream()
                .map(SegmentPart::to)
                .filter(Objects::nonNull)
                .mapToLong(RecoveryBookmark::fileOffset)
                .max()
                .orElse(0);
    }

    /** Returns true if the segment has any part files, complete or not. */
    public boolean hasPartFiles() throws IOException {
        return device.list(directory).stream().anyMatch(RecoveryBookmarkFiles::isPartFile);
    }

    /** Returns the segment's parts in order, up to the first missing or corrupt bookmark. */
    List<SegmentPart> parts() throws IOException {
        List<String> names = device.list(directory);
        List<SegmentPart> parts = new ArrayList<>();
        SegmentPart part = SegmentPart.WHOLE;
        while (names.contains(nameOf(part.number()))) {
            RecoveryBookmark bookmark = read(nameOf(part.number()), part.number());
            if (bookmark == null) return parts;
            parts.add(part.endingAt(bookmark));
            part = parts.getLast().rest();
        }
        if (!part.isWhole() && names.contains(END) && read(END, part.number()) != null) {
            parts.add(part);
        }
        return parts;
    }

    /** Durably writes the bookmark of a part. The part's index files must already be durable. */
    void write(SegmentPart part, long endOffset) throws IOException {
        RecoveryBookmark to = part.to();
        byte[] body = (to == null ? RecoveryBookmark.at(endOffset) : to).encode();
        ByteBuffer file =
                ByteBuffer.allocate(Integer.BYTES + body.length).order(ByteOrder.LITTLE_ENDIAN);
        file.putInt(checksum(part.number(), body)).put(body);
        String name = to == null ? END : nameOf(part.number());
        AtomicFile.write(device, directory + "/" + name, file.array());
    }

    /** Deletes the bookmarks from part {@code number} on, before their files are overwritten. */
    void deleteFrom(int number) throws IOException {
        List<String> earlier =
                IntStream.range(0, number).mapToObj(RecoveryBookmarkFiles::nameOf).toList();
        delete(name -> name.endsWith(SUFFIX) && !earlier.contains(name));
    }

    void deleteParts() throws IOException {
        delete(RecoveryBookmarkFiles::isPartFile);
    }

    private void delete(Predicate<String> shouldDelete) throws IOException {
        List<String> names = device.list(directory).stream().filter(shouldDelete).toList();
        for (String name : names) device.delete(directory + "/" + name);
        if (!names.isEmpty()) device.syncDirectory(directory);
    }

    private static boolean isPartFile(String name) {
        return name.startsWith(IndexPaths.PART_PREFIX) || name.startsWith(END);
    }

    private static String nameOf(int number) {
        return IndexPaths.partName(number) + SUFFIX;
    }

    /** Returns null if the bookmark is corrupt, unreadable or missing; a scan can replace it. */
    private @Nullable RecoveryBookmark read(String name, int number) {
        try {
            byte[] file = AtomicFile.read(device, directory + "/" + name);
            if (file.length <= Integer.BYTES) return null;
            byte[] body = Arrays.copyOfRange(file, Integer.BYTES, file.length);
            int expected = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).getInt();
            return expected == checksum(number, body) ? RecoveryBookmark.decode(body) : null;
        } catch (IOException _) {
            return null;
        }
    }

    private int checksum(int number, byte[] body) throws IOException {
        ByteBuffer prefix =
                ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES + Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN);
        String dataFile = directory + "/data.evts";
        if (device.exists(dataFile)) {
            try (DeviceFile data = device.openForReading(dataFile)) {
                var _ = data.read(prefix.slice(0, SegmentHeader.LENGTH_BYTES), 0);
            }
        }
        CRC32C crc = new CRC32C();
        crc.update(prefix.putInt(SegmentHeader.LENGTH_BYTES, number));
        crc.update(body);
        return (int) crc.getValue();
    }
}
