package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests appends of mixed sizes in a cluster whose nodes have the smallest default heap, while one
 * node is frozen. The nodes are separate processes because they exit when out of memory.
 */
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class SmallHeapClusterTest {
    private static final long SEED = 1;
    private static final String HEAP = "112m";
    private static final int NODES = 3;
    private static final int WRITERS = 4;
    private static final List<Integer> SIZES = List.of(100, 200_000, 900_000, 3 << 20, 25 << 20);
    private static final long RETRY_MILLIS = 300;

    @TempDir Path directory;

    private final List<ServerProcess> nodes = new ArrayList<>();

    private record Event(String stream, int lengthBytes) {
        String payload() {
            return stream.repeat(lengthBytes / stream.length());
        }
    }

    @AfterEach
    void stop() {
        nodes.forEach(ServerProcess::close);
    }

    @Test
    void mixedSizes_withAFrozenNode_areStoredAndReadableEverywhere() throws Exception {
        startCluster();
        Random random = new Random(SEED);
        List<Event> events = new ArrayList<>(appendConcurrently("before", NODES, random));

        nodes.getLast().signal("STOP");
        try {
            events.addAll(appendConcurrently("frozen", NODES - 1, random));
        } finally {
            nodes.getLast().signal("CONT");
        }
        nodes.getFirst().kill(); // the thawed node must catch up to form a quorum

        for (Event event : events) {
            var _ = callUntilServed(1, "EAPPEND", event.stream(), "Checked");
            for (int node = 1; node < NODES; node++) {
                String reply = callUntilServed(node, "ESCAN", event.stream(), "0", "0");
                assertThat(reply.contains(event.payload()))
                        .as("%s on node %d", event, node)
                        .isTrue();
            }
        }
    }

    private void startCluster() throws IOException {
        int firstPort = TestPorts.forNodes(NODES);
        List<String> peers = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            peers.add("127.0.0.1:" + (firstPort + node));
        }
        for (int node = 0; node < NODES; node++) {
            nodes.add(
                    ServerLauncher.launchNodeWithHeap(
                            HEAP,
                            "--dir=" + directory.resolve("node-" + node),
                            "--client-address=127.0.0.1:0",
                            "--node-index=" + node,
                            "--node-count=" + NODES,
                            "--cluster-address=" + peers.get(node),
                            "--peers=" + String.join(",", peers)));
        }
        for (ServerProcess node : nodes) {
            node.requireReady();
        }
    }

    /** Lets each writer append one event of each size, in random order, to the first nodes. */
    private List<Event> appendConcurrently(String prefix, int nodeCount, Random random)
            throws Exception {
        List<Event> all = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(WRITERS)) {
            List<Future<?>> writers = new ArrayList<>();
            for (int writer = 0; writer < WRITERS; writer++) {
                List<Event> events = new ArrayList<>();
                for (int size : SIZES) {
                    events.add(
                            random.nextInt(events.size() + 1),
                            new Event("%s-%d-%d".formatted(prefix, writer, size), size));
                }
                all.addAll(events);
                int node = writer % nodeCount;
                writers.add(pool.submit(() -> append(node, events)));
            }
            for (Future<?> writer : writers) {
                writer.get();
            }
        }
        return all;
    }

    private int append(int node, List<Event> events) throws IOException, InterruptedException {
        for (Event event : events) {
            var _ =
                    callUntilServed(
                            node,
                            "EAPPEND",
                            event.stream(),
                            "Uploaded",
                            "PAYLOAD",
                            event.payload());
        }
        return events.size();
    }

    /** Repeats a command that meets an overload or an election. */
    private String callUntilServed(int node, String... command)
            throws IOException, InterruptedException {
        while (true) {
            assertThat(nodes).noneMatch(process -> process.logLine("OutOfMemoryError") != null);
            try (RespClient client = new RespClient(nodes.get(node).address())) {
                String reply = client.call(command);
                if (!reply.startsWith("-")) {
                    return reply;
                }
                assertThat(reply).containsPattern("^-(MAILBOXFULL|TRYAGAIN|UNKNOWN) ");
            }
            Thread.sleep(RETRY_MILLIS);
        }
    }
}
