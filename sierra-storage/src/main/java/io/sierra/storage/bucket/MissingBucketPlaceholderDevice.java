package io.sierra.storage.bucket;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;

/**
 * A view of the data directory that lets a store open although a bucket's directory is missing. The
 * bucket gets placeholder files, with all its partitions offline. These files are in a temporary
 * directory, so that the real path stays free for the lost directory or its volume.
 */
public final class MissingBucketPlaceholderDevice extends PathRemappingDevice {
    /** The temporary directory, which each startup deletes. */
    public static final String DIRECTORY = "buckets-missing.tmp";

    private final Device device;
    private final int bucketId;

    public MissingBucketPlaceholderDevice(Device device, int bucketId) {
        super(device, path -> isIn(bucketId, path) ? DIRECTORY + "/" + path : path);
        this.device = device;
        this.bucketId = bucketId;
    }

    private static boolean isIn(int bucketId, String path) {
        return (path + "/").startsWith(SegmentId.bucketDirectory(bucketId) + "/");
    }

    /** Describes the loss of a bucket, for the log, the clients and {@code verify}. */
    public static String describeLoss(Device device, int bucketId) {
        return "the bucket %s is missing or empty; if its directory is in lost+found or on an unmounted volume, put the directory back and restart before you take any other step"
                .formatted(device.describe(SegmentId.bucketDirectory(bucketId)));
    }

    public String describeLoss() {
        return describeLoss(device, bucketId);
    }

    @Override
    public long totalBytes() throws IOException {
        return device.totalBytes();
    }

    @Override
    public String describe(String path) {
        return device.describe(path);
    }
}
