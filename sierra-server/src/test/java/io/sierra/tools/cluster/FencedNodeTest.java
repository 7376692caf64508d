package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.OperatedCluster.DEFAULT_REPLICAS;
import static io.sierra.tools.cluster.OperatedCluster.find;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients and operators see of a duplicate or foreign process that has all the data. */
@SystemTest
final class FencedNodeTest {
    /** The machine of the process that is not a member. */
    private static final int INTRUDER = 3;

    /** Requests that a member answers with data. A semicolon separates pipelined commands. */
    private static final List<String> REQUESTS =
            List.of(
                    "EGET EVENT",
                    "ESCAN order - +",
                    "ESCAN order + - REV",
                    "ESVER order",
                    "ESLIFE order",
                    "EPSCAN 0 - +",
                    "EPSEQ 0",
                    "EREAD STREAMS order 0",
                    "EREAD BLOCK 100 STREAMS order 0",
                    "EPREAD PARTITIONS 0 0",
                    "EPREAD BLOCK 100 PARTITIONS 0 0",
                    "EFEED FROM START",
                    "EFEED FROM LATEST",
                    "EFEED FROM START BLOCK 100",
                    "EFEED NAME reader",
                    "EFEED GROUP workers a",
                    "EGROUP workers FROM 0",
                    "ESTREAMS",
                    "ECOUNT",
                    "ECOUNT BY NAME",
                    "ELATERS",
                    "ERETAIN",
                    "EERASED order",
                    "ECUT",
                    "ECUT AVAILABLE",
                    "DBSIZE",
                    "SCAN 0",
                    "KEYS *",
                    "EXISTS order",
                    "TYPE order",
                    "TTL order",
                    "XLEN jobs",
                    "XRANGE jobs - +",
                    "XREVRANGE jobs + -",
                    "XREAD STREAMS jobs 0",
                    "XREAD BLOCK 100 STREAMS jobs 0",
                    "XREADGROUP GROUP team a STREAMS jobs >",
                    "XREADGROUP GROUP team a STREAMS jobs 0",
                    "XPENDING jobs team",
                    "XINFO STREAM jobs",
                    "XINFO GROUPS jobs",
                    "ESUB order FROM 0",
                    "EPSUB * FROM 0",
                    "EPSUB * FROM 0 WITH GROUP workers",
                    "EAPPEND order Placed",
                    "XADD jobs * a b",
                    "MULTI;ECHECK order EXISTS;EAPPEND order Placed;EXEC",
                    "MULTI;ESCAN order - +;EXEC");

    @TempDir Path home;

    @Test
    void duplicateOrForeignProcess_servesNothing_andIsStoppedAsAdvised() throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(home, 4, DEFAULT_REPLICAS)) {
            cluster.nodes.appendTimeout = Duration.ofSeconds(3);
            cluster.start(3, 0, 1, 2);
            cluster.assertHealthy(0, 1, 2);
            String eventId = fill(cluster);
            cluster.assertHealthy(0, 1, 2);
            Files.move(cluster.replaceDisk(3, 2), cluster.nodes.data(INTRUDER));
            cluster.assertHealthy(0, 1, 2);

            cluster.nodes.start(INTRUDER, 2, 3);
            assertFenced(cluster, eventId, "is node 2 of this cluster. Stop this process");
            String address =
                    find(cluster.run(INTRUDER, "cluster status").out(), " 2 up +\\S+ (\\S+)")
                            .group(1);
            for (int node = 0; node < 3; node++) {
                assertThat(
                                cluster.awaitStatus(
                                        node,
                                        1,
                                        "the process at "
                                                + address
                                                + " also has node index 2, and is excluded: stop"
                                                + " that process"))
                        .startsWith("all 8 partitions have a leader\n")
                        .doesNotContain("restart: ready");
            }
            assertThat(cluster.run(0, "cluster status --watch").exitCode()).isEqualTo(1);
            cluster.stop(INTRUDER);
            cluster.assertHealthy(0, 1, 2);

            assertThat(
                            cluster.runLocally(
                                            "cluster recover --yes --dir",
                                            cluster.nodes.data(INTRUDER).toString())
                                    .exitCode())
                    .isZero();
            cluster.nodes.start(INTRUDER, 2, 3);
            assertFenced(cluster, eventId, "Decide which cluster to keep");
            cluster.awaitStatus(0, 1, "belongs to another cluster, and is excluded: stop that");
            cluster.stop(2);
            cluster.moveAway(2);
            cluster.awaitStatus(0, 1, "then lacks a node, start that node with an empty data");
            cluster.stop(INTRUDER);
            cluster.start(3, 2);
            cluster.assertHealthy(0, 1, 2);
        }
    }

    /** Creates the streams and groups that the requests read, and returns an event id. */
    private static String fill(OperatedCluster cluster) throws Exception {
        try (RespClient client = cluster.nodes.connect(0)) {
            List<String> replies = new ArrayList<>();
            for (String request :
                    List.of(
                            "EAPPEND order Placed",
                            "XADD jobs * a b",
                            "XGROUP CREATE jobs team 0",
                            "XREADGROUP GROUP team a STREAMS jobs >",
                            "EFEED GROUP workers a FROM START")) {
                replies.add(
                        OperatedCluster.poll(
                                () -> client.call(request.split(" ", -1)),
                                reply -> !reply.startsWith("-")));
            }
            return find(replies.getFirst(), "event_id\\s+(?:\\$36\\s+|\\+)([-0-9a-f]{36})")
                    .group(1);
        }
    }

    private static void assertFenced(OperatedCluster cluster, String eventId, String advice)
            throws Exception {
        assertThat(cluster.awaitStatus(INTRUDER, 1, advice))
                .startsWith("this node is fenced")
                .endsWith("restart: wait, node 2 is fenced\n");
        assertThat(cluster.httpGet(INTRUDER, "/health/ready"))
                .startsWith("HTTP/1.1 503")
                .contains(advice);
        List<RespClient> clients = new ArrayList<>();
        try {
            // Some requests wait for a leader, so all of them wait concurrently.
            for (String request : REQUESTS) {
                clients.add(cluster.nodes.connect(INTRUDER));
                assertThat(clients.getLast().call("HELLO", "3"))
                        .contains("store_id\r\n$0\r\n", "store_ancestors\r\n*0\r\n");
                for (String command : request.replace("EVENT", eventId).split(";", -1)) {
                    clients.getLast().send(command.split(" ", -1));
                }
            }
            SoftAssertions softly = new SoftAssertions();
            for (int i = 0; i < REQUESTS.size(); i++) {
                softly.assertThat(lastReply(clients.get(i), REQUESTS.get(i)))
                        .as(REQUESTS.get(i))
                        .matches("(?s)(\\*1\r\n)?-(EXECABORT )?TRYAGAIN this node is fenced.*");
            }
            softly.assertAll();
        } finally {
            for (RespClient client : clients) {
                client.close();
            }
        }
    }

    private static String lastReply(RespClient client, String request) throws IOException {
        for (int i = 1; i < request.split(";", -1).length; i++) {
            assertThat(client.readFrame()).as(request).matches("(?s)[-+].*");
        }
        return client.readFrame();
    }
}
