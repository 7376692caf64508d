package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.ConsistentSnapshot;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.TestCluster;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.MetaFile;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consistent snapshots of a cluster while clients append without a pause. */
@IntegrationTest
final class CutTest {
    private static final int NODES = 4;
    private static final int COPIES = 3;
    private static final int CLIENTS = 4;
    private static final int CUTS = 5;

    @TempDir Path directory;
    private final List<Throwable> problems = new CopyOnWriteArrayList<>();
    private volatile boolean stopped;

    /** Appends one event after the other, each in another partition and at another node. */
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
    void cut_hasNoEventWithoutThoseBeforeIt_inAnyPartition() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, NODES, COPIES)) {
            cluster.startAll();
            TestCluster.append(cluster.node(0), "first", new ExpectedVersion.Any(), null);
            List<List<AppendResult.Appended>> chains = new ArrayList<>();
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                chains.add(new CopyOnWriteArrayList<>());
                clients.add(start(cluster, client, chains.get(client)));
            }
            List<ConsistentSnapshot> cuts = new ArrayList<>();
            for (int i = 0; i < CUTS; i++) {
                int before = chains.getFirst().size();
                TestCluster.await("clients go on", () -> chains.getFirst().size() > before + 20);
                List<Integer> acknowledged = chains.stream().map(List::size).toList();
                ConsistentSnapshot cut = cluster.node(i % NODES).consistentSnapshot();
                cuts.add(cut);
                for (int client = 0; client < CLIENTS; client++) {
                    int size = acknowledged.get(client);
                    assertThat(chains.get(client).stream().limit(size))
                            .allMatch(event -> has(cut, event));
                }
            }
            stopped = true;
            for (Thread client : clients) {
                client.join();
            }
            assertThat(problems).isEmpty();
            for (ConsistentSnapshot cut : cuts) {
                assertThat(cut.isOfOneInstant()).isTrue();
                assertThat(cut.storeId()).isEqualTo(cuts.getFirst().storeId());
                chains.forEach(chain -> assertIsPrefix(cut, chain));
            }
        }
    }

    private static boolean has(ConsistentSnapshot cut, AppendResult.Appended event) {
        return event.firstPartitionSequence() < cut.ends().get(event.partitionId());
    }

    private static void assertIsPrefix(ConsistentSnapshot cut, List<AppendResult.Appended> chain) {
        long inCut = chain.stream().filter(event -> has(cut, event)).count();
        assertThat(chain.stream().limit(inCut)).allMatch(event -> has(cut, event));
    }

    @Test
    void cut_ofALoneNode_isWhatItHas() throws IOException {
        try (LocalNode node = LocalNode.open(NodeOptions.in(directory))) {
            ConsistentSnapshot cut = node.consistentSnapshot();
            assertThat(cut.isOfOneInstant()).isTrue();
            assertThat(cut.ends()).hasSize(node.partitioning().partitionCount()).containsOnly(0L);
        }
    }

    @Test
    void cut_ofALoneNodeThatNeverPauses_ends() {
        AtomicLong appended = new AtomicLong();
        MetaFile meta = MetaFile.ofEvents(new UUID(1, 2), 1, 1, 1 << 20);
        ConsistentSnapshot cut =
                LoneWriters.cutOf(meta, () -> List.of(appended.incrementAndGet()), meta::features);
        assertThat(cut.isOfOneInstant()).isFalse();
        assertThat(cut.ends()).containsExactly(appended.get());
    }
}
