package io.sierra.server.config;

import static io.sierra.server.config.OptionTypes.AUTO;
import static io.sierra.server.config.OptionTypes.OFF;
import static io.sierra.server.config.OptionTypes.address;
import static io.sierra.server.config.OptionTypes.autoOr;
import static io.sierra.server.config.OptionTypes.bool;
import static io.sierra.server.config.OptionTypes.bytes;
import static io.sierra.server.config.OptionTypes.clusterAddress;
import static io.sierra.server.config.OptionTypes.clusterAddresses;
import static io.sierra.server.config.OptionTypes.ids;
import static io.sierra.server.config.OptionTypes.integer;
import static io.sierra.server.config.OptionTypes.offOr;
import static io.sierra.server.config.OptionTypes.oneOf;
import static io.sierra.server.config.OptionTypes.path;
import static io.sierra.server.config.OptionTypes.pathOrNone;
import static io.sierra.server.config.OptionTypes.secret;
import static io.sierra.server.config.OptionTypes.words;

import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.agent.SyncPolicy;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The definitions of all settings. {@code config/sierra.toml} documents each setting. */
final class ConfigOptions {
    private static final int MINUTE_MILLIS = 60_000;
    private static final int MAX_COUNT = 65_535;

    /** The longest TCP keepalive idle time that Linux accepts. */
    private static final int MAX_KEEPALIVE_SECONDS = 32_767;

    private static final long KIB = 1024;
    private static final long MIB = 1024 * KIB;
    private static final long GIB = 1024 * MIB;

    /** The upper limit for buffer size settings, which safely fits a Java array and a frame. */
    private static final long MAX_BUFFER = GIB;

    private static final String CATCH_UP = "a node catches up from the log of another node";
    private static final String HEARTBEAT = "the failure detection timeout is fixed";
    private static final String GROUP_COMMIT =
            "appends that arrive during a sync are batched automatically";

    private static final Map<String, ConfigOption<?>> TABLE = new LinkedHashMap<>();

    static final ConfigOption<Optional<Path>> DIR = option("dir", autoOr(path()), AUTO);

    static final ConfigOption<Optional<String>> ACCESS_PASSWORD =
            option("access.password", secret(), "");
    static final ConfigOption<Optional<Boolean>> ACCESS_PROTECTED_MODE =
            option("access.protected_mode", autoOr(bool()), AUTO);
    static final ConfigOption<Optional<Path>> ACCESS_USERS_FILE =
            option("access.users_file", pathOrNone(), "");

    static final ConfigOption<Boolean> APPEND_STRICT_VERSIONING =
            option("append.strict_versioning", bool(), "false");

    static final ConfigOption<Optional<Path>> ARCHIVE_DIRECTORY =
            option("archive.directory", pathOrNone(), "");
    static final ConfigOption<Integer> ARCHIVE_AFTER_DAYS =
            option("archive.after_days", integer(0, 36_500, "days"), "90");
    static final ConfigOption<Integer> ARCHIVE_GRACE_SECONDS =
            option("archive.grace_seconds", integer(0, 86_400, "seconds"), "60");

    static final ConfigOption<Optional<Integer>> BUCKET_COUNT =
            option("bucket.count", autoOr(integer(1, MAX_COUNT, "")), AUTO);
    static final ConfigOption<List<Integer>> BUCKET_IDS =
            unused("bucket.ids", ids(), "", "every node has all buckets");

    static final ConfigOption<Long> CACHE_CAPACITY_BYTES =
            option("cache.capacity_bytes", bytes(0, 1024 * GIB), "32MB");
    static final ConfigOption<Long> CACHE_READ_BYTES =
            option("cache.read_bytes", bytes(0, 1024 * GIB), "128MB");
    static final ConfigOption<Integer> CACHE_MAPPED_FILES =
            option("cache.mapped_files", integer(64, 1 << 20, "files"), "16384");

    static final ConfigOption<Integer> CLUSTER_APPEND_TIMEOUT_MS =
            option(
                    "cluster.append_timeout_ms",
                    integer(100, 10 * MINUTE_MILLIS, "milliseconds"),
                    "10000");
    static final ConfigOption<Boolean> CLUSTER_CLONE = option("cluster.clone", bool(), "true");
    static final ConfigOption<Boolean> CLUSTER_INSECURE =
            option("cluster.insecure", bool(), "false");
    static final ConfigOption<Optional<Path>> CLUSTER_KEYS =
            option("cluster.keys", pathOrNone(), "");

    static final ConfigOption<Optional<Long>> CLUSTER_MOVE_BYTES_PER_SECOND =
            option("cluster.move_bytes_per_second", autoOr(bytes(64 * KIB, 10 * GIB)), AUTO);

    static final ConfigOption<ReadMode> CLUSTER_READS =
            option("cluster.reads", oneOf(ReadMode.class), "current");

    static final ConfigOption<Integer> ERASE_DELAY_MS =
            option(
                    "erase.delay_ms",
                    integer(0, 24 * 60 * MINUTE_MILLIS, "milliseconds"),
                    "3600000");

    static final ConfigOption<Integer> GROUP_MEMBER_TIMEOUT_MS =
            option(
                    "group.member_timeout_ms",
                    integer(0, 24 * 60 * MINUTE_MILLIS, "milliseconds"),
                    "45000");

    static final ConfigOption<Integer> HEARTBEAT_INTERVAL_MS =
            unused("heartbeat.interval_ms", millis(1), "1000", HEARTBEAT);
    static final ConfigOption<Integer> HEARTBEAT_TIMEOUT_MS =
            unused("heartbeat.timeout_ms", millis(1), "6000", HEARTBEAT);

    static final ConfigOption<Long> LIMITS_MAX_BULK_BYTES =
            option("limits.max_bulk_bytes", bytes(KIB, 512 * MIB), "32MB");
    static final ConfigOption<Long> LIMITS_MAX_REQUEST_BYTES =
            option("limits.max_request_bytes", bytes(KIB, 4 * GIB), "128MB");
    static final ConfigOption<Integer> LIMITS_MAX_ARRAY_LENGTH =
            option("limits.max_array_length", integer(32, 1 << 20, "elements"), "1048576");
    static final ConfigOption<Long> LIMITS_MAX_INLINE_BYTES =
            option("limits.max_inline_bytes", bytes(64, MIB), "64KB");
    static final ConfigOption<Integer> LIMITS_MAX_NESTING =
            option("limits.max_nesting", integer(1, 128, "levels"), "8");
    static final ConfigOption<Integer> LIMITS_MAX_CONNECTIONS =
            option("limits.max_connections", integer(1, 1_000_000, ""), "10000");
    static final ConfigOption<Long> LIMITS_OUTPUT_BUFFER_BYTES =
            option("limits.output_buffer_bytes", bytes(64 * KIB, MAX_BUFFER), "1MB");
    static final ConfigOption<Integer> LIMITS_COMMANDS_IN_FLIGHT =
            option("limits.commands_in_flight", integer(1, 1 << 20, "commands"), "4096");
    static final ConfigOption<Long> LIMITS_BYTES_IN_FLIGHT =
            option("limits.bytes_in_flight", bytes(64 * KIB, 4 * GIB), "64MB");
    static final ConfigOption<Long> LIMITS_MEMORY_BYTES =
            option("limits.memory_bytes", bytes(MIB, 1024 * GIB), "256MB");
    static final ConfigOption<Long> LIMITS_PAGE_BYTES =
            option("limits.page_bytes", bytes(4 * KIB, MAX_BUFFER), "1MB");
    static final ConfigOption<Integer> LIMITS_MAX_BLOCK_MS =
            option("limits.max_block_ms", integer(1, 60 * MINUTE_MILLIS, "milliseconds"), "60000");

    static final ConfigOption<Settings.LogFormat> LOG_FORMAT =
            option("log.format", oneOf(Settings.LogFormat.class), "text");

    static final ConfigOption<Optional<Optional<HostAndPort>>> NETWORK_ADMIN_ADDRESS =
            option("network.admin_address", autoOr(offOr(address())), AUTO);
    static final ConfigOption<Set<String>> NETWORK_ADMIN_NAMES =
            option("network.admin_names", words(), "");
    static final ConfigOption<Optional<Optional<HostAndPort>>> NETWORK_CLIENT_ADDRESS =
            option("network.client_address", autoOr(offOr(address())), AUTO);
    static final ConfigOption<DefaultRespVersion> NETWORK_DEFAULT_PROTOCOL =
            option(
                    "network.default_protocol",
                    oneOf(DefaultRespVersion.class, DefaultRespVersion::text),
                    "auto");
    static final ConfigOption<Integer> NETWORK_KEEPALIVE_SECONDS =
            option(
                    "network.keepalive_seconds",
                    integer(0, MAX_KEEPALIVE_SECONDS, "seconds"),
                    "300");
    static final ConfigOption<Optional<String>> NETWORK_CLUSTER_ADDRESS =
            option("network.cluster_address", clusterAddress(), AUTO);
    static final ConfigOption<Boolean> NETWORK_CLUSTER_ENABLED =
            unused(
                    "network.cluster_enabled",
                    bool(),
                    "false",
                    "node.count determines whether the server runs as a cluster");
    static final ConfigOption<Boolean> NETWORK_MDNS = option("network.mdns", bool(), "false");
    static final ConfigOption<List<HostAndPort>> NETWORK_PEERS =
            option("network.peers", clusterAddresses(), "");

    static final ConfigOption<Optional<HostAndPort>> NETWORK_TLS_ADDRESS =
            option("network.tls_address", offOr(address()), OFF);

    static final ConfigOption<Integer> NODE_COUNT =
            option("node.count", integer(1, ElectionTerms.MAX_NODES, ""), "1");
    static final ConfigOption<Integer> NODE_INDEX =
            option("node.index", integer(0, ElectionTerms.MAX_NODES - 1, ""), "0");
    static final ConfigOption<String> NODE_ZONE = option("node.zone", OptionTypes.zone(), "");

    static final ConfigOption<Optional<Integer>> PARTITION_COUNT =
            option("partition.count", autoOr(integer(1, MAX_COUNT, "")), AUTO);
    static final ConfigOption<List<Integer>> PARTITION_IDS =
            unused("partition.ids", ids(), "", "partitions are assigned to nodes automatically");

    static final ConfigOption<Optional<Integer>> REPLICATION_FACTOR =
            option("replication.factor", autoOr(integer(1, 255, "copies")), AUTO);
    static final ConfigOption<Integer> REPLICATION_BUFFER_SIZE =
            unused("replication.buffer_size", integer(1, 1 << 30, ""), "1000", CATCH_UP);
    static final ConfigOption<Integer> REPLICATION_BUFFER_TIMEOUT_MS =
            unused("replication.buffer_timeout_ms", millis(1), "8000", CATCH_UP);
    static final ConfigOption<Integer> REPLICATION_CATCHUP_TIMEOUT_MS =
            unused("replication.catchup_timeout_ms", millis(1), "2000", CATCH_UP);

    static final ConfigOption<Boolean> DEADLINES_ENABLED =
            option("deadlines.enabled", bool(), "true");
    static final ConfigOption<Boolean> RETENTION_ENABLED =
            option("retention.enabled", bool(), "false");

    static final ConfigOption<Long> SCRUB_BYTES_PER_SECOND =
            option("scrub.bytes_per_second", bytes(0, 10 * GIB), "4MB");
    static final ConfigOption<Integer> SCRUB_INTERVAL_HOURS =
            option("scrub.interval_hours", integer(1, 8_760, "hours"), "168");

    static final ConfigOption<Optional<Long>> SEGMENT_SIZE_BYTES =
            option("segment.size_bytes", autoOr(bytes(128 * KIB, 10 * GIB)), AUTO);
    static final ConfigOption<SegmentCodec> SEGMENT_CODEC =
            option("segment.codec", oneOf(SegmentCodec.class), "none");
    static final ConfigOption<Boolean> SEGMENT_COMPRESSION =
            unused(
                    "segment.compression",
                    bool(),
                    "false",
                    "to compress, set segment.codec to zstd");

    static final ConfigOption<Integer> SLOWLOG_SLOWER_THAN_US =
            option(
                    "slowlog.slower_than_us",
                    integer(-1, 1_000 * MINUTE_MILLIS, "microseconds"),
                    "100000");
    static final ConfigOption<Integer> SLOWLOG_MAX_LENGTH =
            option("slowlog.max_length", integer(0, 10_000, "commands"), "128");

    static final ConfigOption<Set<String>> STREAM_IDS_LIKE_OPTIONS =
            option("stream.ids_like_options", words(), "");

    static final ConfigOption<Integer> STREAMS_MAX_DELIVERIES =
            option("streams.max_deliveries", integer(0, 1_000_000, "deliveries"), "0");

    static final ConfigOption<SyncPolicy> SYNC_POLICY =
            option("sync.policy", oneOf(SyncPolicy.class), "always");
    static final ConfigOption<Integer> SYNC_INTERVAL_MS =
            option("sync.interval_ms", millis(1), "5");
    static final ConfigOption<Integer> SYNC_IDLE_INTERVAL_MS =
            unused("sync.idle_interval_ms", millis(0), "50", GROUP_COMMIT);
    static final ConfigOption<Long> SYNC_MAX_BATCH_SIZE =
            unused("sync.max_batch_size", bytes(0, GIB), "50", GROUP_COMMIT);
    static final ConfigOption<Long> SYNC_MIN_BYTES =
            unused("sync.min_bytes", bytes(0, GIB), "4096", GROUP_COMMIT);

    static final ConfigOption<Optional<Integer>> THREADS_EVENT_LOOPS =
            threads("threads.event_loops");
    static final ConfigOption<Optional<Integer>> THREADS_READ = threads("threads.read");
    static final ConfigOption<Optional<Integer>> THREADS_SUBSCRIBE = threads("threads.subscribe");
    static final ConfigOption<Optional<Integer>> THREADS_WRITE = threads("threads.write");

    static final ConfigOption<Optional<Path>> TLS_CERTIFICATE =
            option("tls.certificate", pathOrNone(), "");
    static final ConfigOption<Optional<Path>> TLS_KEY = option("tls.key", pathOrNone(), "");
    static final ConfigOption<Optional<Path>> TLS_PASSWORD_FILE =
            option("tls.password_file", pathOrNone(), "");
    static final ConfigOption<Optional<Path>> TLS_CLIENT_AUTHORITIES =
            option("tls.client_authorities", pathOrNone(), "");

    /** All options by key, in declaration order. */
    static final Map<String, ConfigOption<?>> ALL = Collections.unmodifiableMap(TABLE);

    /** Options that have no effect on a single-node server. */
    static final Set<ConfigOption<?>> CLUSTER_ONLY =
            Set.of(
                    CLUSTER_APPEND_TIMEOUT_MS,
                    CLUSTER_READS,
                    CLUSTER_CLONE,
                    CLUSTER_INSECURE,
                    CLUSTER_KEYS,
                    CLUSTER_MOVE_BYTES_PER_SECOND,
                    NETWORK_CLUSTER_ADDRESS,
                    NETWORK_MDNS,
                    NETWORK_PEERS);

    private ConfigOptions() {}

    /** Returns true if the key names a section that contains settings. */
    static boolean isGroup(String key) {
        return ALL.keySet().stream().anyMatch(known -> known.startsWith(key + "."));
    }

    private static <T> ConfigOption<T> option(String key, OptionType<T> type, String defaultText) {
        return unused(key, type, defaultText, "");
    }

    private static <T> ConfigOption<T> unused(
            String key, OptionType<T> type, String defaultText, String why) {
        ConfigOption<T> option = new ConfigOption<>(key, type, defaultText, why);
        TABLE.put(key, option);
        return option;
    }

    private static ConfigOption<Optional<Integer>> threads(String key) {
        return option(key, autoOr(integer(1, 1024, "threads")), AUTO);
    }

    private static OptionType<Integer> millis(int min) {
        return integer(min, 10 * MINUTE_MILLIS, "milliseconds");
    }
}
