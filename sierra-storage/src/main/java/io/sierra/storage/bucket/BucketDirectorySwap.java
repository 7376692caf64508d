package io.sierra.storage.bucket;

import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Replaces the segments and indexes of a closed bucket with staged directories. The rename of
 * {@code segments} commits the swap: after a crash, startup discards an uncommitted swap and
 * completes a committed swap.
 */
public record BucketDirectorySwap(Device device, int bucketId) {
    private static final String STAGED = ".staged";
    private static final String OBSOLETE = ".obsolete";
    private static final String SEGMENTS = "segments";

    /** In the order of their replacement. */
    private static final List<String> DIRECTORIES = List.of("runs", "catalogue", SEGMENTS);

    /** Returns a view in which the bucket consists of the staged files. */
    public Device stagingDevice() {
        Pattern entry = Pattern.compile("^" + pathOf("[^/]+"));
        return new PathRemappingDevice(
                device, path -> entry.matcher(path).replaceFirst("$0" + STAGED));
    }

    /** Commits the swap. The staged files must be durable. */
    public void commit() throws IOException {
        for (String name : DIRECTORIES) {
            if (device.linkTarget(pathOf(name)).isPresent()) {
                throw new IOException(device.describe(pathOf(name)) + " is a symbolic link");
            }
            device.createDirectories(pathOf(name + STAGED));
        }
        rename(SEGMENTS, SEGMENTS + OBSOLETE);
    }

    /** Returns true if the swap is committed but not complete, so the bucket has no segments. */
    public boolean isIncomplete() throws IOException {
        return device.exists(pathOf(SEGMENTS + STAGED))
                && !device.exists(pathOf(SEGMENTS))
                && device.exists(pathOf(SEGMENTS + OBSOLETE)); // or the segments have been lost
    }

    /** Completes the swap if it is committed. */
    public void complete() throws IOException {
        if (!isIncomplete()) {
            return;
        }
        device.syncDirectory(SegmentId.bucketDirectory(bucketId));
        for (String name : DIRECTORIES) {
            if (device.exists(pathOf(name + STAGED))) {
                if (device.exists(pathOf(name))) {
                    rename(name, name + OBSOLETE);
                }
                rename(name + STAGED, name);
            }
        }
    }

    /** Deletes the replaced files, or the staged files of an uncommitted swap. */
    public void cleanUp() throws IOException {
        String bucket = SegmentId.bucketDirectory(bucketId);
        for (String name : device.list(bucket)) {
            if ((name.endsWith(STAGED) || name.endsWith(OBSOLETE)) && !isIncomplete()) {
                device.syncDirectory(bucket);
                if (name.equals(SEGMENTS + OBSOLETE)) {
                    releaseArchivedFiles();
                }
                deleteTree(device, pathOf(name));
                device.syncDirectory(bucket);
            }
        }
    }

    private void releaseArchivedFiles() throws IOException {
        for (String name : device.list(pathOf(SEGMENTS + OBSOLETE))) {
            int number = SegmentId.parseDirectoryName(name);
            if (number >= 0) {
                ArchiveIntentLog.recordDeleteIntent(
                        device,
                        new SegmentId(bucketId, number, /* storeSalt= */ 0),
                        pathOf(SEGMENTS + OBSOLETE + "/" + name + "/data.evts"));
            }
        }
    }

    /** Deletes a file, or a directory with its contents. */
    public static void deleteTree(Device device, String path) throws IOException {
        try {
            device.delete(path);
        } catch (IOException _) { // a directory that is not empty
            for (String name : device.list(path).reversed()) {
                deleteTree(device, path + "/" + name);
            }
            device.syncDirectory(path);
            device.delete(path);
        }
    }

    private void rename(String from, String to) throws IOException {
        device.rename(pathOf(from), pathOf(to));
        device.syncDirectory(SegmentId.bucketDirectory(bucketId));
    }

    private String pathOf(String name) {
        return SegmentId.bucketDirectory(bucketId) + "/" + name;
    }
}
