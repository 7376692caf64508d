package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.server.cli.ServerLauncher.RunningServer;
import io.sierra.server.config.DefaultRespVersion;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.Settings;
import io.sierra.server.config.SettingsLoader;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the launcher passes the settings to the node and front end, and starts both. */
final class NodeLauncherTest {
    @TempDir Path directory;

    private static RespClient clientOf(RunningServer server) throws IOException {
        return new RespClient(
                new InetSocketAddress(
                        InetAddress.getLoopbackAddress(), server.address().getPort()));
    }

    @Test
    void launch_servesClients_andKeepsEventsAcrossRestart() throws Exception {
        Settings settings = settings(Map.of());

        try (var server = TestLauncher.launch(settings)) {
            try (RespClient client = clientOf(server)) {
                RespReply hello = RespReply.parse(client.call("HELLO", "3"));
                assertThat(hello.get("num_partitions").number()).isEqualTo(6);
                RespReply appended =
                        RespReply.parse(client.call("EAPPEND", "s", "N", "PAYLOAD", "{}"));
                assertThat(appended.map()).isNotEmpty();
            }
        }
        try (var server = TestLauncher.launch(settings)) {
            try (RespClient client = clientOf(server)) {
                assertThat(client.call("ESVER", "s")).isEqualTo(":0\r\n");
            }
        }
    }

    @Test
    void configGet_returnsEverySettingButThePassword() throws Exception {
        Map<String, String> environment =
                Map.of(
                        "SIERRA_DIR", directory.toString(),
                        "SIERRA_NETWORK_CLIENT_ADDRESS", "127.0.0.1:0",
                        "SIERRA_SEGMENT_SIZE_BYTES", "128KB",
                        "SIERRA_ACCESS_PASSWORD", "hatter");
        HostEnvironment host = new HostEnvironment(environment, directory, directory, "Linux", 2);

        try (var server = new NodeLauncher().launch(SettingsLoader.load(host, null, Map.of()));
                RespClient client = clientOf(server)) {
            client.call("HELLO", "3", "AUTH", "default", "hatter");
            client.call("CONFIG", "SET", "slowlog-max-len", "7");
            String text = client.call("CONFIG", "GET", "*");
            RespReply all = RespReply.parse(text);

            assertThat(text).doesNotContain("hatter", "access.password", "Optional");
            Map.of(
                            "partition.count", "32",
                            "segment.size_bytes", "131072",
                            "sync.policy", "always",
                            "network.tls_address", "off",
                            "network.peers", "",
                            "slowlog.max_length", "7",
                            "dir", directory.toString(),
                            "databases", "1")
                    .forEach((key, value) ->
                            assertThat(all.get(key).string()).as(key).isEqualTo(value));
            assertThat(client.call("CONFIG", "SET", "partition.count", "8"))
                    .contains("can't set immutable config");
            assertThat(client.call("CONFIG", "SET", "slowlog.max_length", "9"))
                    .isEqualTo("+OK\r\n");
            assertThat(client.call("CONFIG", "GET", "slowlog-max-len")).endsWith("\r\n9\r\n");
        }
    }

    private void assertAddressInUse(String address, Path store) throws Exception {
        Settings settings =
                settings(
                        Map.of(
                                "SIERRA_NETWORK_CLIENT_ADDRESS",
                                address,
                                "SIERRA_DIR",
                                store.toString()));
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> TestLauncher.launch(settings))
                .withMessage(
                        "cannot listen on %s: the address is already in use"
                                + " (network.client_address)",
                        address);
    }

    @Test
    void launch_portInUse_failsWithoutCreatingStore() throws Exception {
        try (var server = TestLauncher.launch(settings(Map.of()))) {
            String address = "127.0.0.1:" + server.address().getPort();
            Path other = directory.resolve("other");
            for (int attempt = 0; attempt < 2; attempt++) {
                assertAddressInUse(address, other);
                assertThat(other).doesNotExist();
            }
        }
    }

    @Test
    void launch_portInUse_unlocksExistingStore() throws Exception {
        Path other = directory.resolve("other");
        Map<String, String> existing = Map.of("SIERRA_DIR", other.toString());
        TestLauncher.launch(settings(existing)).close();
        try (var server = TestLauncher.launch(settings(Map.of()))) {
            String address = "127.0.0.1:" + server.address().getPort();
            for (int attempt = 0; attempt < 2; attempt++) {
                assertAddressInUse(address, other);
            }
        }
    }

    @Test
    void launch_nonLocalAddress_failsWithoutCreatingStore() throws Exception {
        Path other = directory.resolve("other");
        Settings elsewhere =
                settings(
                        Map.of(
                                "SIERRA_NETWORK_CLIENT_ADDRESS",
                                "192.0.2.1:9090", // RFC 5737: never assigned to a host
                                "SIERRA_DIR",
                                other.toString()));

        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> TestLauncher.launch(elsewhere))
                .withMessageStartingWith("cannot listen on 192.0.2.1:9090: ");
        assertThat(other).doesNotExist();
    }

    @Test
    void launch_directoryInUse_fails() throws Exception {
        try (var _ = TestLauncher.launch(settings(Map.of()))) {
            assertThatExceptionOfType(CommandFailedException.class)
                    .isThrownBy(() -> TestLauncher.launch(settings(Map.of())))
                    .withMessageStartingWith("cannot open the data directory " + directory);
        }
    }

    @Test
    void launch_directoryPathIsAFile_failsWithReason() throws Exception {
        Path file = Files.writeString(directory.resolve("file"), "x");
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> launchIn(file))
                .withMessage(
                        "cannot open the data directory %s: %s is not a directory", file, file);
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> launchIn(file.resolve("x")))
                .withMessageStartingWith("cannot open the data directory " + file + "/x: ")
                .withMessageEndingWith("is not a directory");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void launch_directoryUnderProc_failsWithReason() {
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> launchIn(Path.of("/proc/x")))
                .withMessage(
                        "cannot open the data directory /proc/x: /proc/x does not exist and cannot"
                                + " be created");
    }

    @Test
    void reasonOf_accessDenied_reportsPermissionDenied() {
        assertThat(FailurePrinter.reasonOf(new AccessDeniedException("/srv/data")))
                .isEqualTo("permission denied: /srv/data");
    }

    private void launchIn(Path path) throws Exception {
        TestLauncher.launch(settings(Map.of("SIERRA_DIR", path.toString())));
    }

    @Test
    void settings_mapToNodeAndFrontEndOptions() throws Exception {
        Map<String, String> environment = new HashMap<>();
        environment.put("SIERRA_SEGMENT_SIZE_BYTES", "1MB");
        environment.put("SIERRA_CACHE_CAPACITY_BYTES", "2MB");
        environment.put("SIERRA_CACHE_MAPPED_FILES", "100");
        environment.put("SIERRA_SYNC_POLICY", "interval");
        environment.put("SIERRA_SYNC_INTERVAL_MS", "9");
        environment.put("SIERRA_THREADS_WRITE", "1");
        environment.put("SIERRA_THREADS_READ", "5");
        environment.put("SIERRA_THREADS_EVENT_LOOPS", "7");
        environment.put("SIERRA_NETWORK_DEFAULT_PROTOCOL", "3");
        environment.put("SIERRA_APPEND_STRICT_VERSIONING", "true");
        environment.put("SIERRA_LIMITS_MAX_BULK_BYTES", "11KB");
        environment.put("SIERRA_LIMITS_MAX_REQUEST_BYTES", "12KB");
        environment.put("SIERRA_LIMITS_MAX_ARRAY_LENGTH", "130");
        environment.put("SIERRA_LIMITS_MAX_NESTING", "14");
        environment.put("SIERRA_LIMITS_MAX_INLINE_BYTES", "150");
        environment.put("SIERRA_LIMITS_MAX_CONNECTIONS", "16");
        environment.put("SIERRA_LIMITS_COMMANDS_IN_FLIGHT", "17");
        environment.put("SIERRA_LIMITS_BYTES_IN_FLIGHT", "180KB");
        environment.put("SIERRA_LIMITS_OUTPUT_BUFFER_BYTES", "190KB");
        environment.put("SIERRA_LIMITS_MEMORY_BYTES", "21MB");
        environment.put("SIERRA_LIMITS_PAGE_BYTES", "20KB");
        environment.put("SIERRA_LIMITS_MAX_BLOCK_MS", "23");
        environment.put("SIERRA_GROUP_MEMBER_TIMEOUT_MS", "47");
        environment.put("SIERRA_STREAM_IDS_LIKE_OPTIONS", "PAYLOADS,FORM");
        environment.put("SIERRA_NETWORK_KEEPALIVE_SECONDS", "24");
        environment.put("SIERRA_SLOWLOG_SLOWER_THAN_US", "-1");
        environment.put("SIERRA_SLOWLOG_MAX_LENGTH", "25");
        Settings settings = settings(environment);

        NodeOptions node = NodeLauncher.nodeOptions(settings);
        assertThat(node.directory()).isEqualTo(directory);
        assertThat(node.store().partitioning().partitionCount()).isEqualTo(6);
        assertThat(node.store().partitioning().bucketCount()).isEqualTo(2);
        assertThat(node.store().segmentSizeBytes()).isEqualTo(1 << 20);
        assertThat(node.store().cacheBytes()).isEqualTo(2 << 20);
        assertThat(node.store().maxMappings()).isEqualTo(100);
        assertThat(node.syncPolicy()).isEqualTo(SyncPolicy.INTERVAL);
        assertThat(node.syncInterval()).isEqualTo(Duration.ofMillis(9));
        assertThat(node.writerThreads()).isEqualTo(1);

        FrontEndOptions frontEnd = NodeLauncher.frontEndOptions(settings);
        assertThat(frontEnd.listener().eventLoops()).isEqualTo(7);
        assertThat(frontEnd.reads().threads()).isEqualTo(5);
        assertThat(frontEnd.requests().defaultProtocol()).isEqualTo(DefaultRespVersion.RESP3);
        assertThat(frontEnd.requests().strictVersioning()).isTrue();
        assertThat(frontEnd.requests().respLimits().maxBulkBytes()).isEqualTo(11 << 10);
        assertThat(frontEnd.requests().respLimits().maxRequestBytes()).isEqualTo(12 << 10);
        assertThat(frontEnd.requests().respLimits().maxArrayLength()).isEqualTo(130);
        assertThat(frontEnd.requests().respLimits().maxNestingDepth()).isEqualTo(14);
        assertThat(frontEnd.requests().respLimits().maxInlineBytes()).isEqualTo(150);
        assertThat(frontEnd.listener().maxConnections()).isEqualTo(16);
        assertThat(frontEnd.buffers().maxInFlight()).isEqualTo(17);
        assertThat(frontEnd.buffers().maxInFlightBytes()).isEqualTo(180 << 10);
        assertThat(frontEnd.buffers().outputHighBytes()).isEqualTo(190 << 10);
        assertThat(frontEnd.buffers().memoryBytes()).isEqualTo(21 << 20);
        assertThat(frontEnd.reads().pageBytes()).isEqualTo(20 << 10);
        assertThat(frontEnd.reads().maxBlockMillis()).isEqualTo(23);
        assertThat(frontEnd.groups().memberTimeoutMillis()).isEqualTo(47);
        assertThat(frontEnd.requests().idsLikeOptions())
                .containsExactlyInAnyOrder("PAYLOADS", "FORM");
        assertThat(frontEnd.listener().keepaliveSeconds()).isEqualTo(24);
        assertThat(frontEnd.slowLog().slowerThanMicros()).isEqualTo(-1);
        assertThat(frontEnd.slowLog().maxLength()).isEqualTo(25);
    }

    @Test
    void clusterSettings_mapToClusterOptions() throws Exception {
        Path keys = Files.writeString(directory.resolve("keys"), "x");
        Settings settings =
                settings(
                        Map.of(
                                "SIERRA_NODE_COUNT", "2",
                                "SIERRA_NODE_INDEX", "1",
                                "SIERRA_REPLICATION_FACTOR", "2",
                                "SIERRA_CLUSTER_KEYS", "keys",
                                "SIERRA_CLUSTER_APPEND_TIMEOUT_MS", "700",
                                "SIERRA_NETWORK_CLIENT_ADDRESS", "0.0.0.0:9",
                                "SIERRA_NETWORK_CLUSTER_ADDRESS", "127.0.0.1:7001",
                                "SIERRA_NETWORK_PEERS", "127.0.0.1:7000,[::1]:7001"));

        assertThat(clusterOptions(settings))
                .isEqualTo(
                        new ClusterOptions(
                                1,
                                2,
                                2,
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 7001),
                                List.of("127.0.0.1:7000", "[::1]:7001"),
                                /* multicast= */ false,
                                keys,
                                /* moveBytesPerSecond= */ 0,
                                "127.0.0.1:9",
                                /* tlsAddress= */ "",
                                ServerFacts.productVersion(),
                                Duration.ofMillis(700)));

        Files.delete(keys);
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> clusterOptions(settings))
                .withMessage(
                        "cannot read the cluster keys in %1$s: create the file once with `sierradb"
                                + " cluster keys %1$s` and copy it to all nodes",
                        keys);
    }

    @Test
    void wildcardAddresses_areAdvertisedWithClusterHost() throws Exception {
        Settings settings =
                settings(
                        Map.of(
                                "SIERRA_NODE_COUNT", "2",
                                "SIERRA_NODE_INDEX", "1",
                                "SIERRA_CLUSTER_INSECURE", "true",
                                "SIERRA_NETWORK_CLIENT_ADDRESS", "0.0.0.0:9",
                                "SIERRA_NETWORK_TLS_ADDRESS", "0.0.0.0:10",
                                "SIERRA_TLS_CERTIFICATE", "server.p12",
                                "SIERRA_NETWORK_CLUSTER_ADDRESS", "127.0.0.1:7001",
                                "SIERRA_NETWORK_PEERS", "127.0.0.1:7000"));

        assertThat(clusterOptions(settings).clientAddress()).isEqualTo("127.0.0.1:9");
        assertThat(clusterOptions(settings).tlsAddress()).isEqualTo("127.0.0.1:10");
    }

    private static ClusterOptions clusterOptions(Settings settings) {
        Settings.Cluster cluster = Objects.requireNonNull(settings.cluster());
        return NodeLauncher.clusterOptions(settings, cluster);
    }

    /** A node listens on the configured cluster port and on that port plus 97. */
    @ParameterizedTest
    @CsvSource({"0, network.cluster_address", "97, the port of network.cluster_address plus 97"})
    void launch_clusterPortInUse_failsWithoutCreatingStore(int above, String setting)
            throws Exception {
        try (ServerSocket other = listenAbove(above)) {
            int port = other.getLocalPort();
            Path store = directory.resolve("store");
            String address = "127.0.0.1:" + (port - above);
            Settings settings =
                    settings(
                            Map.of(
                                    "SIERRA_DIR",
                                    store.toString(),
                                    "SIERRA_NODE_COUNT",
                                    "2",
                                    "SIERRA_NODE_INDEX",
                                    "0",
                                    "SIERRA_NETWORK_CLUSTER_ADDRESS",
                                    address,
                                    "SIERRA_NETWORK_PEERS",
                                    address));

            assertThatExceptionOfType(CommandFailedException.class)
                    .isThrownBy(() -> TestLauncher.launch(settings))
                    .withMessage(
                            "cannot listen on 127.0.0.1:%d: the address is already in use (%s)",
                            port, setting);
            assertThat(store).doesNotExist();
        }
    }

    /** Binds a port {@code p} such that the port {@code p - above} is free. */
    private static ServerSocket listenAbove(int above) throws IOException {
        InetAddress here = InetAddress.getLoopbackAddress();
        while (true) {
            ServerSocket taken = new ServerSocket(0, 1, here);
            if (above == 0) {
                return taken;
            }
            try (ServerSocket _ = new ServerSocket(taken.getLocalPort() - above, 1, here)) {
                return taken;
            } catch (IOException _) {
                taken.close(); // the lower port is in use
            }
        }
    }

    @Test
    void autoBucketCount_followsWriterThreads_unlessStoreExists() throws Exception {
        Map<String, String> automatic = Map.of("SIERRA_BUCKET_COUNT", "auto");
        for (Map<String, String> created : List.of(automatic, Map.of("SIERRA_BUCKET_COUNT", "3"))) {
            int buckets = created.equals(automatic) ? 1 : 3;
            Settings first = settings(created);
            try (ServerLauncher.RunningServer _ = TestLauncher.launch(first)) {
                assertThat(StoreMetadata.readIfPresent(directory).map(StoreMetadata::bucketCount))
                        .hasValue(buckets);
            }
            Settings later =
                    settings(Map.of("SIERRA_BUCKET_COUNT", "auto", "SIERRA_THREADS_WRITE", "2"));
            assertThat(later.bucket().count()).isEqualTo(buckets);
            try (ServerLauncher.RunningServer _ = TestLauncher.launch(later)) {
                assertThat(StoreMetadata.readIfPresent(directory).map(StoreMetadata::bucketCount))
                        .hasValue(buckets);
            }
            deleteDirectory();
        }
    }

    @Test
    void autoBucketCount_partitionCountMismatch_reportsPartitionCount() throws Exception {
        TestLauncher.launch(settings(Map.of("SIERRA_BUCKET_COUNT", "4"))).close();
        Settings fewer =
                settings(Map.of("SIERRA_BUCKET_COUNT", "auto", "SIERRA_PARTITION_COUNT", "2"));
        assertThatExceptionOfType(CommandFailedException.class)
                .isThrownBy(() -> TestLauncher.launch(fewer))
                .withMessageContaining("partition.count = 6");
    }

    @Test
    void unsetImmutableSettings_defaultToExistingStoreValues() throws Exception {
        TestLauncher.launch(settings(Map.of())).close();
        Map<String, String> nothing = new HashMap<>();
        nothing.put("SIERRA_DIR", directory.toString());
        nothing.put("SIERRA_NETWORK_CLIENT_ADDRESS", "127.0.0.1:0");

        Settings settings = load(nothing);
        assertThat(settings.partition().count()).isEqualTo(6);
        assertThat(settings.bucket().count()).isEqualTo(2);
        assertThat(settings.segment().sizeBytes()).isEqualTo(128 << 10);
        TestLauncher.launch(settings).close();

        Map<String, String> others =
                Map.of(
                        "SIERRA_PARTITION_COUNT", "partition.count = 6",
                        "SIERRA_BUCKET_COUNT", "bucket.count = 2",
                        "SIERRA_SEGMENT_SIZE_BYTES", "segment.size_bytes = 131072");
        for (Map.Entry<String, String> other : others.entrySet()) {
            Map<String, String> chosen = new HashMap<>(nothing);
            chosen.put(other.getKey(), other.getKey().endsWith("BYTES") ? "1MB" : "3");
            assertThatExceptionOfType(CommandFailedException.class)
                    .isThrownBy(() -> TestLauncher.launch(load(chosen)))
                    .withMessageContaining("was created with " + other.getValue());
        }
    }

    private void deleteDirectory() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    private Settings settings(Map<String, String> changes) throws Exception {
        Map<String, String> environment = new HashMap<>();
        environment.put("SIERRA_DIR", directory.toString());
        environment.put("SIERRA_NETWORK_CLIENT_ADDRESS", "127.0.0.1:0");
        environment.put("SIERRA_PARTITION_COUNT", "6");
        environment.put("SIERRA_BUCKET_COUNT", "2");
        environment.put("SIERRA_SEGMENT_SIZE_BYTES", "128KB");
        environment.putAll(changes);
        return load(environment);
    }

    private Settings load(Map<String, String> environment) throws Exception {
        HostEnvironment host = new HostEnvironment(environment, directory, directory, "Linux", 2);
        return SettingsLoader.load(host, null, Map.of()).settings();
    }
}
