package io.sierra.storage.meta;

import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;

/** File names in a backup target, relative to its directory. */
public final class BackupDirectoryLayout {
    /** The file that holds the id of the backed-up store. */
    public static final String STORE_ID = "store-id";

    /** Directory with a subdirectory for each bucket. */
    public static final String SEGMENTS = "segments";

    /** Marks a data directory whose restore has not finished. */
    public static final String UNFINISHED_RESTORE = "unfinished-restore";

    /**
     * The file in a restored data directory that lists all skipped deletions, if there are many.
     */
    public static final String SKIPPED_DELETIONS = "skipped-deletions.txt";

    private static final String COPY_SUFFIX = ".evts";

    private BackupDirectoryLayout() {}

    /** Returns the directory of a standby that lists the prepared segments of a bucket. */
    public static String standbyRecordsDirectory(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/prepared";
    }

    /** Returns true if {@code restore --prepare} has written to a data directory. */
    public static boolean isStandby(Device directory) throws IOException {
        return directory.exists(standbyRecordsDirectory(0));
    }

    /** Describes a data directory that has the marker {@value #UNFINISHED_RESTORE}. */
    public static String describeUnfinishedRestore(Device directory) throws IOException {
        return isStandby(directory)
                ? "a standby: to promote the standby, run the restore without --prepare"
                : "an interrupted restore: run the restore again";
    }

    /** Returns true for a directory in which a repair saves its report and the replaced files. */
    public static boolean isRepairDirectory(String name) {
        return name.matches("repair-[-0-9T.]+Z");
    }

    public static String segmentsDirectory(int bucketId) {
        return "%s/%05d".formatted(SEGMENTS, bucketId);
    }

    /** Returns the file name of an intact, unpacked segment copy. */
    public static String segmentCopyFileName(int segmentNumber, String identity) {
        return "%010d-%s%s".formatted(segmentNumber, identity, COPY_SUFFIX);
    }

    /** Returns the segment number in the file name of a complete copy, or -1 for any other name. */
    public static int segmentNumberOf(String name) {
        return name.endsWith(COPY_SUFFIX)
                ? SegmentId.parseDirectoryName(name.split("-", -1)[0])
                : -1;
    }
}
