package io.sierra.server.config;

import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.BucketAgents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds {@link Settings} from parsed values and reports contradictions. Values that are fixed for
 * the lifetime of a store default to those of the existing store.
 */
final class SettingsBuilder {
    private static final StoreOptions DEFAULTS = StoreOptions.defaults();

    private final OptionValues values;
    private final Host host;
    private final ClusterSettingsBuilder cluster;
    private final ListenerSettingsBuilder listeners;
    private final Optional<MetaFile> store;

    /** Creates a builder that adds one line per warning to {@code warnings}. */
    SettingsBuilder(OptionValues values, Host host, List<String> warnings) {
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
    private static Optional<MetaFile> storeIn(Path directory) {
        try {
            return EventStore.meta(directory);
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** Reports values that are valid alone but not together. */
    private void checkCounts() {
        int partitions = partitions();
        int buckets = buckets();
        if (buckets > partitions) {
            values.problem(
                    Options.BUCKET_COUNT,
                    "must not be more than partition.count, which is " + partitions);
        }
        if (buckets % writeThreads() != 0) {
            values.problem(
                    Options.THREADS_WRITE,
                    "must divide bucket.count, which is " + buckets + ", without a remainder");
        }
    }

    private void checkLimits() {
        if (get(Options.LIMITS_MAX_BULK_BYTES) > get(Options.LIMITS_MAX_REQUEST_BYTES)) {
            values.problem(
                    Options.LIMITS_MAX_BULK_BYTES,
                    "must not be more than limits.max_request_bytes, which is "
                            + ByteSize.format(get(Options.LIMITS_MAX_REQUEST_BYTES)));
        }
    }

    private void checkArchive() {
        if (archiveDirectory().filter(archive -> archive.startsWith(directory())).isPresent()) {
            values.problem(
                    Options.ARCHIVE_DIRECTORY,
                    "must be outside of the data directory, which is " + directory());
        }
    }

    private Optional<Path> archiveDirectory() {
        return get(Options.ARCHIVE_DIRECTORY)
                .map(host.workingDirectory()::resolve)
                .map(Path::normalize);
    }

    private void checkAccess() {
        if (get(Options.ACCESS_USERS_FILE).isPresent()
                && get(Options.ACCESS_PASSWORD).isPresent()) {
            values.problem(
                    Options.ACCESS_USERS_FILE,
                    "must not be set together with access.password: the users file sets the"
                            + " password of the default user");
        }
    }

    /** Builds the access settings. Stores from releases without users default to unprotected. */
    private Settings.Access access() {
        return new Settings.Access(
                get(Options.ACCESS_PASSWORD).orElse(null),
                get(Options.ACCESS_USERS_FILE).map(host.workingDirectory()::resolve).orElse(null),
                get(Options.ACCESS_PROTECTED_MODE)
                        .orElseGet(() -> store.isEmpty() || store.get().madeSinceUsers()));
    }

    private Settings settings(Settings.@Nullable Cluster clusterSettings) {
        return new Settings(
                directory(),
                access(),
                listeners.admin(),
                new Settings.Append(get(Options.APPEND_STRICT_VERSIONING)),
                new Settings.Bucket(buckets()),
                new Settings.Cache(
                        get(Options.CACHE_CAPACITY_BYTES), get(Options.CACHE_MAPPED_FILES)),
                clusterSettings,
                new Settings.Erase(get(Options.ERASE_DELAY_MS), get(Options.RETENTION_ENABLED)),
                new Settings.Group(get(Options.GROUP_MEMBER_TIMEOUT_MS)),
                limits(),
                get(Options.LOG_FORMAT),
                new Settings.Network(
                        listeners.clients(),
                        get(Options.NETWORK_DEFAULT_PROTOCOL),
                        get(Options.NETWORK_KEEPALIVE_SECONDS)),
                new Settings.Partition(partitions(), get(Options.PARTITION_COUNT).isPresent()),
                new Settings.Scrub(
                        get(Options.SCRUB_BYTES_PER_SECOND), get(Options.SCRUB_INTERVAL_HOURS)),
                new Settings.Segment(segmentBytes(), get(Options.SEGMENT_SIZE_BYTES).isPresent()),
                new Settings.SlowLog(
                        get(Options.SLOWLOG_SLOWER_THAN_US), get(Options.SLOWLOG_MAX_LENGTH)),
                new Settings.Stream(
                        get(Options.STREAM_IDS_LIKE_OPTIONS), get(Options.STREAMS_MAX_DELIVERIES)),
                new Settings.Sync(get(Options.SYNC_POLICY), get(Options.SYNC_INTERVAL_MS)),
                threads(),
                listeners.tls(),
                new Settings.Archive(
                        archiveDirectory().orElse(null), get(Options.ARCHIVE_AFTER_DAYS)));
    }

    private Settings.Limits limits() {
        return new Settings.Limits(
                get(Options.LIMITS_MAX_BULK_BYTES),
                get(Options.LIMITS_MAX_REQUEST_BYTES),
                get(Options.LIMITS_MAX_ARRAY_LENGTH),
                get(Options.LIMITS_MAX_INLINE_BYTES),
                get(Options.LIMITS_MAX_NESTING),
                get(Options.LIMITS_MAX_CONNECTIONS),
                get(Options.LIMITS_OUTPUT_BUFFER_BYTES),
                get(Options.LIMITS_COMMANDS_IN_FLIGHT),
                get(Options.LIMITS_BYTES_IN_FLIGHT),
                get(Options.LIMITS_MEMORY_BYTES),
                get(Options.LIMITS_PAGE_BYTES),
                get(Options.LIMITS_MAX_BLOCK_MS));
    }

    private Settings.Threads threads() {
        int processors = host.processors();
        return new Settings.Threads(
                get(Options.THREADS_EVENT_LOOPS).orElse(Math.max(1, processors / 2)),
                get(Options.THREADS_READ).orElse(Math.clamp(2L * processors, 4, 32)),
                get(Options.THREADS_SUBSCRIBE).orElse(Math.clamp(processors, 2, 32)),
                writeThreads());
    }

    private Path directory() {
        return host.workingDirectory()
                .resolve(get(Options.DIR).orElseGet(host::dataDirectory))
                .normalize();
    }

    private int partitions() {
        return get(Options.PARTITION_COUNT)
                .or(() -> store.map(MetaFile::partitionCount))
                .orElse(DEFAULTS.partitioning().partitionCount());
    }

    private long segmentBytes() {
        return get(Options.SEGMENT_SIZE_BYTES)
                .or(() -> store.map(MetaFile::segmentSizeBytes))
                .orElse(DEFAULTS.segmentSizeBytes());
    }

    private int buckets() {
        return get(Options.BUCKET_COUNT)
                .orElseGet(() ->
                        Math.min(
                                store.map(MetaFile::bucketCount).orElseGet(this::newBuckets),
                                partitions()));
    }

    /**
     * Returns the bucket count of a new store: one per writer thread. Each bucket syncs its own
     * file, so more buckets would mean more syncs for the same appends.
     */
    private int newBuckets() {
        return get(Options.THREADS_WRITE).orElse(BucketAgents.suiting(host.processors()));
    }

    /** Returns the writer thread count, reduced to divide an existing store's bucket count. */
    private int writeThreads() {
        Optional<Integer> chosen = get(Options.THREADS_WRITE);
        boolean exactly = get(Options.BUCKET_COUNT).isPresent() || store.isEmpty();
        return chosen.isPresent() && exactly
                ? chosen.get()
                : BucketAgents.sharing(
                        buckets(), chosen.orElse(BucketAgents.suiting(host.processors())));
    }

    private <T> T get(Option<T> option) {
        return values.get(option);
    }
}
