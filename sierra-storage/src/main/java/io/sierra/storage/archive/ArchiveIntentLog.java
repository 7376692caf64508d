package io.sierra.storage.archive;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps write-ahead intent records (<i>notes</i>) for segment files in cold storage, so that a
 * crash leaves no orphaned file there. The data directory normally refers to each cold file by a
 * link. A file has a note whenever that link may be absent: while the file is being written, while
 * the local original is still kept, and while the link is being replaced. Only a file with a note
 * is ever deleted.
 *
 * <p>Each note is a file in {@code buckets/N/archiving} that is named after the segment and holds
 * the link target. The name ends with the hash of that target, which serves as the checksum.
 */
public final class ArchiveIntentLog {
    private static final String SUFFIX = ".note";

    private ArchiveIntentLog() {}

    private static String directoryOf(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/archiving";
    }

    private static String prefixOf(SegmentId segment) {
        return segment.segmentNumber() + "-";
    }

    static String pathOf(SegmentId segment, ArchivedSegmentFile file) {
        return directoryOf(segment.bucketId()) + "/" + prefixOf(segment) + suffixOf(file);
    }

    private static String suffixOf(ArchivedSegmentFile file) {
        return "%08x%s".formatted(file.target().hashCode(), SUFFIX);
    }

    /** Writes a note for the segment's archived file, if any. Call before replacing the link. */
    public static void recordReplaceIntent(Device device, SegmentId segment) throws IOException {
        recordDeleteIntent(device, segment, segment.dataFile());
    }

    /** Like {@link #recordReplaceIntent}, for a former data file of the segment. */
    public static void recordDeleteIntent(Device device, SegmentId segment, String path)
            throws IOException {
        Optional<String> target = device.linkTarget(path);
        if (target.isPresent()) {
            add(device, segment, new ArchivedSegmentFile(target.get()));
        }
    }

    static void add(Device device, SegmentId segment, ArchivedSegmentFile file) throws IOException {
        device.createDirectories(directoryOf(segment.bucketId()));
        AtomicFile.writeText(device, pathOf(segment, file), file.target());
    }

    static void remove(Device device, SegmentId segment, ArchivedSegmentFile file)
            throws IOException {
        device.delete(pathOf(segment, file));
        device.syncDirectory(directoryOf(segment.bucketId()));
    }

    /** Returns the archived files for which the segment has notes. */
    public static List<ArchivedSegmentFile> pendingFilesOf(Device device, SegmentId segment)
            throws IOException {
        return read(device, directoryOf(segment.bucketId()), prefixOf(segment));
    }

    /** Returns the paths of a bucket's noted files; throws if cold storage is unreachable. */
    public static List<String> existingFiles(Device device, int bucketId) throws IOException {
        List<String> paths = new ArrayList<>();
        for (ArchivedSegmentFile file : read(device, directoryOf(bucketId), "")) {
            if (file.exists(device)) {
                paths.add(file.target());
            }
        }
        return paths;
    }

    private static List<ArchivedSegmentFile> read(Device device, String directory, String prefix)
            throws IOException {
        List<ArchivedSegmentFile> found = new ArrayList<>();
        for (String name : device.list(directory)) {
            if (name.startsWith(prefix) && isNote(name)) {
                found.add(readNote(device, directory + "/" + name));
            }
        }
        return found;
    }

    private static ArchivedSegmentFile readNote(Device device, String path) throws IOException {
        ArchivedSegmentFile file = new ArchivedSegmentFile(AtomicFile.readText(device, path));
        if (!path.endsWith(suffixOf(file))) {
            throw new IOException(
                    device.describe(path)
                            + " is corrupt: stop the server and delete the file. In this node's"
                            + " directory in cold storage, also delete each copy of that segment"
                            + " that its data.evts does not link to, because no erasure would reach"
                            + " the copy");
        }
        return file;
    }

    /** Throws if a note of the bucket is corrupt. */
    public static void verify(Device device, int bucketId) throws IOException {
        var _ = read(device, directoryOf(bucketId), "");
    }

    private static boolean isNote(String name) {
        return name.matches("\\d{1,9}-.*") && name.endsWith(SUFFIX);
    }

    /** Numbers of the segments that have notes. */
    static List<Integer> segments(Device device, int bucketId) throws IOException {
        return device.list(directoryOf(bucketId)).stream()
                .filter(ArchiveIntentLog::isNote)
                .map(name -> Integer.valueOf(name.substring(0, name.indexOf('-'))))
                .distinct()
                .toList();
    }

    /** Atomically and durably replaces the segment's data file with a link to the archived file. */
    static void link(Device device, SegmentId segment, ArchivedSegmentFile file)
            throws IOException {
        String directory = directoryOf(segment.bucketId());
        String path = directory + "/" + prefixOf(segment) + "link";
        device.delete(path);
        device.createLink(path, file.target());
        device.syncDirectory(directory);
        device.rename(path, segment.dataFile());
        syncLink(device, segment);
    }

    /** Syncs all directories from which a rename may have replaced the segment's data file. */
    static void syncLink(Device device, SegmentId segment) throws IOException {
        device.syncDirectory(segment.directory());
        device.syncDirectory(directoryOf(segment.bucketId()));
        device.syncDirectory(SegmentId.bucketDirectory(segment.bucketId()));
    }
}
