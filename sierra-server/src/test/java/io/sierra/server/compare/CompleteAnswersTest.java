package io.sierra.server.compare;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.Member;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that each command, at each of five nodes with three replicas, gives the reply of a
 * standalone server or, during an outage, an error.
 */
final class CompleteAnswersTest {
    private static final int PARTITIONS = 8;
    private static final String OUTAGE_ERROR =
            "(?s)(.*[\\[ ])?-(EXECABORT )?(TRYAGAIN|CLUSTERDOWN|UNKNOWN) .*";

    /** Commands that describe or change only the node, the connection or the cluster's size. */
    private static final String WITHOUT_PARTITIONS =
            """
            eresize eack eunsub ping echo hello auth quit reset select client unsubscribe punsubscribe
            discard unwatch command config cluster readonly readwrite asking role wait time slowlog
            latency module pubsub watch erecover erestore eidentify\
            """;

    /** Runs once for each partition. See {@link #expand} for the placeholders. */
    private static final String SETUP =
            """
            EAPPEND k-# A PARTITION_KEY <key> EVENT_ID <id> TIMESTAMP 170000000000#
            EAPPEND s-# A TIMESTAMP 170000000001#
            XGROUP CREATE s-# workers $
            MULTI; EAPPEND d-# A; ELATER +24h d-# Due; EXEC
            EAPPEND padding-# A PARTITION_KEY <key>\
            """;

    /** Each line runs on its own connection, and changes no other line's replies. */
    private static final String CASES =
            """
            EAPPEND k-# A PARTITION_KEY <key> EXPECTED_VERSION empty
            EMAPPEND <key> k-# A EXPECTED_VERSION empty
            XADD s-# 1-1 field value
            MULTI; ECHECK s-# EMPTY; EAPPEND s-# A; EXEC
            MULTI; EXISTS k-#; ESCAN s-# - + FIELDS 1 stream_id; EXEC
            ELATER +24h d-# Due EXPECTED_VERSION 7
            EERASE s-# 5 6
            ETRIM s-# KEEP 5
            XTRIM s-# MAXLEN 5
            EGET <id>
            ESCAN k-# - + PARTITION_KEY <key>
            ESVER k-# PARTITION_KEY <key>
            ESLIFE k-# PARTITION_KEY <key>
            EPSCAN # - + COUNT 1
            EPSEQ #
            ELATERS
            ESTREAMS PREFIX k-
            ECOUNT PREFIX k-
            ERETAIN
            ECUT FRACTIONS # 0 1
            ECUT LOST # 0
            ESUBS WORKERS
            ESUBS GROUPS
            EGROUP group-# SKIP s-#
            ESUB k-# PARTITION_KEY <key> FROM 0; <push>
            EPSUB # FROM 0; <push>
            SUBSCRIBE s-#
            PSUBSCRIBE s-*
            EREAD PARTITION_KEY <key> STREAMS k-# 0
            EPREAD COUNT 1 PARTITIONS # 0
            EFEED STREAMPREFIX k- BLOCK 1000 -> events
            DBSIZE
            ACL USERS
            EXISTS k-#
            GET missing
            GET k-#
            TYPE k-#
            TTL k-#
            SCAN 0 MATCH k-* COUNT 1000
            KEYS k-*
            XLEN k-#
            XREAD STREAMS s-# 0
            XRANGE k-# - +
            XREVRANGE k-# + -
            XGROUP CREATE s-# workers $
            XREADGROUP GROUP missing consumer STREAMS s-# >
            XACK s-# workers 1-1
            XNACK s-# workers FAIL IDS 1 1-1
            XPENDING s-# workers
            XCLAIM s-# missing consumer 0 1-1
            XAUTOCLAIM s-# missing consumer 0 0
            XINFO GROUPS s-#\
            """;

    /** Reports on the nodes, which say in their reply what is unknown. */
    private static final List<String> REPORTS = List.of("info", "eerased");

    private final Map<String, List<String>> expected = new HashMap<>();
    private final StringBuilder differences = new StringBuilder();

    @Test
    void everyCommand_hasACase() throws IOException {
        Set<String> covered = new TreeSet<>(List.of(WITHOUT_PARTITIONS.split("\\s+")));
        covered.addAll(REPORTS);
        for (String command : CASES.split("; |\n", -1)) {
            covered.add(command.split(" ", -1)[0].toLowerCase(Locale.ROOT));
        }
        try (InputStream in =
                getClass().getResourceAsStream("/io/sierra/server/spec/commands.json")) {
            for (JsonNode command : new ObjectMapper().readTree(in)) {
                assertThat(covered).contains(command.get("name").asText());
            }
        }
    }

    @Test
    @SystemTest
    @Timeout(300)
    void everyCommand_givesTheStandaloneReplyOrAnError(@TempDir Path directory) throws Exception {
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(PARTITIONS, 2)
                        .withSegmentSizeBytes(1 << 20);
        try (RealServer standalone = RealServer.with(store, directory.resolve("standalone"))) {
            fill(standalone.connect());
            for (String line : expand(CASES)) {
                expected.put(line, run(standalone.connect(), line));
            }
        }
        try (RealCluster cluster = new RealCluster(directory, 5, 3)) {
            // Without cached users, a node that restarts alone would reject every command.
            cluster.access =
                    node ->
                            new AccessControlOptions(
                                    null, null, directory.resolve("users" + node), false);
            cluster.startAll();
            fill(cluster.connect(0));
            for (int node = 0; node < 5; node++) {
                run(cluster.connect(node), String.join("; ", expand("EPSEQ #")));
            }
            check(cluster, 5, "healthy");

            cluster.stop(3);
            cluster.stop(4);
            check(cluster, 3, "two nodes down");

            IntStream.range(0, 3).forEach(cluster::stop);
            cluster.appendTimeout = Duration.ofMillis(500);
            cluster.start(0);
            check(cluster, 1, "restarted alone");
            assertThat(run(cluster.connect(0), "DBSIZE").getFirst()).startsWith("-TRYAGAIN ");
            assertThat(run(cluster.connect(0), "INFO persistence").getFirst())
                    .containsPattern("partitions_unreachable:[1-7]");
            assertThat(run(cluster.connect(0), "EERASED").getFirst())
                    .containsAnyOf("no leader", "TRYAGAIN");
            assertThat(run(cluster.connect(0), "GET __Booksleeve_TieBreak"))
                    .isEqualTo(expected.get("GET missing"));

            cluster.start(1);
            cluster.start(2);
            RealCluster.await(
                    "the surviving replicas have announced their partitions",
                    () ->
                            IntStream.range(0, 3)
                                    .mapToObj(cluster::node)
                                    .allMatch(KnownPartitionEndsCheck::areAllEndsKnown));
            check(cluster, 3, "restarted with two nodes down");

            IntStream.range(0, 3).forEach(cluster::stop);
            declareLost(cluster.data(0));
            cluster.start(0);
            assertThat(cluster.node(0).availability().fencingReason()).isNotNull();
            // Only the commands that read no partition may succeed.
            expected.keySet().removeIf(line -> !line.matches("ACL USERS|P?SUBSCRIBE .*"));
            check(cluster, 1, "fenced");
        }
        assertThat(differences).isEmpty();
    }

    private static void declareLost(Path data) throws IOException {
        try (Device device = FileDevice.open(data)) {
            NodeIdentity identity = NodeIdentity.read(device);
            new LostDisks(Set.of(new Member(identity.nodeIndex(), identity.incarnation())))
                    .write(device);
        }
    }

    /** Ends each partition with padding, because a restarted replica may miss its last event. */
    private static void fill(RespClient client) throws IOException {
        String padding = "\nEAPPEND padding-# A PARTITION_KEY <key>";
        List<String> lines = expand(SETUP + padding.repeat(2));
        assertThat(run(client, String.join("; ", lines))).noneMatch(reply -> reply.startsWith("-"));
    }

    private void check(RealCluster cluster, int nodesUp, String state) throws Exception {
        List<Future<String>> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int node = 0; node < nodesUp; node++) {
                for (String line : expand(CASES)) {
                    RespClient client = cluster.connect(node);
                    String where = "%s, node %d".formatted(state, node);
                    Future<String> result =
                            threads.submit(() -> differenceOf(line, client, nodesUp < 5, where));
                    results.add(result);
                    if (nodesUp == 5) {
                        result.get(); // only timeouts need to overlap
                    }
                }
            }
        }
        for (Future<String> result : results) {
            differences.append(result.get());
        }
    }

    private String differenceOf(String line, RespClient client, boolean mayFail, String where) {
        List<String> replies;
        try {
            replies = run(client, line);
        } catch (IOException e) {
            replies = List.of(e.toString());
        }
        boolean hasFailed = replies.getLast().matches(OUTAGE_ERROR);
        return replies.equals(expected.get(line)) || (mayFail && hasFailed)
                ? ""
                : "%s: %s gave %s, not %s%n".formatted(where, line, replies, expected.get(line));
    }

    /** Repeats lines for each partition: with its id for #, a key of it, and an event id. */
    private static List<String> expand(String lines) {
        return lines.lines()
                .flatMap(line ->
                        IntStream.range(
                                        0,
                                        line.contains("#") || line.contains("<id>")
                                                ? PARTITIONS
                                                : 1)
                                .mapToObj(id ->
                                        line.replace("#", "" + id)
                                                .replace("<key>", keyOf(id))
                                                .replace(
                                                        "<id>",
                                                        UUID.nameUUIDFromBytes(
                                                                        new byte[] {(byte) id})
                                                                .toString())))
                .toList();
    }

    private static String keyOf(int partitionId) {
        return new UUID(0, SystemStreams.keyOfOrders(partitionId).leastSignificantBits())
                .toString();
    }

    /** Runs commands up to the first error, and closes the client. An arrow selects a field. */
    private static List<String> run(RespClient client, String line) throws IOException {
        try (client) {
            client.call("HELLO", "3");
            List<String> replies = new ArrayList<>();
            for (String command : line.split("; ", -1)) {
                String[] parts = command.split(" -> ", -1);
                if (!command.equals("<push>")) {
                    client.send(parts[0].split(" ", -1));
                }
                RespReply reply = RespReply.read(client);
                replies.add(
                        ReplyComparator.comparable(
                                parts.length == 1 || reply.isError()
                                        ? reply
                                        : reply.get(parts[1])));
                if (reply.isError()) {
                    break;
                }
            }
            return replies;
        }
    }
}
