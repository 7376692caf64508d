package io.sierra.server.config;

import io.sierra.server.resp.RespLimits;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.BucketAgents;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds {@link Settings} from parsed values and reports contradictions. Values that are fixed for
 * the lifetime of a store default to those of the existing store.
 */
final class SettingsBuilder {
    private static final StoreOptions DEFAULTS = StoreOptions.defaults();

    private final ParsedOptionValues values;
    private final HostEnvironment host;
    private final ClusterSettingsBuilder cluster;
    private final ListenerSettingsBuilder listeners;
    private final Optional<StoreMetadata> store;

    SettingsBuilder(ParsedOptionValues values, HostEnvironment host, List<String> warnings) {
        this.values = values;
        this.host = host;
        this.cluster = new ClusterSettingsBuilder(values, host, warnings);
        this.listeners = new ListenerSettingsBuilder(values, host);
        this.store = storeIn(directory());
    }

    /** Returns the settings, or null if any error has been recorded, here or earlier. */
    @Nullable Settings build() {
        checkCounts();
        Settings.@Nullable Cluster clusterSettings = cluster.build();
        checkLimits();
        checkAccess();
        checkArchive();
        listeners.check();
        return values.hasProblems() ? null : settings(clusterSettings);
    }

    /** Reads an existing store's metadata. Errors are reported later, when the store opens. */
    private static Optional<StoreMetadata> storeIn(Path directory) {
        try {
            return StoreMetadata.readIfPresent(directory);
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** Reports counts that are valid individually but inconsistent with each other. */
    private void checkCounts() {
        int partitions = partitions();
        int buckets = buckets();
        if (buckets > partitions) {
            values.problem(
                    ConfigOptions.BUCKET_COUNT,
                    "must not be more than partition.count, which is " + partitions);
        }
        if (buckets % writeThreads() != 0) {
            values.problem(
                    ConfigOptions.THREADS_WRITE,
                    "must divide bucket.count, which is " + buckets + ", without a remainder");
        }
    }

    private void checkLimits() {
        if (get(ConfigOptions.LIMITS_MAX_BULK_BYTES)
                > get(ConfigOptions.LIMITS_MAX_REQUEST_BYTES)) {
            values.problem(
                    ConfigOptions.LIMITS_MAX_BULK_BYTES,
                    "must not be more than limits.max_request_bytes, which is "
                            + ByteSize.format(get(ConfigOptions.LIMITS_MAX_REQUEST_BYTES)));
        }
    }

    private void checkArchive() {
        if (archiveDirectory().filter(archive -> archive.startsWith(directory())).isPresent()) {
            values.problem(
                    ConfigOptions.ARCHIVE_DIRECTORY,
                    "must be outside of the data directory, which is " + directory());
        }
    }

    private Optional<Path> archiveDirectory() {
        return get(ConfigOptions.ARCHIVE_DIRECTORY)
                .map(host.workingDirectory()::resolve)
                .map(Path::normalize);
    }

    private void checkAccess() {
        if (get(ConfigOptions.ACCESS_USERS_FILE).isPresent()
                && get(ConfigOptions.ACCESS_PASSWORD).isPresent()) {
            values.problem(
                    ConfigOptions.ACCESS_USERS_FILE,
                    "must not be set together with access.password: the users file sets the"
                            + " password of the default user");
        }
    }

    private Settings.Access access() {
        return new Settings.Access(
                get(ConfigOptions.ACCESS_PASSWORD).orElse(null),
                get(ConfigOptions.ACCESS_USERS_FILE)
                        .map(host.workingDirectory()::resolve)
                        .orElse(null),
                get(ConfigOptions.ACCESS_PROTECTED_MODE).orElse(true));
    }

    private Settings settings(Settings.@Nullable Cluster clusterSettings) {
        return new Settings(
                directory(),
                access(),
                listeners.admin(),
                new Settings.Append(get(ConfigOptions.APPEND_STRICT_VERSIONING)),
                new Settings.Bucket(buckets(), get(ConfigOptions.BUCKET_COUNT).isPresent()),
                new Settings.Cache(
                        get(ConfigOptions.CACHE_CAPACITY_BYTES),
                        get(ConfigOptions.CACHE_READ_BYTES),
                        get(ConfigOptions.CACHE_MAPPED_FILES)),
                clusterSettings,
                new Settings.Erase(
                        get(ConfigOptions.ERASE_DELAY_MS), get(ConfigOptions.RETENTION_ENABLED)),
                new Settings.Group(get(ConfigOptions.GROUP_MEMBER_TIMEOUT_MS)),
                limits(),
                get(ConfigOptions.LOG_FORMAT),
                new Settings.Network(
                        listeners.clients(),
                        get(ConfigOptions.NETWORK_DEFAULT_PROTOCOL),
                        get(ConfigOptions.NETWORK_KEEPALIVE_SECONDS)),
                new Settings.Partition(
                        partitions(), get(ConfigOptions.PARTITION_COUNT).isPresent()),
                new Settings.Scrub(
                        get(ConfigOptions.SCRUB_BYTES_PER_SECOND),
                        get(ConfigOptions.SCRUB_INTERVAL_HOURS)),
                new Settings.Segment(
                        segmentBytes(),
                        get(ConfigOptions.SEGMENT_SIZE_BYTES).isPresent(),
                        get(ConfigOptions.SEGMENT_CODEC)),
                new Settings.SlowLog(
                        get(ConfigOptions.SLOWLOG_SLOWER_THAN_US),
                        get(ConfigOptions.SLOWLOG_MAX_LENGTH)),
                new Settings.Stream(
                        get(ConfigOptions.STREAM_IDS_LIKE_OPTIONS),
                        get(ConfigOptions.STREAMS_MAX_DELIVERIES)),
                new Settings.Sync(
                        get(ConfigOptions.SYNC_POLICY), get(ConfigOptions.SYNC_INTERVAL_MS)),
                threads(),
                listeners.tls(),
                new Settings.Archive(
                        archiveDirectory().orElse(null),
                        get(ConfigOptions.ARCHIVE_AFTER_DAYS),
                        Duration.ofSeconds(get(ConfigOptions.ARCHIVE_GRACE_SECONDS))),
                get(ConfigOptions.DEADLINES_ENABLED),
                get(ConfigOptions.NODE_ZONE));
    }

    private Settings.Limits limits() {
        return new Settings.Limits(
                new RespLimits(
                        Math.toIntExact(get(ConfigOptions.LIMITS_MAX_BULK_BYTES)),
                        get(ConfigOptions.LIMITS_MAX_REQUEST_BYTES),
                        get(ConfigOptions.LIMITS_MAX_ARRAY_LENGTH),
                        get(ConfigOptions.LIMITS_MAX_NESTING),
                        Math.toIntExact(get(ConfigOptions.LIMITS_MAX_INLINE_BYTES))),
                get(ConfigOptions.LIMITS_MAX_CONNECTIONS),
                get(ConfigOptions.LIMITS_OUTPUT_BUFFER_BYTES),
                get(ConfigOptions.LIMITS_COMMANDS_IN_FLIGHT),
                get(ConfigOptions.LIMITS_BYTES_IN_FLIGHT),
                get(ConfigOptions.LIMITS_MEMORY_BYTES),
                get(ConfigOptions.LIMITS_PAGE_BYTES),
                get(ConfigOptions.LIMITS_MAX_BLOCK_MS));
    }

    private Settings.Threads threads() {
        int processors = host.processors();
        return new Settings.Threads(
                get(ConfigOptions.THREADS_EVENT_LOOPS).orElse(Math.max(1, processors / 2)),
                get(ConfigOptions.THREADS_READ).orElse(Math.clamp(2L * processors, 4, 32)),
                get(ConfigOptions.THREADS_SUBSCRIBE).orElse(Math.clamp(processors, 2, 32)),
                writeThreads());
    }

    private Path directory() {
        return host.workingDirectory()
                .resolve(get(ConfigOptions.DIR).orElseGet(host::dataDirectory))
                .normalize();
    }

    private int partitions() {
        return get(ConfigOptions.PARTITION_COUNT)
                .or(() -> store.map(StoreMetadata::partitionCount))
                .orElse(DEFAULTS.partitioning().partitionCount());
    }

    private long segmentBytes() {
        return get(ConfigOptions.SEGMENT_SIZE_BYTES)
                .or(() -> store.map(StoreMetadata::segmentSizeBytes))
                .orElse(DEFAULTS.segmentSizeBytes());
    }

    private int buckets() {
        return get(ConfigOptions.BUCKET_COUNT)
                .orElseGet(() ->
                        Math.min(
                                store.map(StoreMetadata::bucketCount).orElseGet(this::newBuckets),
                                partitions()));
    }

    /**
     * Returns the bucket count of a new store: one per writer thread. Each bucket syncs its own
     * file, so more buckets would mean more syncs for the same appends.
     */
    private int newBuckets() {
        return get(ConfigOptions.THREADS_WRITE)
                .orElse(BucketAgents.defaultThreadCount(host.processors()));
    }

    /** Returns the writer thread count, reduced to divide an existing store's bucket count. */
    private int writeThreads() {
        Optional<Integer> chosen = get(ConfigOptions.THREADS_WRITE);
        boolean exactly = get(ConfigOptions.BUCKET_COUNT).isPresent() || store.isEmpty();
        return chosen.isPresent() && exactly
                ? chosen.get()
                : BucketAgents.balancedThreadCount(
                        buckets(),
                        chosen.orElse(BucketAgents.defaultThreadCount(host.processors())));
    }

    private <T> T get(ConfigOption<T> option) {
        return values.get(option);
    }
}
