package io.sierra.server.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.Scaled;
import io.sierra.testing.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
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
 * A cluster answers random commands as a lone node does, at whichever of its nodes: one by one, in
 * pipelines, in transactions and for users with fewer rights. With an odd seed, each partition is
 * on two of the three nodes only.
 */
@Timeout(value = 600, threadMode = ThreadMode.SEPARATE_THREAD)
@Scaled
@IntegrationTest
class SameRepliesTest {
    private static final int NODES = 3;
    private static final Partitioning PARTITIONING = new Partitioning(8, 2);

    /** Time after which a seed begins no further round. It decides how far a story gets. */
    private static final Duration TIME = Duration.ofSeconds(Long.getLong("sierra.seconds", 15));

    private static final int PIPELINE_COMMANDS = 40;

    private static final List<String> USERS =
            List.of(
                    "small on nopass ~*pub* +@read +@connection +eappend +@transaction",
                    "reader on nopass ~{*}a %R~*pub* +@all -@admin",
                    "writer on nopass %W~* +@write +@transaction +@connection +eerase",
                    "eraser on nopass ~*b* ~$erased +@read +@connection +@erase");

    private @TempDir Path directory;

    static LongStream seeds() {
        return Seeds.from(0, 1, 2);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void randomCommands_getTheSameReplies(long seed) throws Exception {
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(PARTITIONING.partitionCount(), PARTITIONING.bucketCount())
                        .withSegmentSizeBytes(1 << 20);
        try (RealServer lone = RealServer.with(store, directory.resolve("lone"));
                RealCluster cluster = new RealCluster(directory, NODES, seed % 2 == 0 ? 3 : 2)) {
            cluster.startAll();
            Story story = new Story(lone, cluster, new Random(seed));
            story.makeUsers();
            long startNanos = System.nanoTime();
            int round = 0;
            do {
                story.playRound("q" + round++ + "-");
            } while (System.nanoTime() - startNanos < TIME.toNanos());
            story.useOwnStreams();
        }
    }

    private record Story(RealServer lone, RealCluster cluster, Random random) {
        void makeUsers() throws Exception {
            try (Twins admin = connect(0, 3, "default")) {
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

        /** Connects to a node that has heard of all events: asking for the ends sees to that. */
        private Twins connect(int node, int protocol, String user) throws IOException {
            try (Twins admin = new Twins(lone.connect(), cluster.connect(node), 3, "default")) {
                var _ =
                        admin.compare(
                                IntStream.range(0, PARTITIONING.partitionCount())
                                        .mapToObj(id -> "EPSEQ " + id)
                                        .toList());
            }
            return new Twins(lone.connect(), cluster.connect(node), protocol, user);
        }

        /** Has several clients work on new streams, one after the other. */
        void playRound(String name) throws IOException {
            RandomCommands commands = new RandomCommands(random, name, PARTITIONING);
            for (int client = 0; client < 4; client++) {
                try (Twins twins = connect(random.nextInt(NODES), random.nextInt(2, 4), user())) {
                    for (int i = random.nextInt(2, 12); i > 0; i--) {
                        var _ = twins.compare(pipeline(commands));
                    }
                }
            }
            try (Twins twins = connect(random.nextInt(NODES), 3, user())) {
                twins.comparePushes(commands.subscription());
            }
        }

        private String user() {
            String line = USERS.get(random.nextInt(USERS.size()));
            return random.nextInt(4) > 0 ? "default" : line.substring(0, line.indexOf(' '));
        }

        private List<String> pipeline(RandomCommands commands) {
            List<String> pipeline = new ArrayList<>();
            for (int i = random.nextInt(6) == 0 ? PIPELINE_COMMANDS : 1; i > 0; i--) {
                pipeline.addAll(
                        random.nextInt(10) == 0 ? commands.transaction() : List.of(commands.any()));
            }
            return pipeline;
        }

        /** Shows that no append has shut the server out of its streams, in either store. */
        void useOwnStreams() throws IOException {
            List<String> commands = new ArrayList<>();
            for (int id = 0; id < PARTITIONING.partitionCount(); id++) {
                long lowOfPartition = OwnStreams.keyOfOrders(id).leastSignificantBits();
                String key = " PARTITION_KEY " + new PartitionKey(0, lowOfPartition);
                commands.addAll(List.of("EAPPEND last A" + key, "EERASE last - +" + key));
            }
            commands.add("ACL SETUSER last on");
            commands.add("EPSUB * FROM LATEST WITH GROUP " + RandomCommands.GROUP);
            try (Twins admin = connect(0, 3, "default")) {
                assertThat(admin.compare(commands)).noneMatch(reply -> reply.startsWith("-"));
            }
        }
    }
}
