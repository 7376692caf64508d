package io.sierra.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the metrics and the console's start page report backups, erasures and groups. */
@SystemTest
final class MaintenanceStatusTest {
    private static final String GROUP = "<b>größe";

    private final Instant backup = Instant.now().minus(Duration.ofHours(50));

    private @TempDir Path directory;
    private LocalNode node;
    private ConsoleServer server;
    private RespClient client;
    private RespClient first;
    private RespClient second;

    @BeforeEach
    void start() throws IOException {
        start(NodeOptions.in(directory));
    }

    private void start(NodeOptions options) throws IOException {
        TestServer.Settings settings = new TestServer.Settings();
        settings.memberTimeoutMillis = 100;
        node = LocalNode.open(options);
        server = new ConsoleServer(node, AccessControlOptions.OPEN, settings);
        client = server.client();
        first = server.client();
        second = server.client();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        first.close();
        second.close();
        server.close();
    }

    /** Creates an old backup, two pending erasures, a timed-out member and a stalled member. */
    private void createProblems() throws Exception {
        new BackupTimestampFiles(directory).recordSuccess(backup);
        for (String stream : new String[] {"a", "b"}) {
            client.call("EAPPEND", stream, "E", "PAYLOAD", "secret");
            assertThat(client.call("EERASE", stream, "-", "+")).doesNotStartWith("-");
        }
        join(first, "mailer-1");
        join(second, "mailer-2");
    }

    private void join(RespClient member, String name) throws Exception {
        member.call("HELLO", "3", "SETNAME", name);
        member.callWithText("EPSUB", "*", "FROM", "0", "WITH", "GROUP", GROUP);
        RealCluster.await(
                name + " hangs", () -> metrics().contains(ofMember("hang_seconds", name)));
    }

    private static String ofMember(String metric, String name) {
        return "\nsierradb_group_member_%s{group=\"%s\",member=\"%s\"} "
                .formatted(metric, GROUP, name);
    }

    private String metrics() {
        try (InputStream page = URI.create(server.page() + "metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void metrics_reportOldBackupPendingErasuresAndStalledMembers() throws Exception {
        assertThat(metrics())
                .contains("\nsierradb_last_backup_timestamp_seconds 0.0\n")
                .contains("\nsierradb_erasures_waiting 0.0\n")
                .contains("\nsierradb_erasures_oldest_age_seconds 0.0\n");

        createProblems();

        assertThat(metrics())
                .contains(
                        "\nsierradb_last_backup_timestamp_seconds "
                                + (double) backup.getEpochSecond())
                .contains("\nsierradb_erasures_waiting 2.0\n")
                .containsPattern(
                        "\nsierradb_erasures_oldest_age_seconds (?!0\\.0\n)\\d{1,3}\\.\\d+\n")
                .contains("\nsierradb_erasures_blocked 0.0\n")
                .contains("\nsierradb_erase_delay_seconds 3600.0\n")
                .contains(ofMember("timeout_timestamp_seconds", "mailer-1"))
                .doesNotContain(ofMember("hang_seconds", "mailer-1"));
    }

    @Test
    void startPage_reportsOldBackupPendingErasuresAndStalledMembers() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.look(1400, 900, /* isDark= */ false);
            browser.open(server.page());
            browser.await("[aria-label='Last successful backup']", "None recorded");
            browser.await("[aria-label='Pending deletions']", "None");
            createProblems();

            browser.open(server.page());

            browser.await("[aria-label='Last successful backup'] .warning", "2 d 2 h ago");
            browser.await("[aria-label='Pending deletions']", "2 pending");
            assertThat(browser.textOf("[aria-label='Consumer groups']"))
                    .containsPattern(GROUP + ": \\d+ events behind")
                    .contains("mailer-2 is stalled: no acknowledgment for")
                    .containsPattern(
                            "mailer-1 timed out .* ago, and its partitions were reassigned");

            assertThat(client.call("ACL", "SETUSER", "default", "-@erase")).isEqualTo("+OK\r\n");
            browser.open(server.page());
            browser.await(".upkeep:has([aria-label='Pending deletions'][hidden])", "2 d 2 h ago");
        }
    }

    @Test
    void namedPoller_appearsInTheMetricsAndTheConsole() throws Exception {
        client.call("EAPPEND", "a", "E");
        client.callWithText("EFEED", "NAME", GROUP);

        assertThat(metrics()).contains("poller_lag_events{group=\"\",name=\"" + GROUP + "\"} 1.0");
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page() + "#/consumers");
            browser.await("[aria-label=Subscriptions] tbody", "EFEED, idle for");
            assertThat(browser.textOf("[aria-label=Subscriptions] tbody tr"))
                    .contains(GROUP, "\t1\t");
        }
    }

    private void parkStream(String metric) throws Exception {
        while (!metrics().contains(metric + "1.0")) {
            try (RespClient member = server.client()) {
                member.call("HELLO", "3");
                member.callWithText("EPSUB", "*", "FROM", "0", "WITH", "GROUP", GROUP);
                client.callWithText("EGROUP", GROUP, "MAXDELIVERIES", "2", "BACKOFF", "0");
                while (!member.readFrame().contains("stream_version")) {}
            }
            RealCluster.await(
                    "it has left",
                    () -> metrics().contains("group_members{group=\"" + GROUP + "\"} 0"));
        }
    }

    @Test
    void parkedStream_isCountedAndCanBeRetriedOrSkippedFromTheConsole() throws Exception {
        String metric = "\nsierradb_group_set_aside_streams{group=\"" + GROUP + "\"} ";
        client.callWithText("EAPPEND", "<i>客户", "E");
        parkStream(metric);

        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page() + "#/consumers");
            browser.await("[aria-label='Consumer groups (EFEED, EPSUB)']", "1 stream parked.");
            browser.click("[aria-label='Consumer groups (EFEED, EPSUB)'] a");
            browser.await(".reasons", "<i>客户");
            browser.click(".reasons td button");
            RealCluster.await("it is given out", () -> metrics().contains(metric + "0.0"));
            assertThat(metrics()).contains("group_retrying_streams{group=\"" + GROUP + "\"} 1.0");
            browser.click(".refresh");
            browser.await("[aria-label=Summary]", "1 stream waiting for redelivery.");
            browser.await(".empty", "No streams are parked or delayed");

            parkStream(metric);
            browser.click(".refresh");
            browser.await(".reasons", "Skip");
            browser.click(".reasons button.skip");
            browser.await("dialog", "never receive version 0");
            browser.click("dialog button.main");
            RealCluster.await("the event is skipped", () -> metrics().contains(metric + "0.0"));
            assertThat(client.callWithText("EFEED", "GROUP", GROUP, "w")).doesNotContain("<i>");
        }
    }

    @Test
    void unavailableColdStorage_isReportedInMetricsInfoAndConsole(@TempDir Path mountPoint)
            throws Exception {
        assertThat(metrics()).contains("\nsierradb_archive_failing 0.0\n");

        node.maintenance()
                .startArchive(
                        new ArchiveOptions(mountPoint.toString(), Duration.ZERO),
                        ArchiveGracePeriod.DEFAULT.grace());

        RealCluster.await(
                "it is missed", () -> metrics().contains("\nsierradb_archive_failing 1.0\n"));
        assertThat(client.call("INFO", "persistence"))
                .contains("archive_state:failing", "archive_bytes:0", "archive_local_segments:4");
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page());
            browser.await("[aria-label='Cold storage'] .warning", "in the data directory");
            assertThat(browser.textOf("[aria-label='Cold storage']"))
                    .contains("mount the cold storage directory");
        }
    }

    @Test
    void compressedSizes_areReportedInMetricsInfoAndConsole(@TempDir Path other) throws Exception {
        stop();
        StoreOptions store = StoreOptions.defaults().withSegmentSizeBytes(128 << 10);
        start(NodeOptions.in(other).withStore(store));
        node.maintenance().startCompression(SegmentCodec.ZSTD);
        for (int stored = 0; stored < 5; ) { // two fit into a segment
            stored += client.call("EAPPEND", "a", "E", "x".repeat(50_000)).startsWith("-") ? 0 : 1;
        }
        RealCluster.await(
                "a segment is compressed",
                () -> node.storeStatus().compressionStatus().compressedSegments() == 1);

        CompressionStatus status = node.storeStatus().compressionStatus();
        assertThat(status.logicalBytes()).isGreaterThan(10 * status.storedBytes());
        assertThat(metrics())
                .contains("compression_stored_bytes " + (double) status.storedBytes())
                .contains("compression_logical_bytes " + (double) status.logicalBytes());
        assertThat(client.call("INFO", "persistence"))
                .contains("compression_stored_bytes:" + status.storedBytes())
                .contains("compression_logical_bytes:" + status.logicalBytes());
        assertThat(client.call("ECUT")).contains("tags").doesNotContain("compressed");
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page());
            browser.await("[aria-label='Compression']", "B compressed to ");
        }
    }

    /** Simulates the cluster through the reply to EERASED. */
    @Test
    void startPage_listsTheNodesWithPendingErasures() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page());
            browser.await("[aria-label='Pending deletions']", "None");

            browser.evaluate(
                    """
                    (async () => {
                        const {Upkeep} = await import('/console/upkeep.js');
                        const replies = {INFO: 'erase_delay_ms:0', ESUBS: [], EERASED: [
                            [2, ''], [0, ''], [2, ''], [1, 'disk full'], [null, 'it is down'],
                        ].map(([waiting, waits_for], node) => ({node, waiting, oldest: Date.now(), waits_for}))};
                        const connection = {isOpen: true, call: async (name) => replies[name]};
                        const upkeep = new Upkeep({another: async () => connection});
                        document.querySelector('main').replaceChildren(upkeep.element);
                        upkeep.start();
                    })()
                    """);

            browser.await(
                    "[aria-label='Pending deletions'] span:not(.warning)",
                    "2 pending on nodes 0, 2");
            browser.await("[aria-label='Pending deletions'] .warning", "1 pending on node 3");
            assertThat(browser.textOf("[aria-label='Pending deletions']"))
                    .contains("disk full", "Unknown for node 4\nit is down");
        }
    }
}
