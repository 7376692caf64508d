package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console with a real cluster that loses nodes, and with a full disk. */
@SystemTest
final class ConsoleFailuresTest {
    private static final String NODES = "[aria-label=Nodes] tbody";
    private static final String PARTITIONS = "[aria-label='All partitions'] tbody";

    private static HeadlessBrowser browser;

    private @TempDir Path directory;

    @BeforeAll
    static void openBrowser() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        browser = new HeadlessBrowser();
        browser.look(1400, 900, /* isDark= */ false);
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (browser != null) {
            browser.close();
        }
    }

    @Test
    void cluster_reportsANodeThatIsDown_andThenThatThisNodeIsCutOff() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.appendTimeout = Duration.ofSeconds(2);
            cluster.startAll();
            try (AdminListener admin = consoleOf(cluster)) {
                browser.open(pageOf(admin) + "#/health");
                browser.await(NODES + " tr:last-child", "up");
                browser.await(".page", "known only for node 0");

                cluster.stop(2);

                browser.await(".notes", "Node 2 is down.");
                assertThat(browser.textOf(NODES + " tr:last-child")).contains("down", "unknown");
                browser.await(PARTITIONS, "1 replica unavailable");
                assertThat(browser.textOf(PARTITIONS)).doesNotContain("node 2", "ok");
                assertThat(browser.textOf(".notes")).doesNotContain("partitioned");
                browser.open(pageOf(admin) + "#/health");
                browser.await(".coverage", "The pending deletions of");
                browser.await("[aria-label='Pending deletions']", "Unknown for node");

                cluster.stop(1);

                browser.await(
                        ".notes li", "This node is partitioned: it reaches only 1 of 3 nodes");
                browser.await(".notes", "8 partitions without a quorum.");
                browser.await(".notes", "Node 1 is unreachable.");
                assertThat(browser.textOf(".tiles")).contains("may be outdated");
                browser.open(pageOf(admin) + "#/health");
                browser.await(".coverage", "Not checked: consumer groups");
                browser.open(pageOf(admin) + "#/consumers");
                browser.await(".coverage", "only for this node");
                browser.open(pageOf(admin) + "#/deadlines");
                browser.await(".coverage", "Unavailable: deadlines");
                assertThat(browser.textOf("main")).doesNotContain("No pending deadlines");
            }
        }
    }

    @Test
    void nodeWithLocalReads_saysThatListsMayBeOutdated() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.readsLocally = true;
            cluster.startAll();
            try (AdminListener admin = consoleOf(cluster)) {
                browser.open(pageOf(admin) + "#/deadlines");

                browser.await(".coverage", "This node reads its own data");
            }
        }
    }

    @Test
    void fiveNodesWithThreeReplicas_showTheirLayout_andANodeThatIsDown() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 5, 3)) {
            cluster.startAll();
            try (AdminListener admin = consoleOf(cluster)) {
                browser.open(pageOf(admin) + "#/health");
                browser.await(".tiles", "Cells");
                assertThat(browser.textOf(".tiles")).doesNotContain("the reason is unknown");

                cluster.stop(4);

                browser.await(".notes", "Node 4 is down.");
                browser.await(PARTITIONS, "1 replica unavailable");
                assertThat(browser.textOf(PARTITIONS)).contains("ok");
                assertThat(browser.textOf(".notes")).doesNotContain("partitioned");
            }
        }
    }

    @Test
    void fullDisk_isAProblem() throws Exception {
        FaultyDevice disk = new FaultyDevice(FileDevice.open(directory));
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
        LocalNode node =
                LocalNode.open(
                        NodeOptions.in(directory).withStore(store),
                        disk,
                        InstantSource.system(),
                        DeadlineOptions.DEFAULT,
                        /* zone= */ "",
                        CloneOptions.OFF);
        try (ConsoleServer server = new ConsoleServer(node, AccessControlOptions.OPEN);
                RespClient client = server.client()) {
            disk.faults().setUsableBytes(0);
            RealCluster.awaitValue(
                    "the rejection of an append",
                    () -> client.call("EAPPEND", "log", "Line", "x".repeat(50_000)).startsWith("-"),
                    /* expected= */ true);

            browser.open(server.page() + "#/health");

            browser.await(".notes", "Appends are rejected in 1 of 1 bucket: disk full.");
            assertThat(browser.textOf(PARTITIONS)).contains("rejects appends: disk full");
        }
    }

    private static AdminListener consoleOf(RealCluster cluster) throws IOException {
        LocalNode node = cluster.node(0);
        SierraServer server = cluster.server(0);
        return AdminListener.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Set.of(),
                node,
                server::status,
                new StreamGroupLister(node, server.streamGroups())::listLocal,
                server::adoptConnection);
    }

    private static String pageOf(AdminListener admin) {
        return "http://127.0.0.1:" + admin.localAddress().getPort() + "/";
    }
}
