package io.sierra.server.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that any node of a cluster gives the same replies as a standalone node to random commands:
 * sent singly, pipelined, in transactions, and by restricted users. With an odd seed, each
 * partition has replicas on only two of the three nodes.
 */
@Timeout(value = 600, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class ClusterEquivalenceTest {
    private static final int NODES = 3;
    private static final Partitioning PARTITIONING = new Partitioning(8, 2);

    private static final int ROUNDS =
            Integer.getInteger("sierra.rounds", TestScale.sampled(10, 40));

    private static final int PIPELINE_COMMANDS = 40;

    private static final List<String> USERS =
            List.of(
                    "small on nopass ~*pub* +@read +@connection +eappend +@transaction",
                    "reader on nopass ~{*}a %R~*pub* +@all -@admin",
                    "writer on nopass %W~* +@write +@transaction +@connection +eerase",
                    "eraser on nopass ~*b* ~$erased +@read +@connection +@erase");

    private @TempDir Path directory;

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 1, 2);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void randomCommands_getTheSameReplies(long seed) throws Exception {
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(PARTITIONING.partitionCount(), PARTITIONING.bucketCount())
                        .withSegmentSizeBytes(1 << 20);
        try (RealServer standalone = RealServer.with(store, directory.resolve("lone"));
                RealCluster cluster = new RealCluster(directory, NODES, seed % 2 == 0 ? 3 : 2)) {
            cluster.startAll();
            ComparisonRun comparison = new ComparisonRun(standalone, cluster, new Random(seed));
            comparison.createUsers();
            for (int round = 0; round < ROUNDS; round++) {
                comparison.runRound("q" + round + "-");
            }
            comparison.checkSystemStreams();
        }
    }

    private record ComparisonRun(RealServer standalone, RealCluster cluster, Random random) {
        void createUsers() throws Exception {
            try (ReplyComparator admin = connect(0, 3, "default")) {
                assertThat(admin.compare(USERS.stream().map("ACL SETUSER "::concat).toList()))
                        .containsOnly("+OK");
            }
            for (int node = 0; node < NODES; node++) {
                try (RespClient client = cluster.connect(node)) {
                    RealCluster.await("a node knows the users", () -> hasAllUsers(client));
                }
            }
        }

        private static boolean hasAllUsers(RespClient client) {
            try {
                return client.call("ACL", "USERS").startsWith("*" + (USERS.size() + 1));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Connects to a node, and queries the partition ends so that the node sees all events. */
        private ReplyComparator connect(int node, int protocol, String user) throws IOException {
            try (ReplyComparator admin =
                    new ReplyComparator(
                            standalone.connect(), cluster.connect(node), 3, "default")) {
                var _ =
                        admin.compare(
                                IntStream.range(0, PARTITIONING.partitionCount())
                                        .mapToObj(id -> "EPSEQ " + id)
                                        .toList());
            }
            return new ReplyComparator(standalone.connect(), cluster.connect(node), protocol, user);
        }

        /** Runs several clients in sequence on new streams. */
        void runRound(String name) throws IOException {
            RandomCommandGenerator commands =
                    new RandomCommandGenerator(random, name, PARTITIONING);
            for (int client = 0; client < 4; client++) {
                try (ReplyComparator comparator =
                        connect(random.nextInt(NODES), random.nextInt(2, 4), user())) {
                    for (int i = random.nextInt(2, 12); i > 0; i--) {
                        var _ = comparator.compare(pipeline(commands));
                    }
                }
            }
            try (ReplyComparator comparator = connect(random.nextInt(NODES), 3, user())) {
                comparator.comparePushes(commands.subscription());
            }
        }

        private String user() {
            String line = USERS.get(random.nextInt(USERS.size()));
            return random.nextInt(4) > 0 ? "default" : line.substring(0, line.indexOf(' '));
        }

        private List<String> pipeline(RandomCommandGenerator commands) {
            List<String> pipeline = new ArrayList<>();
            for (int i = random.nextInt(6) == 0 ? PIPELINE_COMMANDS : 1; i > 0; i--) {
                pipeline.addAll(
                        random.nextInt(10) == 0 ? commands.transaction() : List.of(commands.any()));
            }
            return pipeline;
        }

        /** Checks that no client append has made a system stream unusable, in either store. */
        void checkSystemStreams() throws IOException {
            List<String> commands = new ArrayList<>();
            for (int id = 0; id < PARTITIONING.partitionCount(); id++) {
                long lowOfPartition = SystemStreams.keyOfOrders(id).leastSignificantBits();
                String key = " PARTITION_KEY " + new PartitionKey(0, lowOfPartition);
                commands.addAll(List.of("EAPPEND last A" + key, "EERASE last - +" + key));
            }
            commands.add("ACL SETUSER last on");
            commands.add("EPSUB * FROM LATEST WITH GROUP " + RandomCommandGenerator.GROUP);
            try (ReplyComparator admin = connect(0, 3, "default")) {
                assertThat(admin.compare(commands)).noneMatch(reply -> reply.startsWith("-"));
            }
        }
    }
}
