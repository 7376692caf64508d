package io.sierra.storage.bucket;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code erased.json} of a bucket: how far erasures are carried out. Without it all of them are
 * gone through again, which finds nothing left to erase. One task at a time changes and saves the
 * notes; any thread reads them.
 */
public final class EraseNotes {
    private static final Logger LOG = LoggerFactory.getLogger(EraseNotes.class);
    private static final int FORMAT_VERSION = 1;

    private final Device device;
    private final String path;
    @Published private volatile Progress progress = new Progress(Map.of(), 0);

    /** See {@link #next} and {@link #examinedSegments}. */
    private record Progress(Map<Integer, Long> carriedOut, int examinedSegments) {}

    /** Loaded only where something was erased: a start would wait for it. */
    private static final class Json {
        static final ObjectMapper MAPPER =
                new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);
    }

    private record Contents(
            @JsonProperty("format_version") int formatVersion,
            @JsonProperty("carried_out") @Nullable Map<Integer, Long> carriedOut,
            @JsonProperty("examined_segments") int examinedSegments) {}

    private EraseNotes(Device device, int bucketId) {
        this.device = device;
        this.path = pathIn(bucketId);
    }

    private static String pathIn(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/erased.json";
    }

    /** Notes of a bucket; empty ones if they cannot be read. */
    static EraseNotes read(Device device, int bucketId) {
        EraseNotes notes = new EraseNotes(device, bucketId);
        try {
            if (device.exists(notes.path)) {
                byte[] text = AtomicFile.read(device, notes.path);
                Contents contents = Json.MAPPER.readValue(text, Contents.class);
                if (contents.formatVersion == FORMAT_VERSION && contents.carriedOut != null) {
                    notes.progress =
                            new Progress(
                                    new TreeMap<>(contents.carriedOut), contents.examinedSegments);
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

    /**
     * Forgets the notes of a bucket. To be called after files were replaced by older copies, which
     * may bring erased events back.
     */
    public static void forget(Device device, int bucketId) throws IOException {
        if (device.exists(pathIn(bucketId))) {
            device.delete(pathIn(bucketId));
            device.syncDirectory(SegmentId.bucketDirectory(bucketId));
        }
    }

    /** Returns, by partition, the number of the first tombstone that compaction has not applied. */
    public static IntToLongFunction firstPendingIn(Device device, int bucketId) {
        return read(device, bucketId)::next;
    }

    /** Number of the first order of a partition that is not carried out. */
    long next(int partitionId) {
        return progress.carriedOut.getOrDefault(partitionId, 0L);
    }

    /**
     * Notes orders, and all of their partitions before them, as carried out.
     *
     * @param numbers of the last order, by partition id
     */
    void onCarriedOut(Map<Integer, Long> numbers) {
        Progress now = progress;
        Map<Integer, Long> carriedOut = new TreeMap<>(now.carriedOut);
        numbers.forEach((partitionId, last) -> carriedOut.merge(partitionId, last + 1, Math::max));
        progress = new Progress(carriedOut, now.examinedSegments);
    }

    /** Exclusive end of the segments that hold no entry outside of the logs. */
    int examinedSegments() {
        return progress.examinedSegments;
    }

    void onExamined(int segments) {
        Progress now = progress;
        progress = new Progress(now.carriedOut, Math.max(now.examinedSegments, segments));
    }

    void save() throws IOException {
        Progress now = progress;
        byte[] json =
                Json.MAPPER.writeValueAsBytes(
                        new Contents(FORMAT_VERSION, now.carriedOut, now.examinedSegments));
        AtomicFile.write(
                device,
                path,
                (new String(json, StandardCharsets.UTF_8) + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
