package io.sierra.storage.healing;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bucket's {@code healing.json}, which lets the repair of corrupt segments from other replicas
 * resume after a restart. It lists the segments whose healing is unfinished, and the rewrites of
 * the last day.
 */
final class HealingStateFile {
    private static final Logger LOG = LoggerFactory.getLogger(HealingStateFile.class);
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final Device device;
    private final String path;
    private final InstantSource clock;
    private Contents contents = Contents.EMPTY;

    /** Holder that loads Jackson only after corruption, to keep startup fast. */
    private static final class Json {
        static final ObjectMapper MAPPER =
                new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    record Rewrite(
            @JsonProperty("segment") int segment, @JsonProperty("time_millis") long millis) {}

    private record Contents(
            @JsonProperty("segments") Map<Integer, List<Integer>> segments,
            @JsonProperty("rewrites") List<Rewrite> rewrites) {
        static final Contents EMPTY = new Contents(Map.of(), List.of());

        Contents {
            segments = new TreeMap<>(segments);
            rewrites = List.copyOf(rewrites);
        }

        /**
         * Replaces a corrupt file: any sealed segment of an offline partition may be unfinished.
         */
        static Contents assumed(Collection<Integer> offline, int sealedSegments) {
            Map<Integer, List<Integer>> all = new TreeMap<>();
            for (int number = 0; !offline.isEmpty() && number < sealedSegments; number++) {
                all.put(number, List.copyOf(offline));
            }
            return new Contents(all, List.of());
        }
    }

    /** Reads the file, and replaces a corrupt file. */
    HealingStateFile(HealableBucket bucket) throws IOException {
        device = bucket.device();
        clock = bucket.files().clock();
        path = pathIn(bucket.store().bucketId());
        Contents stored = read(device, path, bucket.partitionIds());
        if (stored != null) {
            contents = stored;
            return;
        }
        List<Integer> offline =
                bucket.partitionIds().stream()
                        .filter(id -> bucket.store().corruptionOf(id) != null)
                        .toList();
        write(Contents.assumed(offline, bucket.openSegment().number()));
    }

    /** Returns null if the file is corrupt. */
    private static @Nullable Contents read(Device device, String path, List<Integer> partitionIds)
            throws IOException {
        if (!device.exists(path)) {
            return Contents.EMPTY;
        }
        try {
            Contents stored =
                    Json.MAPPER.readValue(ChecksummedFile.read(device, path), Contents.class);
            if (stored == null
                    || !stored.segments.values().stream()
                            .allMatch(ids -> ids != null && partitionIds.containsAll(ids))) {
                throw new IOException("the file names no partitions of this bucket");
            }
            return stored;
        } catch (StorageUnavailableException e) {
            throw e; // no file descriptor is free
        } catch (IOException e) {
            LOG.warn("{} cannot be read: {}", device.describe(path), e.getMessage());
            return null;
        }
    }

    private static String pathIn(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/healing.json";
    }

    /** Adds unfinished segments to the file of a closed store, and replaces a corrupt file. */
    static void addSegments(StoreFiles store, int bucketId, Set<Integer> added) throws IOException {
        String path = pathIn(bucketId);
        Contents before = read(store.device(), path, store.partitionIds(bucketId));
        if (before == null) {
            before =
                    Contents.assumed(
                            store.corruptionByPartition(bucketId).keySet(),
                            store.segments(bucketId).size() - 1);
        }
        Map<Integer, List<Integer>> segments = new TreeMap<>(before.segments);
        added.forEach(segment -> segments.putIfAbsent(segment, List.of()));
        ChecksummedFile.write(
                store.device(),
                path,
                Json.MAPPER.writeValueAsBytes(new Contents(segments, before.rewrites)));
    }

    /** Reads the file without repairing it. Any thread. */
    static boolean hasUnfinishedSegments(HealableBucket bucket) throws IOException {
        String path = pathIn(bucket.store().bucketId());
        return bucket.device().exists(path)
                && !Json.MAPPER
                        .readTree(ChecksummedFile.read(bucket.device(), path))
                        .path("segments")
                        .isEmpty();
    }

    /** Returns the affected partitions of each unfinished segment. */
    Map<Integer, List<Integer>> segments() {
        return contents.segments;
    }

    void setSegments(Map<Integer, List<Integer>> segments) throws IOException {
        if (!segments.equals(contents.segments)) {
            write(new Contents(segments, recentRewrites()));
        }
    }

    List<Rewrite> recentRewrites() {
        long now = clock.millis();
        return contents.rewrites.stream()
                .filter(rewrite -> Math.abs(now - rewrite.millis) < DAY_MILLIS)
                .toList();
    }

    /**
     * Counts a rewrite before it starts. If a faulty disk crashes the node during each rewrite, the
     * node thus still reaches the daily limit.
     */
    void addRewrite(int segment) throws IOException {
        List<Rewrite> rewrites = new ArrayList<>(recentRewrites());
        rewrites.add(new Rewrite(segment, clock.millis()));
        write(new Contents(contents.segments, rewrites));
    }

    /** Takes back the rewrites since an earlier result of {@link #recentRewrites}. */
    void restoreRewrites(List<Rewrite> earlier) throws IOException {
        if (!earlier.equals(recentRewrites())) {
            contents = new Contents(contents.segments, earlier); // even if the disk is full
            write(contents);
        }
    }

    private void write(Contents changed) throws IOException {
        device.requireLockHeld();
        ChecksummedFile.write(device, path, Json.MAPPER.writeValueAsBytes(changed));
        contents = changed;
    }
}
