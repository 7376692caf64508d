package io.sierra.server.cli.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.age.ClockJumpDetector;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * After any fault of one file on one of three nodes, no node returns a wrong reply. The node heals,
 * or the advice leads to a healthy cluster in which every node returns all events.
 */
@SystemTest
final class ClusterNodeFileFaultTest {
    private static final int NODES = 3;
    private static final int FAULTY = 1;
    private static final int LIMIT_SECONDS = 60;
    private static final String EMPTY_THE_NODE = "with an empty data directory";
    private static final ScrubOptions SCRUB =
            new ScrubOptions(Duration.ZERO, 1L << 30, Duration.ofDays(1), Duration.ofMillis(50));

    private final FeatureWorkload workload = new FeatureWorkload();

    @TempDir Path home;

    private RealCluster cluster;
    private Path data;
    private Operator operator;
    private SavedDirectory snapshot;

    @BeforeEach
    void fillCluster() throws Exception {
        Path live = home.resolve("live");
        cluster = new RealCluster(live, NODES, NODES);
        cluster.access =
                node ->
                        new AccessControlOptions(
                                null, null, cluster.data(node).resolve("users.acl"), false);
        int firstPort = TestPorts.forNodes(NODES);
        cluster.clientPort = node -> firstPort + node;
        cluster.advertised = node -> "127.0.0.1:" + (firstPort + node);
        data = cluster.data(FAULTY);
        operator = new Operator(home, data);

        cluster.store = FeatureWorkload.COMPACTING_STORE;
        cluster.startAll();
        try (RespClient client = cluster.connect(FAULTY)) {
            workload.writeOldEvents(client);
            awaitCompactionOnAllNodes();
            FeatureWorkload.moveToColdStorage(cluster.node(FAULTY), data, live.resolve("cold"));
        }
        cluster.close();
        cluster.store = FeatureWorkload.STORE;
        cluster.startAll();
        try (RespClient client = cluster.connect(FAULTY)) {
            workload.writeNewEvents(client);
            FeatureWorkload.beginMove(cluster.node(FAULTY), data, live.resolve("cold"));
            workload.recordReplies(client);
        }
        cluster.close();
        addFilesOfPastOperations();
        snapshot = new SavedDirectory(live, home);
    }

    /** Healing waits for a donor's compaction if the lost segment had the tombstones (rule R4). */
    private void awaitCompactionOnAllNodes() throws InterruptedException {
        for (int index = 0; index < NODES; index++) {
            LocalNode node = cluster.node(index);
            for (int id = 0; id < FeatureWorkload.STORE.partitioning().partitionCount(); id++) {
                int partition = id;
                long end = cluster.node(FAULTY).reader().watermark(partition);
                RealCluster.await(
                        "the node has all events", () -> node.reader().watermark(partition) >= end);
            }
            RealCluster.await(
                    "compaction has ended", () -> node.storeStatus().eraseStatus().waiting() == 0);
        }
    }

    private void addFilesOfPastOperations() throws IOException {
        operator.addFilesOfPastRecoveries();
        for (int node = 0; node < NODES; node++) {
            try (Device device = FileDevice.open(cluster.data(node))) {
                new ResizeRequest(1, NODES).write(device);
                new LostDisks(Set.of(new Member(2, 17))).write(device);
                ClockJumpDetector.recordCheckTime(device, Instant.now(), List.of(1, 1));
            }
        }
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @TestFactory
    Stream<DynamicTest> fault_neverCausesAWrongReply_andItsAdviceWorks() throws IOException {
        return FileFault.select(
                        data,
                        /* flipsPerFile= */ 1,
                        /* samplesPerKind= */ 1,
                        "DELETE buckets/00001")
                .stream()
                .map(fault -> dynamicTest(fault.toString(), () -> survive(fault)));
    }

    /** The scrub skips cold storage. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void reindex_leavesACorruptColdSegmentToHealing(boolean isRecordCorrupt) throws Exception {
        String cold = FeatureWorkload.FIRST_COLD_SEGMENTS.get(1);
        assertThat(data.resolve(cold)).isSymbolicLink();
        int middle = Math.toIntExact(Files.size(data.resolve(cold)) / 2);
        new FileFault(FileFault.Kind.FLIP, cold, middle * Byte.SIZE).apply(data, snapshot);
        Path record = data.resolve("buckets/00001/healing.json");
        if (isRecordCorrupt) {
            Files.writeString(record, "größe");
        }

        CommandLineResult reindex = operator.run("reindex");

        assertThat(reindex.out()).as(reindex.err()).contains("rebuilt the indexes");
        assertThat(record).content().contains(isRecordCorrupt ? "{\"0\":[" : "{\"0\":[]}");
        cluster.start(0);
        cluster.start(2);
        startFaultyNode();
        RealCluster.awaitValue("the node's problem", this::nextProblem, "");
    }

    private void survive(FileFault fault) throws Exception {
        cluster.close();
        snapshot.restore();
        fault.apply(data, snapshot);
        CommandLineResult verify = operator.run("verify");
        cluster.start(0);
        cluster.start(2);
        try {
            startFaultyNode();
        } catch (IOException e) {
            assertThat(verify.exitCode()).as("verify, although %s", e).isNotZero();
            followAdviceOfStartup(String.valueOf(e.getMessage()));
            startFaultyNode();
        }
        followAdviceUntilHealthy();
        for (int node : List.of(0, 2)) {
            try (RespClient client = cluster.connect(node)) {
                assertThat(workload.errorsOfReads(client)).as("node %d", node).isEmpty();
            }
        }
        try (RespClient client = cluster.connect(FAULTY)) {
            workload.assertWritable(client);
        }
    }

    private void startFaultyNode() throws IOException {
        cluster.start(FAULTY);
        cluster.node(FAULTY).maintenance().startScrub(SCRUB);
    }

    private void followAdviceOfStartup(String message) throws IOException {
        if (message.contains("cluster-lost.json is corrupt: copy the file from another node")) {
            Files.copy(
                    cluster.data(0).resolve("cluster-lost.json"),
                    data.resolve("cluster-lost.json"),
                    StandardCopyOption.REPLACE_EXISTING);
        } else if (!operator.deleteAdvisedFiles(message)) {
            assertThat(message).containsAnyOf(EMPTY_THE_NODE, "start with another directory");
            snapshot.remove(data);
        }
    }

    /** Returns once the status, the faulty node's reads and its {@code verify} show no problem. */
    private void followAdviceUntilHealthy() throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        for (String problem = nextProblem(); !problem.isEmpty(); problem = nextProblem()) {
            assertThat(System.nanoTime() - deadline).as("%s", problem).isNegative();
            if (problem.contains(EMPTY_THE_NODE)) {
                cluster.stop(FAULTY);
                snapshot.remove(data);
                startFaultyNode();
            } else if (problem.contains("ERETAIN CLOCK")) {
                confirmClock();
            } else if (Operator.advisesDeletion(problem)) {
                cluster.stop(FAULTY);
                var _ = operator.deleteAdvisedFiles(problem);
                startFaultyNode();
            } else if (Operator.reportsCorruptColdSegment(problem)) {
                cluster.stop(FAULTY);
                var _ = operator.run("reindex");
                startFaultyNode();
            } else {
                Thread.sleep(100);
            }
        }
    }

    private String nextProblem() throws Exception {
        CommandLineResult status =
                CommandLineResult.of(
                        home, "cluster", "status", "--address", cluster.address(FAULTY));
        if (status.exitCode() != 0 || !status.out().contains("restart: ready")) {
            return status.out() + status.err();
        }
        try (RespClient client = cluster.connect(FAULTY)) {
            List<String> errors = workload.errorsOfReads(client);
            if (!errors.isEmpty()) {
                return errors.getFirst();
            }
        }
        CommandLineResult verify = operator.run("verify");
        return verify.exitCode() == 0 ? "" : verify.out() + verify.err();
    }

    private void confirmClock() throws IOException {
        try (RespClient client = cluster.connect(FAULTY)) {
            String today = LocalDate.now(ZoneOffset.UTC).toString();
            assertThat(client.call("ERETAIN", "CLOCK", today)).doesNotStartWith("-");
        }
    }
}
