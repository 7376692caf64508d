package io.sierra.storage.archive;

import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds and deletes the cold storage files of a bucket that is not open. */
public final class ColdFiles {
    static final String NOT_THE_OWNER = "restore into an empty directory";

    private ColdFiles() {}

    /**
     * Deletes a segment's files in cold storage. The caller then deletes the notes and the link.
     *
     * @param keepsLinked true to keep the file that the segment links to
     * @throws IOException if another data directory owns the files
     */
    public static void delete(Device device, SegmentId segment, boolean keepsLinked)
            throws IOException {
        for (ArchivedSegmentFile file : filesOf(device, segment)) {
            if (isDirectoryDeleted(device, file)) {
                continue;
            }
            file.requireOwner(device, NOT_THE_OWNER);
            if (!keepsLinked || !file.isLinkedIn(device, segment)) {
                file.delete(device);
            }
        }
    }

    /** Deletes the target of a link. The caller must have verified that the store owns the file. */
    public static void deleteLinkTarget(Device device, String linkTarget) throws IOException {
        ArchivedSegmentFile file = new ArchivedSegmentFile(linkTarget);
        if (!isDirectoryDeleted(device, file)) {
            file.delete(device);
        }
    }

    public static Set<Integer> segmentsWithUnlinkedCopies(Device device, int bucketId)
            throws IOException {
        return Set.copyOf(ArchiveIntentLog.segments(device, bucketId));
    }

    private static List<ArchivedSegmentFile> filesOf(Device device, SegmentId segment)
            throws IOException {
        List<ArchivedSegmentFile> files =
                new ArrayList<>(ArchiveIntentLog.pendingFilesOf(device, segment));
        device.linkTarget(segment.dataFile()).map(ArchivedSegmentFile::new).ifPresent(files::add);
        return files;
    }

    /** Throws on an empty mount point, which only hides the directory. */
    static boolean isDirectoryDeleted(Device device, ArchivedSegmentFile file) throws IOException {
        Path directory = Path.of(file.directoryPath());
        return !ColdStorageRoot.open(device, String.valueOf(directory.getParent()))
                .exists(String.valueOf(directory.getFileName()));
    }

    public static Optional<String> directoryOf(Device device, SegmentId segment)
            throws IOException {
        return filesOf(device, segment).stream()
                .findFirst()
                .map(ArchivedSegmentFile::directoryPath);
    }
}
