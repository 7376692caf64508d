package io.sierra.storage.meta;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The contents of {@code meta.json}: the settings that a store was created with. They never change,
 * because they determine which partition and file holds an event. Backup manifests and the output
 * of {@code stats} serialize the same fields.
 *
 * @param storeId seeds the checksum of every frame in the store
 * @param listedFeatures empty before format version 3, see {@link #features}
 */
public record StoreMetadata(
        @JsonProperty(StoreMetadata.FORMAT_VERSION_FIELD) int formatVersion,
        @JsonProperty(StoreMetadata.STORE_ID_FIELD) UUID storeId,
        @JsonProperty(StoreMetadata.PARTITION_COUNT_FIELD) int partitionCount,
        @JsonProperty(StoreMetadata.BUCKET_COUNT_FIELD) int bucketCount,
        @JsonProperty(StoreMetadata.SEGMENT_SIZE_FIELD) long segmentSizeBytes,
        @JsonProperty(StoreMetadata.FEATURES_FIELD)
                @JsonInclude(JsonInclude.Include.NON_EMPTY)
                @JsonSetter(nulls = Nulls.AS_EMPTY)
                Set<String> listedFeatures) {
    /** Path relative to the data directory. */
    public static final String PATH = "meta.json";

    private static final int FORMAT_VERSION = 1;

    /** Format version of a store whose only feature is replication. */
    private static final int FORMAT_VERSION_WITH_REPLICAS = 2;

    /** The first format version that has a list of features. */
    public static final int FORMAT_VERSION_WITH_LIST = 3;

    private static final int VERSION_WITH_TIME = 7;
    private static final int VERSION_SHIFT = 12;

    private static final String FORMAT_VERSION_FIELD = "format_version";
    private static final String STORE_ID_FIELD = "store_id";
    private static final String PARTITION_COUNT_FIELD = "partition_count";
    private static final String BUCKET_COUNT_FIELD = "bucket_count";
    private static final String SEGMENT_SIZE_FIELD = "segment_size_bytes";
    private static final String FEATURES_FIELD = "features";

    /** Uses the streaming parser, because loading data binding would dominate startup time. */
    private static final JsonFactory JSON = new JsonFactory();

    public StoreMetadata {
        listedFeatures = Collections.unmodifiableSet(new TreeSet<>(listedFeatures));
    }

    /** Returns the error message for a store that has buckets but no {@code meta.json}. */
    public static String missingFileMessage(Device device) {
        return device.describe(PATH)
                + " is missing, but the directory contains buckets: restore the file from a backup"
                + " with 'sierradb repair --from TARGET'";
    }

    /**
     * Reads an existing store's file and checks it against the options, or creates a new file.
     *
     * @throws IOException if the store was created with other options, or by a newer release
     */
    public static StoreMetadata openOrCreate(Device device, StoreOptions options)
            throws IOException {
        if (device.exists(PATH)) {
            byte[] file = contents(device);
            StoreMetadata meta = parse(file, device);
            meta.check(device, options);
            if (!ChecksummedFile.hasChecksum(file)) {
                JsonFileChecksumMigration.run(device, meta.bucketCount, PATH);
            }
            return meta;
        }
        if (device.exists(BackupDirectoryLayout.UNFINISHED_RESTORE)) {
            throw new IOException(
                    device.describe(PATH)
                            + " is missing, because the directory holds "
                            + BackupDirectoryLayout.describeUnfinishedRestore(device));
        }
        if (!device.list("buckets").isEmpty()) {
            throw new IOException(missingFileMessage(device) + ", or start with another directory");
        }
        if (new BucketsCreatedMarker(device).exists()) {
            throw new IOException(
                    "%s and all buckets are missing, but %s shows that the directory held a store: move the remaining files away, and then restore a backup or start with the empty directory"
                            .formatted(
                                    device.describe(PATH),
                                    device.describe(BucketsCreatedMarker.PATH)));
        }
        return create(device, options.partitioning(), options.segmentSizeBytes());
    }

    /** Writes the file for a new store, replacing any existing file. */
    public static StoreMetadata create(
            Device device, Partitioning partitioning, long segmentSizeBytes) throws IOException {
        StoreMetadata meta =
                new StoreMetadata(
                                FORMAT_VERSION,
                                newStoreId(),
                                partitioning.partitionCount(),
                                partitioning.bucketCount(),
                                segmentSizeBytes,
                                Set.of())
                        .withFeatures(FormatFeatures.OF_NEW_STORES);
        meta.write(device);
        return meta;
    }

    /**
     * Reads the file of an existing store.
     *
     * @throws IOException if the file is missing or corrupt, or has an unsupported format version
     */
    public static StoreMetadata read(Device device) throws IOException {
        return parse(contents(device), device);
    }

    /**
     * Returns the settings of the store in a directory; empty if there is no store.
     *
     * @throws IOException if the store cannot be read
     */
    public static Optional<StoreMetadata> readIfPresent(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Optional.empty();
        }
        try (Device device = FileDevice.open(directory)) {
            return device.exists(PATH) ? Optional.of(read(device)) : Optional.empty();
        }
    }

    private static byte[] contents(Device device) throws IOException {
        try (DeviceFile file = device.openForReading(PATH)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), 1 << 16));
            fill(bytes, file, device);
            return Arrays.copyOf(bytes.array(), bytes.position());
        }
    }

    private static StoreMetadata parse(byte[] file, Device device) throws IOException {
        try (JsonParser json = JSON.createParser(ChecksummedFile.verifyAndStrip(file))) {
            Set<String> features = new TreeSet<>();
            return of(fields(json, device, features), features);
        } catch (JsonProcessingException e) {
            throw corrupted(device, e.getOriginalMessage(), e);
        } catch (CorruptFileException | IllegalArgumentException e) {
            throw corrupted(device, String.valueOf(e.getMessage()), e);
        }
    }

    private static void fill(ByteBuffer bytes, DeviceFile file, Device device) throws IOException {
        try {
            file.read(bytes, 0);
        } catch (IOException e) {
            throw corrupted(device, String.valueOf(e.getMessage()), e);
        }
    }

    private static void requireKnown(Device device, int formatVersion) throws IOException {
        if (formatVersion < FORMAT_VERSION || formatVersion > FORMAT_VERSION_WITH_LIST) {
            throw new IOException(
                    "%s: the store has format version %d, but this release reads only %d to %d: use the"
                                    .formatted(
                                            device.describe(PATH),
                                            formatVersion,
                                            FORMAT_VERSION,
                                            FORMAT_VERSION_WITH_LIST)
                            + " release that wrote the store");
        }
    }

    /**
     * Like {@link #read}, but returns empty if the file is missing or corrupt.
     *
     * @throws IOException if the file has an unsupported format version
     */
    public static Optional<StoreMetadata> readIfIntact(Device device) throws IOException {
        try {
            return device.exists(PATH) ? Optional.of(read(device)) : Optional.empty();
        } catch (CorruptMetadataException _) {
            return Optional.empty();
        }
    }

    /** Returns the format features that a release must support to open the store. */
    public Set<String> features() {
        return formatVersion == FORMAT_VERSION_WITH_REPLICAS
                ? FormatFeatures.UNLISTED
                : listedFeatures;
    }

    /** Returns the rule that derives a stream's default partition key. */
    public PartitionKeyRule partitionKeyRule() {
        return FormatFeatures.partitionKeyRule(features());
    }

    /** Returns a copy with these features, in the oldest format version that can express them. */
    public StoreMetadata withFeatures(Set<String> features) {
        boolean isListed = !FormatFeatures.UNLISTED.containsAll(features);
        return new StoreMetadata(
                isListed
                        ? FORMAT_VERSION_WITH_LIST
                        : features.isEmpty() ? FORMAT_VERSION : FORMAT_VERSION_WITH_REPLICAS,
                storeId,
                partitionCount,
                bucketCount,
                segmentSizeBytes,
                isListed ? features : Set.of());
    }

    public StoreMetadata withAddedFeature(String feature) {
        Set<String> more = new TreeSet<>(features());
        more.add(feature);
        return withFeatures(more);
    }

    /**
     * Generates a version 7 UUID. Releases up to 0.10.0 turn protected mode off for a store whose
     * id has another version.
     */
    private static UUID newStoreId() {
        SecureRandom random = new SecureRandom();
        return EventId.generate(System.currentTimeMillis(), random.nextInt(1 << 16), random)
                .toUuid();
    }

    /** Derives the store id that a cluster's backups use. The result is deterministic. */
    public static UUID storeIdOfCluster(UUID clusterId) {
        long versionBits = 0xF000L;
        return new UUID(
                (clusterId.getMostSignificantBits() & ~versionBits)
                        | ((long) VERSION_WITH_TIME << VERSION_SHIFT),
                clusterId.getLeastSignificantBits());
    }

    /**
     * Returns the metadata for a store that is rebuilt from another store's events. Its segments
     * differ from the source's, so it gets its own id, derived from the source's id.
     */
    public static StoreMetadata forLogicalCopy(
            UUID source, int partitionCount, int bucketCount, long segmentSizeBytes) {
        return new StoreMetadata(
                FORMAT_VERSION,
                storeIdOfLogicalCopy(source),
                partitionCount,
                bucketCount,
                segmentSizeBytes,
                Set.of());
    }

    /** ID of the store that {@link #forLogicalCopy} makes from the store with this ID. */
    public static UUID storeIdOfLogicalCopy(UUID source) {
        return new UUID(source.getMostSignificantBits(), source.getLeastSignificantBits() ^ 1);
    }

    public Partitioning partitioning() {
        return new Partitioning(partitionCount, bucketCount);
    }

    /**
     * Parses one flat JSON object. The version and features are checked as soon as they are read,
     * so that unknown fields of a newer format are not reported as corruption.
     *
     * @param features receives the listed features
     */
    private static Map<String, String> fields(JsonParser json, Device device, Set<String> features)
            throws IOException {
        if (json.nextToken() != JsonToken.START_OBJECT) {
            throw new IllegalArgumentException("expected a JSON object");
        }
        Map<String, String> fields = new HashMap<>();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            JsonToken value = json.nextToken();
            if (name.equals(FORMAT_VERSION_FIELD) && value == JsonToken.VALUE_NUMBER_INT) {
                requireKnown(device, json.getIntValue());
            }
            if (name.equals(FEATURES_FIELD) && value == JsonToken.START_ARRAY) {
                while (json.nextToken() == JsonToken.VALUE_STRING) {
                    features.add(json.getText());
                }
                FormatFeatures.requireKnown(features, device.describe(PATH));
                continue;
            }
            if (value.isStructStart() || value == JsonToken.VALUE_NULL) {
                throw new IllegalArgumentException(name + " is not a number or a string");
            }
            fields.put(name, json.getText());
        }
        if (json.nextToken() != null) {
            throw new IllegalArgumentException("unexpected content after the JSON object");
        }
        return fields;
    }

    /** Converts the parsed fields. Throws if a field is missing or unknown. */
    private static StoreMetadata of(Map<String, String> fields, Set<String> features) {
        StoreMetadata meta =
                new StoreMetadata(
                        Integer.parseInt(take(fields, FORMAT_VERSION_FIELD)),
                        UUID.fromString(take(fields, STORE_ID_FIELD)),
                        Integer.parseInt(take(fields, PARTITION_COUNT_FIELD)),
                        Integer.parseInt(take(fields, BUCKET_COUNT_FIELD)),
                        Long.parseLong(take(fields, SEGMENT_SIZE_FIELD)),
                        features);
        if (meta.formatVersion < FORMAT_VERSION_WITH_LIST != features.isEmpty()) {
            throw new IllegalArgumentException(
                    "format version %d conflicts with the features %s: a store lists features if and only if its format version is %d or later"
                            .formatted(meta.formatVersion, features, FORMAT_VERSION_WITH_LIST));
        }
        if (!fields.isEmpty()) {
            throw new IllegalArgumentException("unknown fields " + fields.keySet());
        }
        return meta;
    }

    private static String take(Map<String, String> fields, String name) {
        String value = fields.remove(name);
        if (value == null) {
            throw new IllegalArgumentException(name + " is missing");
        }
        return value;
    }

    private static CorruptMetadataException corrupted(
            Device device, String problem, Exception cause) {
        return new CorruptMetadataException(
                "%s is corrupt; restore it from a backup with 'sierradb repair --from TARGET': %s. A cluster node can instead start with an empty data directory, if other nodes have their data; keep the old directory"
                        .formatted(device.describe(PATH), problem),
                cause);
    }

    /** The file exists but is corrupt. */
    private static final class CorruptMetadataException extends IOException {
        CorruptMetadataException(String message, Exception cause) {
            super(message, cause);
        }
    }

    /** Atomically writes {@code meta.json}, which turns a directory of buckets into a store. */
    public void write(Device device) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text).useDefaultPrettyPrinter()) {
            json.writeStartObject();
            json.writeNumberField(FORMAT_VERSION_FIELD, formatVersion);
            if (formatVersion >= FORMAT_VERSION_WITH_LIST) {
                json.writeArrayFieldStart(FEATURES_FIELD); // must come first, see fields()
                for (String feature : listedFeatures) {
                    json.writeString(feature);
                }
                json.writeEndArray();
            }
            json.writeStringField(STORE_ID_FIELD, storeId.toString());
            json.writeNumberField(PARTITION_COUNT_FIELD, partitionCount);
            json.writeNumberField(BUCKET_COUNT_FIELD, bucketCount);
            json.writeNumberField(SEGMENT_SIZE_FIELD, segmentSizeBytes);
            json.writeEndObject();
        }
        ChecksummedFile.write(device, PATH, (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private void check(Device device, StoreOptions options) throws IOException {
        String file = device.describe(PATH);
        Partitioning partitioning = options.partitioning();
        checkSame(file, "partition.count", partitionCount, partitioning.partitionCount());
        checkSame(file, "bucket.count", bucketCount, partitioning.bucketCount());
        checkSame(file, "segment.size_bytes", segmentSizeBytes, options.segmentSizeBytes());
    }

    private static void checkSame(String file, String key, long stored, long configured)
            throws IOException {
        if (stored != configured) {
            throw new WrongSettingException(
                    "%s: the store was created with %s = %d and is configured with %d: set it back to"
                                    .formatted(file, key, stored, configured)
                            + " %d, or export the events and import them into a new store"
                                    .formatted(stored));
        }
    }
}
