package io.sierra.backup;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.IntToLongFunction;
import java.util.function.UnaryOperator;

/**
 * The manifest of one backup. It is written last, so a backup without one does not exist.
 *
 * @param id the backup's name, which is its start time in UTC
 * @param store the store's settings, as in its {@code meta.json}
 * @param finishedAt the completion time in UTC, in ISO 8601 format
 * @param isOfOneInstant true for a point-in-time snapshot of all buckets; otherwise the backup may
 *     have an event but lack one that was acknowledged before that event was sent
 * @param segments ordered by bucket, then by segment number, without gaps
 * @param partitions the ends of the non-empty partitions; later entries in the segments were not
 *     known to be committed, and are not part of the backup
 * @param checksum the SHA-256 of this manifest, serialized with an empty {@code checksum}
 */
public record BackupManifest(
        @JsonProperty(BackupManifest.FORMAT_VERSION_FIELD) int formatVersion,
        @JsonProperty("id") String id,
        @JsonProperty("store") StoreMetadata store,
        @JsonProperty("finished_at") String finishedAt,
        @JsonProperty("of_one_instant") boolean isOfOneInstant,
        @JsonProperty("segments") List<SegmentCopy> segments,
        @JsonProperty("partitions") List<PartitionEnd> partitions,
        @JsonProperty("checksum") String checksum) {
    /** The oldest readable version; version 1 lacked {@code of_one_instant}. */
    private static final int FORMAT_VERSION = 2;

    private static final int FORMAT_VERSION_WITH_FEATURES = 3;

    private static final int FORMAT_VERSION_WITH_PACKED = 4;

    /** A base, which an older release would restore without its deltas. */
    private static final int FORMAT_VERSION_OF_BASE = 5;

    /** A backup in which a partition ends early, which an older release would take for complete. */
    private static final int FORMAT_VERSION_OF_LAGGING = 6;

    private static final String FORMAT_VERSION_FIELD = "format_version";

    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .build();

    /**
     * The copy of one segment, up to the end of the backup.
     *
     * @param file the path relative to the target directory
     * @param lengthBytes the length of the log, which is also the file length unless it is packed
     * @param sha256 the file's checksum, as {@code sha256sum} prints it
     * @param corruptions descriptions of the corrupt parts; a corrupt copy is never reused
     */
    public record SegmentCopy(
            @JsonProperty("bucket") int bucketId,
            @JsonProperty("segment") int segmentNumber,
            @JsonProperty("file") String file,
            @JsonProperty("length_bytes") long lengthBytes,
            @JsonProperty("sha256") String sha256,
            @JsonProperty("damages") List<String> corruptions) {
        public SegmentCopy {
            corruptions = List.copyOf(corruptions);
        }

        public static SegmentCopy of(
                SegmentId id,
                String file,
                long lengthBytes,
                String sha256,
                List<String> corruptions) {
            return new SegmentCopy(
                    id.bucketId(), id.segmentNumber(), file, lengthBytes, sha256, corruptions);
        }
    }

    /** A partition's end and last sequence in the backup; {@code events} includes jumps. */
    public record PartitionEnd(
            @JsonProperty("partition") int partitionId,
            @JsonProperty("events") long events,
            @JsonProperty("last_sequence") long lastSequence) {
        static PartitionEnd of(int partitionId, long endSequence) {
            return new PartitionEnd(partitionId, endSequence, endSequence - 1);
        }
    }

    public BackupManifest {
        segments = List.copyOf(segments);
        partitions = List.copyOf(partitions);
    }

    /** Creates a manifest and computes its checksum. */
    static BackupManifest of(
            String id,
            StoreMetadata store,
            String finishedAt,
            boolean isOfOneInstant,
            List<SegmentCopy> segments,
            List<PartitionEnd> partitions) {
        int version =
                BackupId.isBase(id) ? FORMAT_VERSION_OF_BASE : formatVersionOf(store, segments);
        BackupManifest manifest =
                new BackupManifest(
                        version, id, store, finishedAt, isOfOneInstant, segments, partitions, "");
        return manifest.withChecksum(manifest.computedChecksum());
    }

    /** Returns this manifest for a backup in which a partition ends early. */
    public BackupManifest withLaggingPartitions() {
        BackupManifest manifest = with(FORMAT_VERSION_OF_LAGGING, "");
        return manifest.withChecksum(manifest.computedChecksum());
    }

    public boolean hasLaggingPartitions() {
        return formatVersion == FORMAT_VERSION_OF_LAGGING;
    }

    /** Picks the oldest format version that suffices, so that older releases can read it. */
    private static int formatVersionOf(StoreMetadata store, List<SegmentCopy> segments) {
        if (segments.stream().anyMatch(copy -> copy.file().endsWith(BackupTarget.PACKED_SUFFIX))) {
            return FORMAT_VERSION_WITH_PACKED;
        }
        return store.listedFeatures().isEmpty() ? FORMAT_VERSION : FORMAT_VERSION_WITH_FEATURES;
    }

    /** Parses a manifest; throws if it is corrupt or has an unsupported format version. */
    static BackupManifest parse(byte[] json, String file) throws IOException {
        try {
            JsonNode fields = JSON.readTree(json);
            requireKnownVersion(fields, file); // first, or other versions would look corrupt
            BackupManifest manifest = JSON.treeToValue(fields, BackupManifest.class);
            if (manifest == null) {
                throw new IOException(file + " is corrupt: the file is empty");
            }
            String computed = manifest.withChecksum("").computedChecksum();
            if (!computed.equals(manifest.checksum)) {
                throw new IOException(
                        "%s is corrupt: its checksum should be %s but is %s"
                                .formatted(file, manifest.checksum, computed));
            }
            return manifest;
        } catch (JsonProcessingException e) {
            throw new IOException(file + " is corrupt: " + e.getOriginalMessage(), e);
        }
    }

    private static void requireKnownVersion(JsonNode fields, String file) throws IOException {
        int version = fields.path(FORMAT_VERSION_FIELD).asInt(FORMAT_VERSION);
        if (version < FORMAT_VERSION || version > FORMAT_VERSION_OF_LAGGING) {
            throw new IOException(
                    "%s has format version %d, but this release reads only versions %d to %d: use the release that wrote the backup"
                            .formatted(file, version, FORMAT_VERSION, FORMAT_VERSION_OF_LAGGING));
        }
        List<String> features = new ArrayList<>();
        fields.path("store").path("features").forEach(name -> features.add(name.asText()));
        FormatFeatures.requireKnown(features, file);
    }

    byte[] toJson() {
        try {
            return (JSON.writeValueAsString(this) + "\n").getBytes(StandardCharsets.UTF_8);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e); // these types always serialize
        }
    }

    public UUID storeId() {
        return store.storeId();
    }

    public List<SegmentCopy> segmentsOf(int bucketId) {
        return segments.stream().filter(copy -> copy.bucketId() == bucketId).toList();
    }

    public SegmentId segmentIdOf(SegmentCopy copy) {
        return new SegmentId(copy.bucketId(), copy.segmentNumber(), SegmentId.saltOf(storeId()));
    }

    /** Returns the entry of a segment under its name in a data directory. */
    public SegmentCopy withDataDirectoryPath(SegmentCopy copy) {
        return new SegmentCopy(
                copy.bucketId(),
                copy.segmentNumber(),
                segmentIdOf(copy).dataFile(),
                copy.lengthBytes(),
                copy.sha256(),
                copy.corruptions());
    }

    /**
     * Returns the first sequence of each partition that is not part of this backup, even if the
     * segments have it. Only the files of a cluster node have such uncommitted entries.
     */
    public IntToLongFunction firstOmittedSequences() {
        if (!store.features().contains(FormatFeatures.REPLICAS)) {
            return _ -> Long.MAX_VALUE;
        }
        long[] ends = new long[store.partitionCount()];
        for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
            List<SegmentCopy> copies = segmentsOf(bucketId);
            // Corruption can hide the end of a partition, which then looks empty.
            if (copies.isEmpty() || !copies.getLast().corruptions().isEmpty()) {
                for (int id : store.partitioning().partitionsOf(bucketId)) {
                    ends[id] = Long.MAX_VALUE;
                }
            }
        }
        partitions.forEach(end -> ends[end.partitionId()] = end.events());
        return id -> ends[id];
    }

    /** Returns the sum of the partitions' ends; {@link BackupEventCounter} omits the jumps. */
    public long sequenceCount() {
        return partitions.stream().mapToLong(PartitionEnd::events).sum();
    }

    /** Returns the total length of all segments, including those shared with other backups. */
    public long lengthBytes() {
        return segments.stream().mapToLong(SegmentCopy::lengthBytes).sum();
    }

    /** Returns the corruption that was found when the backup was made. */
    public List<String> corruptions() {
        return segments.stream().flatMap(copy -> copy.corruptions().stream()).toList();
    }

    /** Replaces the entries of the segments, and keeps the checksum. */
    public BackupManifest mapSegments(UnaryOperator<SegmentCopy> mapper) {
        return new BackupManifest(
                formatVersion,
                id,
                store,
                finishedAt,
                isOfOneInstant,
                segments.stream().map(mapper).toList(),
                partitions,
                checksum);
    }

    private BackupManifest withChecksum(String newChecksum) {
        return with(formatVersion, newChecksum);
    }

    private BackupManifest with(int version, String newChecksum) {
        return new BackupManifest(
                version, id, store, finishedAt, isOfOneInstant, segments, partitions, newChecksum);
    }

    private String computedChecksum() {
        return Sha256.of(toJson());
    }
}
