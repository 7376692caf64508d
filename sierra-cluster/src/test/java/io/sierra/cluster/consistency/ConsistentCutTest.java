package io.sierra.cluster.consistency;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.TestCluster;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class ConsistentCutTest {
    private static final int NODES = 4;
    private static final int COPIES = 3;
    private static final int CLIENTS = 4;
    private static final int SNAPSHOTS = 5;

    @TempDir Path directory;
    private final List<Throwable> problems = new CopyOnWriteArrayList<>();
    private volatile boolean stopped;

    /** Starts a client that appends sequentially, rotating through streams and nodes. */
    private Thread start(TestCluster cluster, int client, List<AppendResult.Appended> chain) {
        return Thread.ofPlatform()
                .uncaughtExceptionHandler((_, e) -> problems.add(e))
                .start(() -> {
                    for (int i = 0; !stopped; i++) {
                        try {
                            AppendResult result =
                                    TestCluster.append(
                                            cluster.node((client + i) % NODES),
                                            "stream-" + client + "-" + i % 7,
                                            new ExpectedVersion.Any(),
                                            null);
                            chain.add((AppendResult.Appended) result);
                        } catch (Exception e) {
                            throw new AssertionError(e);
                        }
                    }
                });
    }

    @Test
    @SystemTest
    void cut_underLoad_containsAPrefixOfEachClientsAppends() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES, COPIES)) {
            cluster.startAll();
            TestCluster.append(cluster.node(0), "first", new ExpectedVersion.Any(), null);
            List<List<AppendResult.Appended>> chains = new ArrayList<>();
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                chains.add(new CopyOnWriteArrayList<>());
                clients.add(start(cluster, client, chains.get(client)));
            }
            List<ConsistentCut> snapshots = new ArrayList<>();
            for (int i = 0; i < SNAPSHOTS; i++) {
                int before = chains.getFirst().size();
                TestCluster.await("clients go on", () -> chains.getFirst().size() > before + 20);
                List<Integer> acknowledged = chains.stream().map(List::size).toList();
                ConsistentCut snapshot = awaitPointInTime(cluster.node(i % NODES));
                snapshots.add(snapshot);
                for (int client = 0; client < CLIENTS; client++) {
                    int size = acknowledged.get(client);
                    assertThat(chains.get(client).stream().limit(size))
                            .allMatch(event -> has(snapshot, event));
                }
            }
            stopped = true;
            for (Thread client : clients) {
                client.join();
            }
            assertThat(problems).isEmpty();
            for (ConsistentCut snapshot : snapshots) {
                assertThat(snapshot.isOfOneInstant()).isTrue();
                assertThat(snapshot.storeId()).isEqualTo(snapshots.getFirst().storeId());
                chains.forEach(chain -> assertIsPrefix(snapshot, chain));
            }
        }
    }

    /** Repeats the snapshot, because busy nodes may fail to pause within the same 250 ms. */
    private static ConsistentCut awaitPointInTime(LocalNode node) throws IOException {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        ConsistentCut snapshot;
        do {
            snapshot = node.takeCut(/* skipsUnavailable= */ false);
        } while (!snapshot.isOfOneInstant() && System.nanoTime() - end < 0);
        return snapshot;
    }

    private static boolean has(ConsistentCut snapshot, AppendResult.Appended event) {
        return event.firstPartitionSequence() < snapshot.ends().get(event.partitionId());
    }

    private static void assertIsPrefix(ConsistentCut snapshot, List<AppendResult.Appended> chain) {
        long included = chain.stream().filter(event -> has(snapshot, event)).count();
        assertThat(chain.stream().limit(included)).allMatch(event -> has(snapshot, event));
    }

    @Test
    void cut_ofEmptyStandaloneNode_endsAtSequenceZero() throws IOException {
        try (LocalNode node = LocalNode.open(NodeOptions.in(directory))) {
            ConsistentCut snapshot = node.takeCut(/* skipsUnavailable= */ false);
            assertThat(snapshot.isOfOneInstant()).isTrue();
            assertThat(snapshot.ends())
                    .hasSize(node.partitioning().partitionCount())
                    .containsOnly(0L);
        }
    }

    @Test
    @SystemTest
    void cut_ofConstantlyChangingStandaloneNode_isNotPointInTime() {
        AtomicLong appended = new AtomicLong();
        StoreMetadata meta = StoreMetadata.forLogicalCopy(new UUID(1, 2), 1, 1, 1 << 20);
        ConsistentCut snapshot =
                ConsistentCut.ofSingleServer(
                        meta, () -> List.of(appended.incrementAndGet()), meta::features);
        assertThat(snapshot.isOfOneInstant()).isFalse();
        assertThat(snapshot.ends()).containsExactly(appended.get());
    }
}
