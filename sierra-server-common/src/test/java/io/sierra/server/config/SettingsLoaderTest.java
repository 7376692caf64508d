package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.archive.ArchiveGracePeriod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SettingsLoaderTest {
    @TempDir Path root;
    TestHost host;

    @BeforeEach
    void newHost() throws IOException {
        host = new TestHost(root);
    }

    @Test
    void load_nothingSet_returnsDefaults() throws Exception {
        ServerConfig loaded = host.load();

        Settings settings = loaded.settings();
        assertThat(loaded.warnings()).isEmpty();
        assertThat(settings.directory()).isEqualTo(host.home.resolve(".local/share/sierradb/db"));
        assertThat(settings.append().strictVersioning()).isFalse();
        assertThat(settings.bucket().count()).isEqualTo(settings.threads().write());
        assertThat(settings.partition().count()).isEqualTo(32);
        assertThat(settings.segment().sizeBytes()).isEqualTo(268_435_456);
        assertThat(settings.cache().capacityBytes()).isEqualTo(33_554_432);
        assertThat(settings.network())
                .isEqualTo(
                        new Settings.Network(
                                new HostAndPort("0.0.0.0", 9090), DefaultRespVersion.AUTO, 300));
        assertThat(settings.sync()).isEqualTo(new Settings.Sync(SyncPolicy.ALWAYS, 5));
        assertThat(settings.threads()).isEqualTo(new Settings.Threads(3, 12, 6, 3));
    }

    @Test
    void load_appliesSourcesInOrderOfPrecedence() throws Exception {
        assertThat(host.settings().partition().count()).isEqualTo(32);
        host.writeInstalledConfig("sierra.toml", "partition.count = 39");
        assertThat(host.load().warnings()).isEmpty();
        assertThat(host.settings().partition().count()).isEqualTo(39);
        host.writeUserConfig("sierra.toml", "partition.count = 40");
        assertThat(host.load().warnings()).isEmpty();
        assertThat(host.settings().partition().count()).isEqualTo(40);
        host.write("sierra.toml", "node.index = 0\npartition.count = 41");
        assertThat(host.settings().partition().count()).isEqualTo(41);
        host.configFile = Path.of("other.yaml");
        host.write("other.yaml", "partition: {count: 42}");
        assertThat(host.settings().partition().count()).isEqualTo(42);
        host.environment.put("SIERRA_PARTITION_COUNT", "43");
        assertThat(host.settings().partition().count()).isEqualTo(43);
        host.write("other.yaml", "nodes: [{partition: {count: 44}}]");
        assertThat(host.settings().partition().count()).isEqualTo(44);
        host.flags.put("partition.count", "45");
        assertThat(host.settings().partition().count()).isEqualTo(45);
    }

    @Test
    void load_wordListAsArray_isAccepted() throws Exception {
        host.write("sierra.toml", "[stream]\nids_like_options = [\"PAYLOADS\", \"FORM\"]");

        assertThat(host.settings().stream().idsLikeOptions())
                .containsExactlyInAnyOrder("PAYLOADS", "FORM");
    }

    @Test
    void load_twoConfigFilesInOneDirectory_isRejected() throws Exception {
        host.write("sierra.json", "{}");
        host.write("sierra.yml", "access: {password: secret}");

        assertThat(host.failure())
                .contains(
                        "%s and %s are both configuration files"
                                .formatted(
                                        host.working.resolve("sierra.json"),
                                        host.working.resolve("sierra.yml")));
    }

    @Test
    void load_tomlYamlAndJson_yieldSameSettings() throws Exception {
        host.write(
                "a.toml",
                """
                dir = "data"
                partition.count = 8
                [network]
                default_protocol = 3
                client_address = "[::1]:0"
                [sync]
                policy = "interval"
                """);
        host.write(
                "a.yaml",
                """
                dir: data
                partition: {count: 8}
                network:
                  default_protocol: 3
                  client_address: "[::1]:0"
                sync: {policy: interval}
                """);
        host.write(
                "a.json",
                """
                {"dir": "data", "partition": {"count": 8}, "sync": {"policy": "interval"},
                 "network": {"default_protocol": 3, "client_address": "[::1]:0"}}
                """);
        Files.copy(host.working.resolve("a.yaml"), host.working.resolve("a.yml"));

        host.configFile = Path.of("a.toml");
        Settings settings = host.settings();
        assertThat(settings.directory()).isEqualTo(host.working.resolve("data"));
        assertThat(settings.network().defaultProtocol()).isEqualTo(DefaultRespVersion.RESP3);
        assertThat(settings.network().clientAddress()).isEqualTo(new HostAndPort("::1", 0));
        for (String other : List.of("a.yaml", "a.yml", "a.json")) {
            host.configFile = Path.of(other);
            assertThat(host.settings()).as(other).isEqualTo(settings);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    append.strict_versioning    | maybe     | true or false
                    bucket.count                | 0         | a whole number, 1 to 65535
                    bucket.count                | four      | a whole number, 1 to 65535
                    bucket.ids                  | 1,x       | a list of ids
                    cache.capacity_bytes        | -1        | a size, 0 bytes to 1TB
                    dir                         | ''        | a path
                    limits.max_connections      | 0         | a whole number, 1 to 1000000
                    limits.max_bulk_bytes       | 1MX       | a size, 1KB to 512MB
                    network.client_address      | 9090      | an address and a port
                    network.client_address      | a:70000   | an address and a port
                    network.client_address      | ::1:9090  | an address and a port
                    network.default_protocol    | 4         | auto, 2, 3
                    node.count                  | 0         | a whole number, 1 to 1024
                    node.count                  | 1025      | a whole number, 1 to 1024
                    network.peers               | a         | a list of addresses like 10.0.0.1:7000
                    partition.count             | 65536     | a whole number, 1 to 65535
                    segment.codec               | lz4       | none, zstd
                    segment.size_bytes          | 131071    | a size, 128KB to 10GB
                    segment.size_bytes          | 11GB      | a size, 128KB to 10GB
                    sync.interval_ms            | 0         | a whole number of milliseconds, 1 to
                    sync.interval_ms            | 1.5       | a whole number of milliseconds, 1 to
                    sync.policy                 | never     | always, interval, os
                    threads.read                | 1025      | a whole number of threads, 1 to 1024, or
                    """)
    void load_invalidValue_reportsKeyValueOriginAndAllowedValues(
            String key, String value, String allowed) throws Exception {
        host.write("sierra.toml", key + " = \"" + value + "\"");

        assertThat(host.failure())
                .startsWith("invalid setting:\n  ")
                .contains(
                        "%s = %s (%s): must be %s"
                                .formatted(
                                        key, value, host.working.resolve("sierra.toml"), allowed));
    }

    @Test
    void load_conflictingValues_areRejected() {
        host.environment.put("SIERRA_BUCKET_COUNT", "6");
        host.environment.put("SIERRA_PARTITION_COUNT", "5");
        host.flags.put("threads.write", "4");
        host.flags.put("node.index", "1");
        host.flags.put("replication.factor", "2");
        host.flags.put("limits.max_request_bytes", "1MB");

        assertThat(host.failure())
                .isEqualTo(
                        """
                        5 invalid settings:
                          bucket.count = 6 (SIERRA_BUCKET_COUNT): must not be more than \
                        partition.count, which is 5
                          threads.write = 4 (--threads-write): must divide bucket.count, which is \
                        6, without a remainder
                          node.index = 1 (--node-index): must be less than node.count, which is 1
                          replication.factor = 2 (--replication-factor): must not be more than \
                        node.count, which is 1
                          limits.max_bulk_bytes = 32MB (default): must not be more than \
                        limits.max_request_bytes, which is 1MB\
                        """);
    }

    @Test
    void load_errorsFromAllSources_areReportedTogether() throws Exception {
        host.write("sierra.toml", "bucket.count = -1\nnetwrok.client_address = \"a:1\"");
        host.environment.put("SIERRA_SYNC_POLICY", "seldom");
        host.flags.put("network.client_address", "nowhere");

        assertThat(host.failure())
                .startsWith("4 invalid settings:")
                .contains("bucket.count = -1 (", "sierra.toml)")
                .contains("netwrok.client_address (", "did you mean network.client_address?")
                .contains("sync.policy = seldom (SIERRA_SYNC_POLICY): must be always, ")
                .contains("network.client_address = nowhere (--client-address): must be an ");
    }

    @ParameterizedTest
    @CsvSource({
        "client_address, did you mean network.client_address?",
        "sync.interval, did you mean sync.interval_ms?",
        "dirr, did you mean dir?",
        "bucket, 'this is a section with the settings bucket.count, bucket.ids'",
    })
    void load_misspeltKey_isRejectedWithSuggestion(String key, String hint) throws Exception {
        host.write("sierra.toml", key + " = 1");

        assertThat(host.failure()).contains(key + " (", "unknown setting; " + hint);
    }

    @Test
    void load_unknownKey_isRejectedWithoutSuggestion() throws Exception {
        host.write("sierra.toml", "colour.of.the.sky = 1");

        assertThat(host.failure()).endsWith("sierra.toml): unknown setting");
    }

    @Test
    void load_environmentVariableWithDots_isAccepted() throws Exception {
        host.environment.put("SIERRA_NETWORK.CLIENT_ADDRESS", "127.0.0.1:1");

        assertThat(host.settings().network().clientAddress().port()).isEqualTo(1);
    }

    @Test
    void environmentVariableNames_areUnique() {
        assertThat(ConfigOptions.ALL.values().stream().map(ConfigOption::environmentName))
                .doesNotHaveDuplicates()
                .contains("SIERRA_NETWORK_CLIENT_ADDRESS", "SIERRA_DIR");
    }

    @Test
    void load_ignoredSettingWithNonDefaultValue_warns() throws Exception {
        host.write(
                "sierra.toml",
                "segment.compression = true\nheartbeat.interval_ms = 500\nnetwork.mdns = false");

        assertThat(host.load().warnings())
                .containsExactly(
                        "these settings have no effect: heartbeat.interval_ms (the failure"
                                + " detection timeout is fixed), segment.compression (to compress,"
                                + " set segment.codec to zstd)");
    }

    @Test
    void load_nodeEntries_setNodeCount_andAreSelectedByIndex() throws Exception {
        host.write("sierra.toml", "[[nodes]]\ndir = \"one\"\n[[nodes]]\ndir = \"two\"\n");

        assertThat(host.failure())
                .contains("node.count = 2 (number of [[nodes]]): requires node.index");

        host.flags.put("node.index", "1");
        assertThat(host.settings().directory()).isEqualTo(host.working.resolve("two"));

        host.flags.clear();
        host.flags.put("node.count", "1");
        assertThat(host.settings().directory()).isEqualTo(host.working.resolve("one"));
    }

    @Test
    void load_unknownKeyInNodeEntry_isRejected() throws Exception {
        host.write("sierra.toml", "[[nodes]]\nbucket.cuont = 1\n");

        assertThat(host.failure()).contains("bucket.cuont (", "nodes[0]): unknown setting");
    }

    @Test
    void load_missingFile_isRejected() {
        host.configFile = Path.of("none.toml");

        assertThat(host.failure()).contains("none.toml: no such file");
    }

    @Test
    void load_unsupportedFileExtension_isRejected() throws Exception {
        host.configFile = Path.of("sierra.ini");
        host.write("sierra.ini", "dir = data");

        assertThat(host.failure()).contains("sierra.ini: the name must end in .toml, .json, .yaml");
    }

    @ParameterizedTest
    @CsvSource({"a.toml, 'x = ['", "a.json, '{\"dir\":'", "a.yaml, 'a: [b'"})
    void load_syntaxError_reportsFileAndLine(String name, String text) throws Exception {
        host.configFile = Path.of(name);
        host.write(name, text);

        assertThat(host.failure()).contains(name + ", line 1");
    }

    @ParameterizedTest
    @CsvSource({"a.json, '{\"dir\":1,\"dir\":2}'", "a.yaml, 'dir: 1\ndir: 2'"})
    void load_duplicateKey_isRejected(String name, String text) throws Exception {
        host.configFile = Path.of(name);
        host.write(name, text);

        assertThat(host.failure()).contains("uplicate");
    }

    @Test
    void load_twoVariablesForOneSetting_areRejectedIfTheyDiffer() throws Exception {
        host.environment.put("SIERRA_PARTITION_COUNT", "4");
        host.environment.put("SIERRA_PARTITION.COUNT", "4");
        assertThat(host.settings().partition().count()).isEqualTo(4);

        host.environment.put("SIERRA_PARTITION.COUNT", "5");
        assertThat(host.failure())
                .contains("SIERRA_PARTITION.COUNT and SIERRA_PARTITION_COUNT are the same setting");
    }

    @Test
    void archiveGracePeriod_defaultsToOneMinute() throws Exception {
        assertThat(host.settings().archive().grace())
                .hasSeconds(60)
                .isEqualTo(ArchiveGracePeriod.DEFAULT.grace());

        host.environment.put("SIERRA_ARCHIVE_GRACE_SECONDS", "0");
        assertThat(host.settings().archive().grace()).isZero();

        host.environment.put("SIERRA_ARCHIVE_GRACE_SECONDS", "-1");
        assertThat(host.failure()).contains("archive.grace_seconds");
    }

    @Test
    void archiveDirectory_mustBeOutsideDataDirectory() throws Exception {
        host.write("sierra.toml", "dir = \"data\"\n[archive]\ndirectory = \"data/old\"");
        assertThat(host.failure()).contains("archive.directory", "outside of the data directory");

        host.write("sierra.toml", "dir = \"data\"\n[archive]\ndirectory = \"data-old\"");
        assertThat(host.settings().archive())
                .isEqualTo(
                        new Settings.Archive(
                                host.settings().directory().resolveSibling("data-old"),
                                90,
                                host.settings().archive().grace()));
    }
}
