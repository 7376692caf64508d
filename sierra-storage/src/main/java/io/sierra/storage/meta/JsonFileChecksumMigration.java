package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds checksums to the JSON files that an earlier release wrote. Most of these files would never
 * be written again.
 */
public final class JsonFileChecksumMigration {
    private static final Logger LOG = LoggerFactory.getLogger(JsonFileChecksumMigration.class);

    private static final Pattern NAME =
            Pattern.compile("(cluster(-[a-z-]+)?|cut-\\d+|damage|erased|healing)\\.json");

    private JsonFileChecksumMigration() {}

    /**
     * Upgrades a locked store before any other thread uses its files. A failure is only logged,
     * because a full disk must not prevent startup.
     *
     * @param metaPath the file that is upgraded last, so that its checksum shows the completion
     */
    public static void run(Device device, int bucketCount, String metaPath) {
        try {
            for (int bucketId = 0; bucketId < bucketCount; bucketId++) {
                String directory = SegmentId.bucketDirectory(bucketId);
                upgradeFilesIn(device, directory, directory + "/");
            }
            upgradeFilesIn(device, "", "");
            upgrade(device, metaPath);
        } catch (IOException e) {
            LOG.warn(
                    "cannot add checksums to the JSON files in {}; the next startup tries again:"
                            + " {}",
                    device.describe(""),
                    e.getMessage());
        }
    }

    private static void upgradeFilesIn(Device device, String directory, String prefix)
            throws IOException {
        for (String name : device.list(directory)) {
            if (NAME.matcher(name).matches()) {
                upgrade(device, prefix + name);
            }
        }
    }

    private static void upgrade(Device device, String path) throws IOException {
        byte[] file = AtomicFile.read(device, path);
        if (file.length > 0 && !ChecksummedFile.hasChecksum(file)) {
            ChecksummedFile.write(device, path, file);
        }
    }
}
