package io.sierra.server.contract;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
final class StreamConsumerGroupClusterTest {
    private static final int ENTRIES = 300;

    @TempDir Path directory;

    @Test
    void workersOnAllNodes_surviveLeaderFailure() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            cluster.startAll();
            int partition =
                    cluster.node(0)
                            .partitioning()
                            .partitionOf(StreamId.of("größe").defaultPartitionKey());
            Queue<String> firstDeliveries = new ConcurrentLinkedQueue<>();
            try (StreamConsumerClient first = new StreamConsumerClient(cluster.connect(0))) {
                first.add("größe", 0, ENTRIES);
                assertThat(first.call("XGROUP CREATE größe g 0")).isEqualTo("OK");
            }
            int leader =
                    Math.max(
                            0, requireNonNull(cluster.node(0).cluster()).remoteLeaderOf(partition));
            List<Future<?>> workers = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                StreamConsumerClient worker = new StreamConsumerClient(cluster.connect(i % 3));
                String name = "w" + i;
                workers.add(threads.submit(() -> work(worker, name, firstDeliveries)));
            }

            RealCluster.await("some work", () -> firstDeliveries.size() > ENTRIES / 3);
            cluster.stop(leader);
            for (Future<?> worker : workers) {
                worker.get();
            }

            try (StreamConsumerClient one =
                            new StreamConsumerClient(cluster.connect((leader + 1) % 3));
                    StreamConsumerClient other =
                            new StreamConsumerClient(cluster.connect((leader + 2) % 3))) {
                assertThat(firstDeliveries).doesNotHaveDuplicates();
                assertThat(other.pending("größe")).isEqualTo(one.pending("größe"));
                for (RespReply id :
                        one.ask("XAUTOCLAIM größe g last 0 0 JUSTID")
                                .elements()
                                .get(1)
                                .elements()) {
                    assertThat(finish(other, id.string())).endsWith(":1]");
                }
                assertThat(one.call("XINFO GROUPS größe"))
                        .endsWith(
                                "pending :0 last-delivered-id 300-299 entries-read :300 lag :0]]");
                assertThat(other.call("XLEN {größe}:out")).isEqualTo(":" + ENTRIES);

                other.send("XREADGROUP GROUP g late BLOCK 0 STREAMS größe >");
                one.add("größe", ENTRIES, 1);
                assertThat(StreamConsumerClient.idsIn(other.read())).containsExactly("301-300");
            }
            cluster.start(leader);
            try (StreamConsumerClient back = new StreamConsumerClient(cluster.connect(leader))) {
                while (back.ask("XPENDING größe g").isError()) {
                    Thread.sleep(10); // until the worker has joined
                }
                assertThat(back.pending("größe")).containsExactly("301-300 late 1");
            }
        }
    }

    @Test
    void nodeWithoutAReplica_servesGroupCommandsConsistently() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 1)) {
            cluster.startAll();
            try (StreamConsumerClient a = new StreamConsumerClient(cluster.connect(0));
                    StreamConsumerClient b = new StreamConsumerClient(cluster.connect(1));
                    StreamConsumerClient c = new StreamConsumerClient(cluster.connect(2))) {
                List<StreamConsumerClient> nodes = List.of(a, b, c);
                assertThat(a.call("XGROUP CREATE jobs g $ MKSTREAM")).isEqualTo("OK");
                for (int i = 0; i < 12; i++) {
                    StreamConsumerClient adds = nodes.get(i % 3);
                    StreamConsumerClient takes = nodes.get((i + 1) % 3);
                    String read = "XREADGROUP GROUP g w %sSTREAMS jobs >";
                    if (i % 2 == 0) {
                        takes.send(read.formatted("BLOCK 0 "));
                        adds.add("jobs", i, 1);
                    } else {
                        adds.add("jobs", i, 1);
                        takes.send(read.formatted(""));
                    }
                    assertThat(StreamConsumerClient.idsIn(takes.read()))
                            .containsExactly(StreamConsumerClient.idOf(i));
                    assertThat(
                                    nodes.get((i + 2) % 3)
                                            .call("XACK jobs g " + StreamConsumerClient.idOf(i)))
                            .isEqualTo(":1");
                    assertThat(adds.pending("jobs")).isEmpty();
                }
                assertThat(a.call("XGROUP DESTROYALL jobs")).isEqualTo("OK");
                for (StreamConsumerClient node : nodes) {
                    assertThat(node.call("XPENDING jobs g")).startsWith("-NOGROUP");
                }
            }
        }
    }

    /** Consumes entries until there are no new ones, or the node stops. */
    private static void work(
            StreamConsumerClient worker, String name, Queue<String> firstDeliveries) {
        try (worker) {
            while (true) {
                RespReply reply =
                        worker.ask("XREADGROUP GROUP g " + name + " COUNT 2 STREAMS größe >");
                if (reply.isNull()) {
                    return;
                }
                for (String id :
                        reply.isError() ? List.<String>of() : StreamConsumerClient.idsIn(reply)) {
                    firstDeliveries.add(id);
                    finish(worker, id);
                }
            }
        } catch (IOException _) {
            // The node has stopped, and this worker's entries stay pending.
        }
    }

    private static String finish(StreamConsumerClient worker, String id) throws IOException {
        worker.call("MULTI");
        worker.call("XADD {größe}:out * of " + id);
        worker.call("XACK größe g " + id);
        return worker.call("EXEC");
    }
}
