package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.OperatedCluster.poll;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests import, export, backup and the cluster subcommands against a real cluster. */
@SystemTest
final class ClusterToolsTest {
    private static final int STREAMS = 30;

    private static final Pattern PAYLOAD = Pattern.compile("\"payload\":\"([^\"]+)\"");

    @TempDir Path home;
    private final List<Throwable> problems = new CopyOnWriteArrayList<>();
    private volatile boolean stopped;

    private CommandLineResult run(String... arguments) {
        CommandLineResult run = CommandLineResult.of(home, arguments);
        assertThat(run.exitCode())
                .as("%s: %s%s", List.of(arguments), run.out(), run.err())
                .isZero();
        return run;
    }

    private void importEvents(RealCluster cluster, int node, int events) throws IOException {
        Path file = Files.createTempFile(home, "events", ".jsonl");
        Files.write(
                file,
                IntStream.range(0, events)
                        .mapToObj(i ->
                                "{\"stream\":\"order-%d\",\"name\":\"E%d\",\"payload\":{\"i\":%d}}"
                                        .formatted(i % STREAMS, events, i))
                        .toList());
        assertThat(run("import", file.toString(), "--address", cluster.address(node)).out())
                .contains("%,d new, 0 already there, 0 failed".formatted(events));
    }

    private List<String> export(RealCluster cluster, int node) throws IOException {
        Path file = home.resolve("export.jsonl");
        run("export", "--address", cluster.address(node), "-o", file.toString());
        return Files.readAllLines(file);
    }

    @Test
    void anyNode_canExportImportAndBackUpAllPartitions() throws Exception {
        List<String> events;
        try (RealCluster cluster = new RealCluster(home.resolve("old"), 5, 3)) {
            cluster.startAll();
            importEvents(cluster, 4, 400);
            String first = awaitPointInTimeBackup(cluster.address(1));
            assertThat(first).contains(": 400 events in ");
            importEvents(cluster, 2, 300);
            String second = awaitPointInTimeBackup(cluster.address(3));
            assertThat(second).contains(": 700 events in ");
            assertMethodsCannotBeMixed(cluster);
            events = export(cluster, 0);
            assertThat(events).hasSize(700);
            for (int node = 1; node < 5; node++) {
                assertThat(export(cluster, node)).isEqualTo(events);
            }
        }
        try (RealCluster cluster = new RealCluster(home.resolve("new"), 3, 3)) {
            run("restore", "target", "--dir", cluster.data(0).toString());
            cluster.startAll();
            for (int node = 0; node < 3; node++) {
                assertThat(export(cluster, node)).isEqualTo(events);
            }
            importEvents(cluster, 1, 50);
            appendTogether(cluster);
        }
    }

    /** Repeats a backup, because busy nodes may fail to pause within the same 250 ms. */
    private String awaitPointInTimeBackup(String address) throws Exception {
        return poll(
                () -> run("backup", "target", "--address", address).out(),
                out -> !out.contains("note:"));
    }

    private void assertMethodsCannotBeMixed(RealCluster cluster) {
        String data = cluster.data(0).toString();
        assertThat(CommandLineResult.of(home, "backup", "target", "--dir", data).err())
                .contains("contains backups made with --address");
        run("backup", "files", "--dir", data);
        assertThat(
                        CommandLineResult.of(
                                        home, "backup", "files", "--address", cluster.address(0))
                                .err())
                .contains("contains backups made with --dir");
    }

    /** Checks that streams with the same tag still share a partition key after the restore. */
    private static void appendTogether(RealCluster cluster) throws IOException {
        try (RespClient client = cluster.connect(2)) {
            client.call("MULTI");
            client.call("EAPPEND", "{order-1}", "OrderPlaced");
            client.call("EAPPEND", "{order-1}:payment", "PaymentAsked");
            assertThat(client.call("EXEC")).startsWith("*2\r\n").contains("ed389b27-52a3-5d70");
        }
    }

    @Test
    void resize_printsNextStep_orRejectsInvalidSize() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 3, 2)) {
            cluster.startAll();
            String[] address = {"--address", cluster.address(1)};
            assertThat(run("cluster", "resize", "5", address[0], address[1]).out())
                    .isEqualTo(
                            "resizing the cluster to 5 nodes: start node 3, 4 with --node-count"
                                    + " 5\n");
            awaitStatus(
                    cluster.address(1), "\npartition moves are waiting for node 3, 4 to join\n");
            assertThat(run("cluster", "resize", "2", address[0], address[1]).out())
                    .isEqualTo(
                            "resizing the cluster to 2 nodes: stop node 2 when `sierradb cluster"
                                    + " status` reports that it can be stopped\n");
            assertThat(CommandLineResult.of(home, "cluster", "resize", "1", address[0], address[1]))
                    .isEqualTo(
                            new CommandLineResult(
                                    1,
                                    "",
                                    "sierradb: the node count N must be between 2 and 1024, but got"
                                            + " 1\n"));
            assertThat(CommandLineResult.of(home, "cluster", "resize", "x").err()).contains("(N)");
        }
    }

    @Test
    void remove_takesOutTheFirstNode_unlessItIsADryRun() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 3, 2)) {
            cluster.startAll();
            String address = cluster.address(2);
            run("cluster", "status", "--watch", "--address", address);
            assertThat(run("cluster", "remove", "0", "--dry-run", "--address", address).out())
                    .containsPattern("dry run: [1-9]\\d* replicas would move")
                    .contains("nodes: 1, 2\n");
            assertThat(
                            CommandLineResult.of(
                                            home, "cluster", "remove", "3", "--address", address)
                                    .err())
                    .contains("the index must be one of [0, 1, 2]");

            run("cluster", "remove", "0", "--address", address);

            awaitStatus(address, "\nnode 0: no longer needed, and can be stopped\n");
        }
    }

    @Test
    void resize_withoutPassword_reportsNoauth() throws Exception {
        try (RealServer server =
                new RealServer(
                        s -> s.access = new AccessControlOptions("secret", null, null, true))) {
            String address = "127.0.0.1:" + server.address().getPort();

            assertThat(
                            CommandLineResult.of(
                                            home, "cluster", "resize", "3", "--address", address)
                                    .err())
                    .startsWith(
                            "sierradb: "
                                    + address
                                    + " rejected the request: NOAUTH the server requires a");
        }
    }

    @Test
    void status_afterShrinking_warnsOfErasedDataOnRemovedNode() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 3, 2)) {
            cluster.startAll();
            try (RespClient client = cluster.connect(0)) {
                for (int i = 0; i < 20; i++) {
                    client.callWithText("EAPPEND", "客户-" + i, "Moved", "Größe street");
                }
                run("cluster", "resize", "2", "--address", cluster.address(0));
                awaitStatus(cluster.address(0), "\nnode 2: no longer needed, and can be stopped\n");
                for (int i = 0; i < 20; i++) {
                    client.callWithText("EERASE", "客户-" + i, "-", "+");
                }
            }
            assertThat(awaitStatus(cluster.address(0), "")).doesNotContain("can be stopped");
            awaitStatus(
                    cluster.address(1),
                    "\n"
                            + "node 2: no longer needed, but its files still contain erased data"
                            + " (pending tombstones: ");
        }
    }

    /** Polls the status, which exits with 1 while a moving partition changes its leader. */
    private String awaitStatus(String address, String expected) throws Exception {
        return awaitStatus(address, /* exitCode= */ 0, expected);
    }

    private String awaitStatus(String address, int exitCode, String expected) throws Exception {
        return poll(
                        () -> CommandLineResult.of(home, "cluster", "status", "--address", address),
                        status -> status.exitCode() == exitCode && status.out().contains(expected))
                .out();
    }

    /** Starts a thread that appends until {@link #stopped} and records acknowledged payloads. */
    private Thread load(RealCluster cluster, int node, List<String> acknowledged) {
        return Thread.ofPlatform()
                .uncaughtExceptionHandler((_, e) -> problems.add(e))
                .start(() -> {
                    try (RespClient client = cluster.connect(node)) {
                        for (int i = 0; !stopped; i++) {
                            String payload = "%d-%d".formatted(node, i);
                            String stream = "s" + i % STREAMS;
                            String reply =
                                    client.call("EAPPEND", stream, "Loaded", "PAYLOAD", payload);
                            assertThat(reply).doesNotStartWith("-");
                            acknowledged.add(payload);
                        }
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    @Test
    void backupUnderLoad_containsAllPreviouslyAcknowledgedEvents() throws Exception {
        Set<String> before;
        try (RealCluster cluster = new RealCluster(home.resolve("old"), 3, 3)) {
            cluster.startAll();
            List<String> acknowledged = new CopyOnWriteArrayList<>();
            List<Thread> clients =
                    IntStream.range(0, 3)
                            .mapToObj(node -> load(cluster, node, acknowledged))
                            .toList();
            RealCluster.await("clients append", () -> acknowledged.size() > 300);
            run("backup", "target", "--address", cluster.address(0));
            int size = acknowledged.size();
            RealCluster.await("clients go on", () -> acknowledged.size() > size + 300);
            before = Set.copyOf(acknowledged);
            awaitPointInTimeBackup(cluster.address(2));
            stopped = true;
            for (Thread client : clients) {
                client.join();
            }
        }
        assertThat(problems).isEmpty();
        try (RealCluster cluster = new RealCluster(home.resolve("new"), 3, 3)) {
            run("restore", "target", "--dir", cluster.data(0).toString());
            cluster.startAll();
            Set<String> missing = new HashSet<>(before);
            for (String line : export(cluster, 1)) {
                Matcher payload = PAYLOAD.matcher(line);
                assertThat(payload.find()).as(line).isTrue();
                missing.remove(payload.group(1));
            }
            assertThat(missing).isEmpty();
        }
    }

    private static void wipe(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    @Test
    void recoverPartitions_continuesFromSurvivorWithoutRestart() throws Exception {
        try (RealCluster cluster = new RealCluster(home.resolve("nodes"), 3, 3)) {
            cluster.startAll();
            importEvents(cluster, 1, 200);
            List<String> events = export(cluster, 1);
            cluster.stop(0);
            cluster.stop(2);
            String address = "--address=" + cluster.address(1);
            RealCluster.await(
                    "the plan is printed",
                    () ->
                            CommandLineResult.of(
                                            home,
                                            "cluster",
                                            "recover-partitions",
                                            address,
                                            "--lost=0,2",
                                            "--dry-run")
                                    .out()
                                    .contains("from node 1; may lose later events"));
            assertThat(CommandLineResult.of(home, "cluster", "recover-partitions", address).err())
                    .contains("node 0 is down");
            assertThat(
                            CommandLineResult.of(
                                            home,
                                            "cluster",
                                            "recover-partitions",
                                            address,
                                            "--lost=-1")
                                    .err())
                    .contains("a node index from 0 to 1023");

            assertThat(run("cluster", "recover-partitions", address, "--lost=0,2", "--yes").out())
                    .startsWith("0 of ")
                    .contains("recovered ");
            assertThat(export(cluster, 1)).isEqualTo(events);
            importEvents(cluster, 1, 50);
            awaitStatus(cluster.address(1), "");

            cluster.start(0);
            RealCluster.await(
                    "node 0 is fenced",
                    () -> cluster.node(0).availability().fencingReason() != null);
            for (int node = 0; node < 2; node++) {
                awaitStatus(
                        cluster.address(node), /* exitCode= */ 1, "with an empty data directory");
            }
        }
    }

    @Test
    void recover_rebuildsClusterFromLastSurvivingNode() throws Exception {
        try (RealCluster cluster = new RealCluster(home.resolve("nodes"), 3, 3)) {
            cluster.startAll();
            importEvents(cluster, 0, 200);
            List<String> events = export(cluster, 1);
            IntStream.range(0, 3).forEach(cluster::stop);
            wipe(cluster.data(0));
            wipe(cluster.data(2));
            String survivor = cluster.data(1).toString();

            String report = run("cluster", "recover", "--dir", survivor, "--yes").out();
            assertThat(report).contains("node 1 has", ": start this node as before");
            assertThat(CommandLineResult.of(home, "cluster", "recover", "--dir", survivor).err())
                    .contains("is not the data directory of a cluster node");

            cluster.startAll();
            for (int node = 0; node < 3; node++) {
                assertThat(export(cluster, node)).isEqualTo(events);
            }
            importEvents(cluster, 2, 50);
        }
    }
}
