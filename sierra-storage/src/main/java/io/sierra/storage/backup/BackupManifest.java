package io.sierra.storage.backup;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Description of one backup. It is written last: a backup without it does not exist.
 *
 * @param id names the backup: when it began, in UTC
 * @param store settings of the store, as its {@code meta.json} says
 * @param finishedAt in UTC, ISO 8601
 * @param isOfOneInstant whether all buckets are as they were at one instant; if not, an event may
 *     be there without one that was acknowledged before it was sent
 * @param segments by bucket, then number, without a gap
 * @param partitions those that have events
 * @param checksum SHA-256 of this manifest as it is written with an empty {@code checksum}
 */
public record BackupManifest(
        @JsonProperty(BackupManifest.FORMAT_VERSION_FIELD) int formatVersion,
        @JsonProperty("id") String id,
        @JsonProperty("store") MetaFile store,
        @JsonProperty("finished_at") String finishedAt,
        @JsonProperty("of_one_instant") boolean isOfOneInstant,
        @JsonProperty("segments") List<SegmentCopy> segments,
        @JsonProperty("partitions") List<PartitionEnd> partitions,
        @JsonProperty("checksum") String checksum) {
    /** Version 1 did not say whether it is of one instant. */
    private static final int FORMAT_VERSION = 2;

    /** The store lists features. */
    private static final int FORMAT_VERSION_WITH_FEATURES = 3;

    /** Some files are packed. */
    private static final int FORMAT_VERSION_WITH_PACKED = 4;

    private static final String FORMAT_VERSION_FIELD = "format_version";

    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .build();

    /**
     * A segment's log up to where the backup ends.
     *
     * @param file in the target's directory
     * @param lengthBytes of the log from offset 0 on, and of the file unless that is packed
     * @param sha256 of the file, as {@code sha256sum} prints it
     * @param damages parts that did not verify; such a copy is never used again
     */
    public record SegmentCopy(
            @JsonProperty("bucket") int bucketId,
            @JsonProperty("segment") int segmentNumber,
            @JsonProperty("file") String file,
            @JsonProperty("length_bytes") long lengthBytes,
            @JsonProperty("sha256") String sha256,
            @JsonProperty("damages") List<String> damages) {
        public SegmentCopy {
            damages = List.copyOf(damages);
        }
    }

    /**
     * End of a partition's events.
     *
     * @param events how many, as sequences have no gaps
     * @param lastSequence of the last event
     */
    public record PartitionEnd(
            @JsonProperty("partition") int partitionId,
            @JsonProperty("events") long events,
            @JsonProperty("last_sequence") long lastSequence) {}

    public BackupManifest {
        segments = List.copyOf(segments);
        partitions = List.copyOf(partitions);
    }

    /** A manifest with its checksum. */
    static BackupManifest of(
            String id,
            MetaFile store,
            String finishedAt,
            boolean isOfOneInstant,
            List<SegmentCopy> segments,
            List<PartitionEnd> partitions) {
        BackupManifest manifest =
                new BackupManifest(
                        formatVersionOf(store, segments),
                        id,
                        store,
                        finishedAt,
                        isOfOneInstant,
                        segments,
                        partitions,
                        "");
        return manifest.withChecksum(manifest.computedChecksum());
    }

    /** The oldest version that can say it, for older programs. */
    private static int formatVersionOf(MetaFile store, List<SegmentCopy> segments) {
        if (segments.stream().anyMatch(copy -> copy.file().endsWith(BackupTarget.PACKED_SUFFIX))) {
            return FORMAT_VERSION_WITH_PACKED;
        }
        return store.listedFeatures().isEmpty() ? FORMAT_VERSION : FORMAT_VERSION_WITH_FEATURES;
    }

    /**
     * Reads a manifest.
     *
     * @throws IOException if it is not one as it was written, or of another format version, naming
     *     {@code file}
     */
    static BackupManifest parse(byte[] json, String file) throws IOException {
        try {
            JsonNode fields = JSON.readTree(json);
            requireKnownVersion(fields, file); // other versions have other fields: no damage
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
        if (version < FORMAT_VERSION || version > FORMAT_VERSION_WITH_PACKED) {
            throw new IOException(
                    "%s has format version %d, but this release reads only versions %d to %d: use the release that wrote the backup"
                            .formatted(file, version, FORMAT_VERSION, FORMAT_VERSION_WITH_PACKED));
        }
        List<String> features = new ArrayList<>();
        fields.path("store").path("features").forEach(name -> features.add(name.asText()));
        Features.requireKnown(features, file);
    }

    byte[] toJson() {
        try {
            return (JSON.writeValueAsString(this) + "\n").getBytes(StandardCharsets.UTF_8);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e); // these types have no other values
        }
    }

    public UUID storeId() {
        return store.storeId();
    }

    public long events() {
        return partitions.stream().mapToLong(PartitionEnd::events).sum();
    }

    /** Length of all its logs together, those included that it shares with other backups. */
    public long lengthBytes() {
        return segments.stream().mapToLong(SegmentCopy::lengthBytes).sum();
    }

    /** Damages that were found when the backup was made. */
    public List<String> damages() {
        return segments.stream().flatMap(copy -> copy.damages().stream()).toList();
    }

    private BackupManifest withChecksum(String newChecksum) {
        return new BackupManifest(
                formatVersion,
                id,
                store,
                finishedAt,
                isOfOneInstant,
                segments,
                partitions,
                newChecksum);
    }

    private String computedChecksum() {
        return Sha256.of(toJson());
    }
}
