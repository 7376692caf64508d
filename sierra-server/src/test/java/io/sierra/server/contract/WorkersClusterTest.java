package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.Reply;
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

/** Groups of workers on three nodes. */
@SystemTest
final class WorkersClusterTest {
    private static final int ENTRIES = 300;

    @TempDir Path directory;

    @Test
    void workersOnAllNodesOutliveTheLeader() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            cluster.startAll();
            int partition =
                    cluster.node(0)
                            .partitioning()
                            .partitionOf(StreamId.of("größe").defaultPartitionKey());
            Queue<String> givenAsNew = new ConcurrentLinkedQueue<>();
            try (Worker first = new Worker(cluster.connect(0))) {
                first.add("größe", 0, ENTRIES);
                assertThat(first.call("XGROUP CREATE größe g 0")).isEqualTo("OK");
            }
            int leader = Math.max(0, cluster.node(0).leaderElsewhere(partition));
            List<Future<?>> workers = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                Worker worker = new Worker(cluster.connect(i % 3));
                String name = "w" + i;
                workers.add(threads.submit(() -> work(worker, name, givenAsNew)));
            }

            RealCluster.await("some work", () -> givenAsNew.size() > ENTRIES / 3);
            cluster.stop(leader);
            for (Future<?> worker : workers) {
                worker.get();
            }

            try (Worker one = new Worker(cluster.connect((leader + 1) % 3));
                    Worker other = new Worker(cluster.connect((leader + 2) % 3))) {
                assertThat(givenAsNew).doesNotHaveDuplicates();
                assertThat(other.pending("größe")).isEqualTo(one.pending("größe"));
                for (Reply id :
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
                assertThat(Worker.idsIn(other.read())).containsExactly("301-300");
            }
            cluster.start(leader);
            try (Worker back = new Worker(cluster.connect(leader))) {
                while (back.ask("XPENDING größe g").isError()) {
                    Thread.sleep(10); // until it has joined
                }
                assertThat(back.pending("größe")).containsExactly("301-300 late 1");
            }
        }
    }

    @Test
    void nodeWithoutACopy_servesAndSeesWhatOthersDid() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 1)) {
            cluster.startAll();
            try (Worker a = new Worker(cluster.connect(0));
                    Worker b = new Worker(cluster.connect(1));
                    Worker c = new Worker(cluster.connect(2))) {
                List<Worker> nodes = List.of(a, b, c);
                assertThat(a.call("XGROUP CREATE jobs g $ MKSTREAM")).isEqualTo("OK");
                for (int i = 0; i < 12; i++) {
                    Worker adds = nodes.get(i % 3);
                    Worker takes = nodes.get((i + 1) % 3);
                    String read = "XREADGROUP GROUP g w %sSTREAMS jobs >";
                    if (i % 2 == 0) {
                        takes.send(read.formatted("BLOCK 0 "));
                        adds.add("jobs", i, 1);
                    } else {
                        adds.add("jobs", i, 1);
                        takes.send(read.formatted(""));
                    }
                    assertThat(Worker.idsIn(takes.read())).containsExactly(Worker.idOf(i));
                    assertThat(nodes.get((i + 2) % 3).call("XACK jobs g " + Worker.idOf(i)))
                            .isEqualTo(":1");
                    assertThat(adds.pending("jobs")).isEmpty();
                }
            }
        }
    }

    /** Works until there is nothing new, or the node is gone. */
    private static void work(Worker worker, String name, Queue<String> givenAsNew) {
        try (worker) {
            while (true) {
                Reply reply = worker.ask("XREADGROUP GROUP g " + name + " COUNT 2 STREAMS größe >");
                if (reply.isNull()) {
                    return;
                }
                for (String id : reply.isError() ? List.<String>of() : Worker.idsIn(reply)) {
                    givenAsNew.add(id);
                    finish(worker, id);
                }
            }
        } catch (IOException _) {
            // Its entries stay pending.
        }
    }

    private static String finish(Worker worker, String id) throws IOException {
        worker.call("MULTI");
        worker.call("XADD {größe}:out * of " + id);
        worker.call("XACK größe g " + id);
        return worker.call("EXEC");
    }
}
