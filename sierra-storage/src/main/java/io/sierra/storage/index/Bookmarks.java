package io.sierra.storage.index;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.Bookmark;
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
 * The files that tell where the {@link Part}s of a segment end. Each is written after the index
 * files of its part, which are worth nothing without it. Its checksum covers the header of the
 * segment, so it does not outlive a repair that has given events up.
 */
public final class Bookmarks {
    /** Name of the one that ends the last part. */
    static final String END = "end.bidx";

    private static final String SUFFIX = ".bidx";

    private final Device device;
    private final String directory;

    /** The bookmarks of a segment. */
    public Bookmarks(Device device, String bucketDirectory, int segment) {
        this.device = device;
        this.directory = IndexPaths.directory(bucketDirectory, segment, segment);
    }

    /** Offset up to which an open segment is known to have had durable frames; 0 if to none. */
    public long provenEnd() throws IOException {
        return parts().stream()
                .map(Part::to)
                .filter(Objects::nonNull)
                .mapToLong(Bookmark::fileOffset)
                .max()
                .orElse(0);
    }

    /** Whether the segment has files of parts, finished or not. */
    public boolean hasParts() throws IOException {
        return device.list(directory).stream().anyMatch(Bookmarks::isOfPart);
    }

    /** The parts from the first on, up to one whose bookmark is missing or bad. */
    List<Part> parts() throws IOException {
        List<String> names = device.list(directory);
        List<Part> parts = new ArrayList<>();
        Part part = Part.WHOLE;
        while (names.contains(nameOf(part.number()))) {
            Bookmark bookmark = read(nameOf(part.number()), part.number());
            if (bookmark == null) return parts;
            parts.add(part.endingAt(bookmark));
            part = parts.getLast().rest();
        }
        if (!part.isWhole() && names.contains(END) && read(END, part.number()) != null) {
            parts.add(part);
        }
        return parts;
    }

    /** Makes the bookmark of a part durable, whose index files are. */
    void write(Part part, long endOffset) throws IOException {
        Bookmark to = part.to();
        byte[] body = (to == null ? Bookmark.at(endOffset) : to).encode();
        ByteBuffer file =
                ByteBuffer.allocate(Integer.BYTES + body.length).order(ByteOrder.LITTLE_ENDIAN);
        file.putInt(checksum(part.number(), body)).put(body);
        String name = to == null ? END : nameOf(part.number());
        AtomicFile.write(device, directory + "/" + name, file.array());
    }

    /** Deletes the bookmarks from a part on, whose files are about to be those of other events. */
    void deleteFrom(int number) throws IOException {
        List<String> earlier = IntStream.range(0, number).mapToObj(Bookmarks::nameOf).toList();
        delete(name -> name.endsWith(SUFFIX) && !earlier.contains(name));
    }

    /** Deletes all files of parts. */
    void deleteParts() throws IOException {
        delete(Bookmarks::isOfPart);
    }

    private void delete(Predicate<String> isWanted) throws IOException {
        List<String> names = device.list(directory).stream().filter(isWanted).toList();
        for (String name : names) device.delete(directory + "/" + name);
        if (!names.isEmpty()) device.syncDirectory(directory);
    }

    private static boolean isOfPart(String name) {
        return name.startsWith(IndexPaths.PART_PREFIX) || name.startsWith(END);
    }

    private static String nameOf(int number) {
        return IndexPaths.partName(number) + SUFFIX;
    }

    /** Null if it is bad, unreadable or gone: the frames tell the same. */
    private @Nullable Bookmark read(String name, int number) {
        try {
            byte[] file = AtomicFile.read(device, directory + "/" + name);
            if (file.length <= Integer.BYTES) return null;
            byte[] body = Arrays.copyOfRange(file, Integer.BYTES, file.length);
            int expected = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).getInt();
            return expected == checksum(number, body) ? Bookmark.decode(body) : null;
        } catch (IOException _) {
            return null;
        }
    }

    private int checksum(int number, byte[] body) throws IOException {
        ByteBuffer place =
                ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES + Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN);
        String dataFile = directory + "/data.evts";
        if (device.exists(dataFile)) {
            try (DeviceFile data = device.openForReading(dataFile)) {
                var _ = data.read(place.slice(0, SegmentHeader.LENGTH_BYTES), 0);
            }
        }
        CRC32C crc = new CRC32C();
        crc.update(place.putInt(SegmentHeader.LENGTH_BYTES, number));
        crc.update(body);
        return (int) crc.getValue();
    }
}
