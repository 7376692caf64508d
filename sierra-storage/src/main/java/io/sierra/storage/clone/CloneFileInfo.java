package io.sierra.storage.clone;

import io.sierra.storage.segment.SegmentId;
import java.util.Collection;
import java.util.regex.Pattern;

/**
 * The name, version and length of one file that a node offers to another node for cloning; see
 * {@link BucketFileView}.
 *
 * @param name the path below the bucket's directory
 * @param version differs for any two contents that the donor has had under this name
 * @param lengthBytes the stored length; for the open segment, the end of its frames
 */
public record CloneFileInfo(String name, long version, long lengthBytes, boolean isOpenSegment) {
    private static final String INDEX = "(index\\.eidx|partition\\.pidx|stream\\.sidx)";

    /** Omits temporary files, deadline tables, and the records of cold storage and corruption. */
    private static final Pattern NAME =
            Pattern.compile(
                    String.join(
                            "|",
                            "segments/\\d{10}/(data\\.evts|incompressible|(end|part-\\d{1,9})\\.bidx)",
                            "segments/\\d{10}/(part-\\d{1,9}\\.)?" + INDEX,
                            "runs/\\d{10}-\\d{10}/" + INDEX,
                            "catalogue/\\d[a-z0-9.-]{1,80}\\.(cidx|sel)",
                            "erased\\.json"));

    /** Throws {@link IllegalArgumentException} unless an image may contain such a file. */
    public CloneFileInfo {
        if (!belongsToImage(name) || lengthBytes < 0) {
            throw new IllegalArgumentException(
                    "expected a file of a bucket, but got %s with %d bytes"
                            .formatted(name, lengthBytes));
        }
    }

    static boolean belongsToImage(String name) {
        return NAME.matcher(name).matches();
    }

    public static long totalBytes(Collection<CloneFileInfo> files) {
        return files.stream().mapToLong(CloneFileInfo::lengthBytes).sum();
    }

    public boolean isSegment() {
        return segmentNumber() >= 0;
    }

    /** Returns the number of the segment whose frames this file holds, or -1. */
    public int segmentNumber() {
        return SegmentId.findSegmentNumberIn(name);
    }

    /** Returns the number of the segment in whose directory this file is, or -1. */
    int directoryNumber() {
        return name.startsWith("segments/")
                ? SegmentId.parseDirectoryName(name.split("/", -1)[1])
                : -1;
    }

    /** Returns true for the files of merged indexes and of the catalog. */
    boolean spansSegments() {
        return name.startsWith("runs/") || name.startsWith("catalogue/");
    }

    /** Returns true for a file of an index table, which startup rebuilds if the file is missing. */
    public boolean isIndex() {
        return name.endsWith(".eidx") || name.endsWith(".pidx") || name.endsWith(".sidx");
    }

    public String pathIn(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/" + name;
    }
}
