package io.sierra.storage.compaction;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records in a bucket's {@code erased.json} which tombstones compaction has applied, so that it can
 * resume after a restart. If the file is lost or corrupt, all tombstones are processed again, which
 * is harmless. One task at a time updates the checkpoint; any thread may read it.
 */
public final class CompactionCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionCheckpoint.class);
    private static final int FORMAT_VERSION = 1;

    private final Device device;
    private final String path;
    @Published private volatile Progress progress = new Progress(Map.of(), 0);

    /** The {@link TrimHorizon} in the file, or 0. */
    @Published private volatile long removedTrimMillis;

    private record Progress(Map<Integer, Long> carriedOut, int examinedSegments) {}

    /** Holder that loads Jackson only if something was erased, to keep startup fast. */
    private static final class Json {
        static final ObjectMapper MAPPER =
                new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);
    }

    private record Contents(
            @JsonProperty("format_version") int formatVersion,
            @JsonProperty("carried_out") @Nullable Map<Integer, Long> carriedOut,
            @JsonProperty("examined_segments") int examinedSegments,
            @JsonProperty("removed_trims") @JsonInclude(JsonInclude.Include.NON_DEFAULT)
                    long removedTrimMillis) {}

    private CompactionCheckpoint(Device device, int bucketId) {
        this.device = device;
        this.path = pathIn(bucketId);
    }

    private static String pathIn(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/erased.json";
    }

    /** Reads a bucket's checkpoint, or returns an empty checkpoint if the file is unreadable. */
    public static CompactionCheckpoint read(Device device, int bucketId) {
        CompactionCheckpoint notes = new CompactionCheckpoint(device, bucketId);
        try {
            if (device.exists(notes.path)) {
                byte[] text = ChecksummedFile.read(device, notes.path);
                Contents contents = Json.MAPPER.readValue(text, Contents.class);
                if (contents != null
                        && contents.formatVersion == FORMAT_VERSION
                        && contents.carriedOut != null) {
                    notes.progress =
                            new Progress(
                                    new TreeMap<>(contents.carriedOut), contents.examinedSegments);
                    notes.removedTrimMillis = contents.removedTrimMillis;
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be read, so all tombstones will be processed again: {}",
                    notes.path,
                    e.toString());
        }
        return notes;
    }

    /** Deletes the checkpoint. Call after restoring older files, which may hold erased events. */
    public static void delete(Device device, int bucketId) throws IOException {
        if (device.exists(pathIn(bucketId))) {
            device.delete(pathIn(bucketId));
            device.syncDirectory(SegmentId.bucketDirectory(bucketId));
        }
    }

    /** Returns, by partition, the number of the first tombstone that compaction has not applied. */
    public static IntToLongFunction readFirstPendingTombstones(Device device, int bucketId) {
        return read(device, bucketId)::next;
    }

    /** Returns the number of the partition's first tombstone that compaction has not applied. */
    long next(int partitionId) {
        return progress.carriedOut.getOrDefault(partitionId, 0L);
    }

    /**
     * Forgets a partition's progress if it exceeds the number of tombstones in the log. The
     * checksum cannot show this if an earlier release wrote the file, or if the log is older.
     */
    void checkAgainstLog(int partitionId, long tombstoneCount) {
        if (next(partitionId) <= tombstoneCount) {
            return;
        }
        LOG.warn(
                "{} counts more tombstones than partition {} has, so all its tombstones will be"
                        + " processed again",
                device.describe(path),
                partitionId);
        try {
            remove(Set.of(partitionId));
        } catch (IOException e) {
            LOG.warn("{} cannot be written: {}", device.describe(path), e.toString());
        }
    }

    /**
     * Records, for each partition id, the number below which all tombstones are applied. Returns
     * false if that was known already.
     */
    boolean onApplied(Map<Integer, Long> ends) {
        Progress now = progress;
        Map<Integer, Long> carriedOut = new TreeMap<>(now.carriedOut);
        ends.forEach((partitionId, end) -> {
            if (end > next(partitionId)) {
                carriedOut.put(partitionId, end);
            }
        });
        progress = new Progress(carriedOut, now.examinedSegments);
        return !carriedOut.equals(now.carriedOut);
    }

    /** Returns the number of leading segments that are known to hold no obsolete entries. */
    int examinedSegments() {
        return progress.examinedSegments;
    }

    void onExamined(int segments) {
        Progress now = progress;
        progress = new Progress(now.carriedOut, Math.max(now.examinedSegments, segments));
    }

    /** Durably forgets partitions, whose tombstones must be applied again if they return. */
    public void remove(Set<Integer> partitionIds) throws IOException {
        Map<Integer, Long> carriedOut = new TreeMap<>(progress.carriedOut);
        carriedOut.keySet().removeAll(partitionIds);
        progress = new Progress(carriedOut, progress.examinedSegments);
        save();
    }

    long removedTrimMillis() {
        return removedTrimMillis;
    }

    /** Saves the checkpoint unless the file already has this horizon. */
    synchronized void saveRemovedTrimMillis(long millis) throws IOException {
        if (millis != removedTrimMillis) {
            save(millis);
        }
    }

    synchronized void save() throws IOException {
        save(removedTrimMillis);
    }

    synchronized void save(long newRemovedTrimMillis) throws IOException {
        Progress now = progress;
        byte[] json =
                Json.MAPPER.writeValueAsBytes(
                        new Contents(
                                FORMAT_VERSION,
                                now.carriedOut,
                                now.examinedSegments,
                                newRemovedTrimMillis));
        ChecksummedFile.write(device, path, json);
        removedTrimMillis = newRemovedTrimMillis;
    }
}
