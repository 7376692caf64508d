package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that events which a node discovers after startup are not counted as new appends. */
@IntegrationTest
final class CommittedEventCounterTest {
    private static final int EVENTS = 100;

    private final List<ReadIndexCallback> readIndexRequests = new ArrayList<>();

    @Test
    void count_isAvailableOnceEveryLeaderHasReplied() {
        try (FakeNode node = new FakeNode()) {
            node.follow((receiver, _) -> readIndexRequests.add(receiver));
            int partitions = node.partitioning().partitionCount();
            CommittedEventCounter counter = new CommittedEventCounter(node);
            assertThat(counter.count()).isEmpty();
            assertThat(counter.count()).isEmpty();
            assertThat(readIndexRequests).hasSize(partitions);

            readIndexRequests.removeLast().onResult(0, new Failure.NoLeader(partitions - 1));
            readIndexRequests.forEach(receiver -> receiver.onResult(7, null));
            assertThat(counter.count()).isEmpty();
            readIndexRequests.getLast().onResult(7, null);

            assertThat(counter.count()).hasValue(7L * partitions);
        }
    }

    @Test
    void lastHour_excludesEventsDiscoveredAtStartup() {
        try (FakeNode node = new FakeNode()) {
            node.follow((receiver, _) -> readIndexRequests.add(receiver));
            InfoReplyBuilder report =
                    new InfoReplyBuilder(
                            ServerFacts.create(() -> 9090, /* requiresTls= */ false, 100, "nio"),
                            new ServerMetrics(
                                    List.of(),
                                    1,
                                    new StateMemoryBudget(/* memoryBytes= */ 0),
                                    /* subscriptions= */ () -> 0),
                            node);
            report.onTick();
            readIndexRequests.forEach(receiver -> receiver.onResult(1_000_000, null));
            report.onTick();

            assertThat(report.build(List.of("lasthour")))
                    .contains("lasthour_events_per_second:0,0\r\n");
        }
    }

    /** Each node holds two thirds of the partitions, and no partition has a leader at restart. */
    @Test
    @SystemTest
    void count_afterARestart_isNotLessThanBefore(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 2)) {
            cluster.startAll();
            try (RespClient client = cluster.connect(0)) {
                for (int i = 0; i < EVENTS; i++) {
                    assertThat(client.call("EAPPEND", "s-" + i, "E")).doesNotStartWith("-");
                }
            }
            for (int node = 0; node < 3; node++) {
                cluster.stop(node);
            }
            cluster.start(0);
            CommittedEventCounter counter = new CommittedEventCounter(cluster.node(0));
            assertThat(cluster.node(0).storeStatus().summary().committedEventCount())
                    .isLessThan(EVENTS);
            assertThat(counter.count()).isEmpty();

            cluster.start(1);
            cluster.start(2);
            RealCluster.await(
                    "there is a count",
                    () -> {
                        OptionalLong count = counter.count();
                        assertThat(count.orElse(EVENTS)).isEqualTo(EVENTS);
                        return count.isPresent();
                    });
        }
    }
}
