package io.sierra.storage.clone;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records which sealed segments of a store still equal their copies in the backup from which the
 * store was restored, so that a node with a {@link Seed} need not download them (rule N7 in
 * docs/internals/replication.md). A checksum counts only while its file keeps the recorded
 * {@linkplain Device#modificationStampOf version}, which every rewrite changes.
 *
 * <p>Each line of the file has the path of a segment, its version, and the backup's SHA-256.
 */
public final class RestoredSegmentChecksums {
    public static final String PATH = "restored-segments.txt";

    private final StringBuilder lines = new StringBuilder();

    /** Adds a segment whose data file is now at {@code currentPath}. */
    public void add(Device device, SegmentId segment, String currentPath, String sha256)
            throws IOException {
        lines.append(keyOf(segment.dataFile(), device.modificationStampOf(currentPath)))
                .append(' ')
                .append(sha256)
                .append('\n');
    }

    /** Replaces the file, unless no segment was added. */
    public void write(Device device) throws IOException {
        if (!lines.isEmpty()) {
            ChecksummedFile.write(device, PATH, lines.toString().getBytes(UTF_8));
        }
    }

    /** Returns the checksums of the listed segments that are unchanged, by segment number. */
    public static Map<Integer, String> of(
            Device device, int bucketId, List<CloneFileInfo> listing) {
        Map<String, String> recorded = read(device);
        Map<Integer, String> unchanged = new TreeMap<>();
        for (CloneFileInfo file : listing) {
            String sha256 = recorded.get(keyOf(file.pathIn(bucketId), file.version()));
            if (sha256 != null) {
                unchanged.put(file.segmentNumber(), sha256);
            }
        }
        return unchanged;
    }

    private static Map<String, String> read(Device device) {
        String text;
        try {
            text = new String(ChecksummedFile.read(device, PATH), UTF_8);
        } catch (IOException _) {
            text = ""; // the receiver downloads all segments
        }
        Map<String, String> checksums = new HashMap<>();
        for (String line : text.lines().toList()) {
            int space = line.lastIndexOf(' ');
            if (space > 0) {
                checksums.put(line.substring(0, space), line.substring(space + 1));
            }
        }
        return checksums;
    }

    private static String keyOf(String path, long version) {
        return path + " " + Long.toHexString(version);
    }
}
