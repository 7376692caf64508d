package io.sierra.storage.bucket;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileChecksum;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The <i>preparation record</i> with which a standby (a restore prepared in advance) notes that a
 * sealed segment is ready: the segment and its indexes are durable, and indexing found no loss.
 *
 * @param sha256 the segment's checksum in the manifest
 * @param nextSha256 the checksum of the next segment, whose header and checkpoint the indexes
 *     depend on
 * @param files the data file and the index files as stored, by name
 */
public record StandbySegmentRecord(
        @JsonProperty("sha256") String sha256,
        @JsonProperty("next_sha256") String nextSha256,
        @JsonProperty("index_version") int indexVersion,
        @JsonProperty("compressed") boolean isCompressed,
        @JsonProperty("users") boolean hasUsers,
        @JsonProperty("deadlines") boolean hasDeadlineRecords,
        @JsonProperty("files") Map<String, FileChecksum> files,
        @JsonProperty("verified_at_millis") long verifiedAtMillis) {
    private static final String DATA_FILE = "data.evts";

    /** Shorter than any month. */
    private static final long SCRUB_PERIOD_MILLIS = Duration.ofDays(28).toMillis();

    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .build();

    public static String pathOf(SegmentId segment) {
        return "%s/%010d.json"
                .formatted(
                        BackupDirectoryLayout.standbyRecordsDirectory(segment.bucketId()),
                        segment.segmentNumber());
    }

    /** Returns empty if the file is unreadable, corrupt or in the format of another release. */
    public static Optional<StandbySegmentRecord> read(Device device, String path) {
        try {
            return Optional.ofNullable(
                            JSON.readValue(
                                    ChecksummedFile.read(device, path), StandbySegmentRecord.class))
                    .filter(found -> found.files.containsKey(DATA_FILE));
        } catch (IOException _) {
            return Optional.empty(); // the segment is verified and indexed again
        }
    }

    public void write(Device device, String path) throws IOException {
        ChecksummedFile.write(device, path, JSON.writeValueAsBytes(this));
    }

    /** Returns true if a directory has files of the recorded names and lengths, and no others. */
    public boolean matchesDirectory(Device device, String directory) throws IOException {
        if (!files.keySet().equals(Set.copyOf(device.list(directory)))) {
            return false;
        }
        for (Map.Entry<String, FileChecksum> file : files.entrySet()) {
            String path = directory + "/" + file.getKey();
            Optional<String> link = device.linkTarget(path);
            long length =
                    link.isPresent()
                            ? BucketArchiver.parseLengthBytes(link.get())
                            : device.storedLengthOf(path);
            if (length != file.getValue().lengthBytes()) {
                return false;
            }
        }
        return true;
    }

    public FileChecksum dataFileChecksum() {
        return Objects.requireNonNull(files.get(DATA_FILE));
    }

    /**
     * Returns true once in each period. Each segment's periods start at a time of its own, which
     * spreads the scrub over all runs.
     */
    public boolean isScrubDue(long nowMillis) {
        return periodOf(nowMillis) != periodOf(verifiedAtMillis);
    }

    private long periodOf(long millis) {
        long offset = Math.floorMod(sha256.hashCode(), SCRUB_PERIOD_MILLIS / 1_000) * 1_000;
        return Math.floorDiv(millis - offset, SCRUB_PERIOD_MILLIS);
    }

    public StandbySegmentRecord withVerificationTime(long millis) {
        return new StandbySegmentRecord(
                sha256,
                nextSha256,
                indexVersion,
                isCompressed,
                hasUsers,
                hasDeadlineRecords,
                files,
                millis);
    }
}
