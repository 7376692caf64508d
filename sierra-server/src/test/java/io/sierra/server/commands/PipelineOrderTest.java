package io.sierra.server.commands;

import static io.sierra.server.testing.RespClient.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a pipelined read in a cluster does not see the effects of later commands. */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class PipelineOrderTest {
    private static final int ROUNDS = 25;

    private static RealCluster cluster;

    private final String key = UUID.randomUUID().toString();
    private final String stream = "order-" + key;
    private final String append = request("EAPPEND", stream, "A", "x", "PARTITION_KEY", key);
    private final String version = request("ESVER", stream, "PARTITION_KEY", key);
    private final String sequence = request("EPSEQ", key);

    /** With two replicas, each partition has a leader, a follower and a remote reader. */
    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new RealCluster(directory, 3, 2);
        cluster.startAll();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static List<RespReply> pipeline(RespClient client, String... requests)
            throws IOException {
        client.sendRaw(String.join("", requests));
        List<RespReply> replies = new ArrayList<>();
        while (replies.size() < requests.length) {
            replies.add(RespReply.read(client));
        }
        return replies;
    }

    private static long last(RespReply reply) {
        return reply.isNull() ? -1 : reply.number();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void versionAndSequence_excludeLaterAppends(int node) throws IOException {
        try (RespClient client = cluster.connect(node)) {
            for (int i = 0; i < ROUNDS; i++) {
                List<RespReply> replies =
                        pipeline(client, version, sequence, append, version, append);

                assertThat(last(replies.get(0))).isEqualTo(2L * i - 1);
                assertThat(last(replies.get(1)) + 1)
                        .isEqualTo(replies.get(2).get("partition_sequence").number());
                assertThat(last(replies.get(3))).isEqualTo(2L * i);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void version_excludesALaterTransaction(int node) throws IOException {
        try (RespClient client = cluster.connect(node)) {
            for (int i = 0; i < ROUNDS; i++) {
                List<RespReply> replies =
                        pipeline(client, version, request("MULTI"), append, request("EXEC"));

                assertThat(last(replies.getFirst())).isEqualTo(i - 1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void count_excludesLaterAppends(int node) throws IOException {
        String count = request("ECOUNT", "PREFIX", stream);
        try (RespClient client = cluster.connect(node)) {
            for (int i = 0; i < ROUNDS; i++) {
                List<RespReply> replies = pipeline(client, count, append);

                assertThat(replies.getFirst().get("events").number()).isEqualTo(i);
            }
        }
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(ints = {0, 1, 2})
    void scan_returnsAPayloadThatALaterCommandErases(int node) throws IOException {
        String scan = request("ESCAN", stream, "+", "-", "COUNT", "1", "PARTITION_KEY", key);
        String erase = request("EERASE", stream, "-", "+", "PARTITION_KEY", key);
        try (RespClient client = cluster.connect(node)) {
            for (int i = 0; i < ROUNDS; i++) {
                List<RespReply> replies = pipeline(client, append, sequence, scan, erase);

                assertThat(replies.get(1)).isEqualTo(replies.get(0).get("partition_sequence"));
                assertThat(replies.get(2).events().getFirst().get("payload").text()).isEqualTo("x");
                assertThat(replies.get(3).get("events").number()).isEqualTo(i + 1);
            }
        }
    }
}
