package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that appends, EERASE, ETRIM and ACL changes on one node are visible on the other nodes. */
@SystemTest
class EraseClusterTest {
    private static final int NODES = 3;
    private static final int ROUNDS = 30;

    private static RealCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new RealCluster(directory, NODES, /* replicas= */ 2);
        cluster.startAll();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void erase_onceAcknowledged_hidesContentOnAllNodes() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            String stream = "größe-" + round;
            try (RespClient eraser = cluster.connect(round % NODES);
                    RespClient next = cluster.connect((round + 1) % NODES);
                    RespClient last = cluster.connect((round + 2) % NODES)) {
                next.callWithText("EAPPEND", stream, "Moved", "Main Street");
                last.callWithText("ESVER", stream);

                assertThat(eraser.callWithText("EERASE", stream, "-", "+")).startsWith("*14");

                for (RespClient reader : List.of(next, last)) {
                    assertThat(reader.callWithText("ESCAN", stream, "-", "+"))
                            .contains("$erased")
                            .doesNotContain("Main Street");
                }
            }
        }
    }

    /** One of the three nodes has no replica of the partition. */
    @Test
    void eraseWithoutTheKey_failsOnAllNodes_alsoAfterATrim() throws Exception {
        String key = "550e8400-e29b-41d4-a716-446655440000";
        try (RespClient writer = cluster.connect(0)) {
            writer.call("EMAPPEND", key, "keyed", "Moved", "emptied", "Moved");
            assertThat(writer.call("ETRIM", "emptied", "ALL", "PARTITION_KEY", key))
                    .startsWith("*14");
        }
        for (int node = 0; node < NODES; node++) {
            try (RespClient eraser = cluster.connect(node)) {
                for (String stream : List.of("keyed", "emptied")) {
                    assertThat(eraser.call("EERASE", stream, "-", "+"))
                            .startsWith("-INVALIDARG")
                            .contains(key);
                }
            }
        }
    }

    /** Each node writes in turn, so the readers include a follower and a node without a replica. */
    @Test
    void append_onceAcknowledged_isInAConsistentScanOnAllNodes() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            try (RespClient writer = cluster.connect(round % NODES);
                    RespClient reader = cluster.connect(round / NODES % NODES)) {
                writer.callWithText("EAPPEND", "cart", "Added");

                RespReply page =
                        RespReply.parse(
                                reader.callWithText("ESCAN", "cart", "-", "+", "CONSISTENT"));

                assertThat(page.get("events").elements()).hasSize(round + 1);
                assertThat(page.get("last_version").number()).isEqualTo(round);
            }
        }
    }

    /** One of the three nodes has no replica of the partition. */
    @Test
    void trim_onceAcknowledged_isVisibleOnAllNodes() throws Exception {
        for (int round = 0; round < 3 * NODES; round++) {
            String stream = "trimmed-größe-" + round / NODES;
            try (RespClient trimmer = cluster.connect(round % NODES)) {
                trimmer.callWithText(
                        "EAPPEND", stream, "Moved", "Main Street", "EXPECTED_VERSION", "empty");
                assertThat(trimmer.callWithText("ETRIM", stream, "ALL")).startsWith("*14");
            }
            for (int node = 0; node < NODES; node++) {
                try (RespClient reader = cluster.connect(node)) {
                    assertThat(reader.callWithText("ESCAN", stream, "-", "+")).endsWith("*0\r\n");
                    assertThat(reader.callWithText("EXISTS", stream)).isEqualTo(":0\r\n");
                    RespReply generation = RespReply.parse(reader.callWithText("ESLIFE", stream));
                    assertThat(generation.get("begins").number()).isEqualTo(round % NODES + 1);
                    assertThat(generation.get("first_version").isNull()).isTrue();
                    assertThat(generation.get("can_expire").number()).isOne();
                }
            }
        }
    }

    /** One of the three nodes has no replica of the partition. */
    @Test
    void trimmedEntryId_resolvesToTheSamePositionOnAllNodes() throws Exception {
        try (RespClient writer = cluster.connect(0)) {
            for (String millis : List.of("5000", "3000", "6000")) {
                writer.call("EAPPEND", "device", "Measured", "TIMESTAMP", millis);
            }
            assertThat(writer.call("XTRIM", "device", "MINID", "5000-1")).isEqualTo(":1\r\n");
        }
        for (int node = 0; node < NODES; node++) {
            try (RespClient reader = cluster.connect(node)) {
                assertThat(reader.call("XTRIM", "device", "MINID", "5000-1")).isEqualTo(":0\r\n");
                assertThat(reader.call("XREAD", "STREAMS", "device", "5000-0"))
                        .contains("3000-1", "6000-2");
                assertThat(reader.call("XRANGE", "device", "(5000-0", "+"))
                        .contains("3000-1", "6000-2");
                assertThat(reader.call("XREAD", "STREAMS", "device", "5001-0"))
                        .contains("6000-2")
                        .doesNotContain("3000-1");
            }
        }
    }

    @Test
    void permissionChange_onceAcknowledged_appliesOnAllNodes() throws Exception {
        for (int node = 0; node < NODES; node++) {
            try (RespClient admin = cluster.connect(node);
                    RespClient user = cluster.connect((node + 1) % NODES)) {
                admin.call("ESVER", "s"); // waits until the users are loaded
                assertThat(admin.call("ACL", "SETUSER", "ann", "on", "nopass", "~*", "+@read"))
                        .isEqualTo("+OK\r\n");
                assertThat(user.call("AUTH", "ann", "any")).isEqualTo("+OK\r\n");
                assertThat(user.call("ESVER", "s")).doesNotStartWith("-");

                admin.call("ACL", "SETUSER", "ann", "-@read");
                assertThat(user.call("ESVER", "s")).startsWith("-NOPERM");

                admin.call("ACL", "DELUSER", "ann");
                try (RespClient late = cluster.connect((node + 2) % NODES)) {
                    assertThat(late.call("AUTH", "ann", "any")).startsWith("-WRONGPASS");
                }
            }
        }
    }

    /** Each retry sees different events, so the retries would write different tombstones. */
    @Test
    void erase_retriedWhileInFlight_returnsTheSameReply() throws Exception {
        CompletableFuture<Void> end = new CompletableFuture<>();
        try (ExecutorService threads = Executors.newCachedThreadPool();
                RespClient writer = cluster.connect(0)) {
            writer.callWithText("EAPPEND", "客户-1", "Named");
            Future<?> writing =
                    threads.submit(() -> {
                        while (!end.isDone()) {
                            writer.callWithText("EAPPEND", "客户-1", "Named");
                        }
                        return null;
                    });
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    eraseAtOnce(threads, UUID.randomUUID().toString());
                }
            } finally {
                end.complete(null);
            }
            writing.get();
        }
    }

    private static void eraseAtOnce(ExecutorService threads, String id) throws Exception {
        List<Future<String>> replies = new ArrayList<>();
        for (int i = 0; i < 2 * NODES; i++) {
            int node = i % NODES;
            replies.add(
                    threads.submit(() -> {
                        try (RespClient client = cluster.connect(node)) {
                            return client.callWithText("EERASE", "客户-1", "-", "+", "EVENT_ID", id);
                        }
                    }));
        }
        for (Future<String> reply : replies) {
            assertThat(reply.get()).startsWith("*14").isEqualTo(replies.getFirst().get());
        }
    }

    /** One of the three nodes has no replica of the partition. */
    @Test
    void erase_onAnyNode_includesTheReceipts() throws Exception {
        for (int node = 0; node < NODES; node++) {
            String stream = "customer-" + node + ":{shop}";
            String key = "request:{shop}:" + node;
            try (RespClient eraser = cluster.connect(node)) {
                eraser.call("MULTI");
                eraser.call("EAPPEND", stream, "Moved");
                eraser.call(
                        "EAPPEND",
                        key,
                        "RequestCompleted",
                        "{\"result\":\"Main Street\",\"versions\":{\"%s\":0}}".formatted(stream));
                eraser.call("EXEC");
                eraser.call("ETRIM", stream, "ALL");

                assertThat(eraser.call("EERASE", stream, "-", "+")).endsWith("receipts\r\n:1\r\n");
                assertThat(eraser.call("ESCAN", key, "-", "+"))
                        .contains("$erased")
                        .doesNotContain("Main Street");
            }
        }
    }
}
