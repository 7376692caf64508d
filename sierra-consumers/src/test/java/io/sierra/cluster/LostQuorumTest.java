package io.sierra.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
final class LostQuorumTest {
    private static final ExpectedVersion ANY = new ExpectedVersion.Any();

    @TempDir Path directory;
    @AutoClose final NodeSubscriptions subscriptions = new NodeSubscriptions();

    @Test
    void lostQuorum_rejectsAppends_andEndsAllButSilentLocalSubscriptions() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3)) {
            cluster.startAll();
            TestCluster.append(cluster.node(0), "s", ANY, null);
            TestCluster.await(
                    "all have three voters", () -> TestCluster.hasVoters(cluster.node(0), 3));
            CollectingSubscriber beating =
                    CollectingSubscriber.ofAll(
                            subscriptions.of(cluster.node(0)),
                            /* heartbeatMillis= */ 100,
                            StalenessGuard.NONE);
            CollectingSubscriber waiting =
                    CollectingSubscriber.ofAll(
                            subscriptions.of(cluster.node(0)),
                            /* heartbeatMillis= */ 0,
                            StalenessGuard.NONE);
            CollectingSubscriber current =
                    CollectingSubscriber.ofAll(
                            subscriptions.of(cluster.node(0)), /* heartbeatMillis= */ 0);
            TestCluster.await("there are heartbeats", () -> beating.heartbeats.get() > 1);
            cluster.stop(1);
            cluster.stop(2);
            int heartbeats = beating.heartbeats.get();
            AppendResult result = TestCluster.append(cluster.node(0), "s", ANY, null);
            assertThat(result).isInstanceOf(AppendResult.Refused.class);
            TestCluster.await("the subscription ends", () -> !beating.failures.isEmpty());
            assertThat(beating.failures).hasOnlyElementsOfType(Failure.NoLeader.class);
            assertThat(beating.heartbeats.get() - heartbeats).as("for a moment").isLessThan(20);
            TestCluster.await("the node is cut off", () -> !current.failures.isEmpty());
            assertThat(current.failures).containsExactly(new Failure.NoMajority());
            assertThat(cluster.node(0).storeStatus().summary().committedEventCount())
                    .as("what can be read")
                    .isEqualTo(1);
            cluster.start(1);
            assertThat(TestCluster.append(cluster.node(0), "s", ANY, null))
                    .isInstanceOf(AppendResult.Appended.class);
            TestCluster.await("the other one goes on", () -> waiting.events.size() >= 2);
            assertThat(waiting.failures).isEmpty();
        }
    }
}
