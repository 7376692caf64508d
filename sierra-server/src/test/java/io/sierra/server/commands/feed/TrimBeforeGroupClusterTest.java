package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that ETRIM sees the progress of a group's members on other nodes. */
@SystemTest
final class TrimBeforeGroupClusterTest {
    private static final int DELAY_MILLIS = 4_000;

    @Test
    void oldBacklog_blocksOnlyTheStreamsThatNoMemberHasReached(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 2)) {
            cluster.store = cluster.store.withEraseDelayMillis(DELAY_MILLIS);
            cluster.startAll();
            RealCluster.await("trims are deliverable", cluster.node(1)::deliversTrims);
            try (FeedClient client = new FeedClient(cluster.connect(0));
                    FeedClient trimmer = new FeedClient(cluster.connect(1))) {
                GroupConsumer worker = new GroupConsumer("worker");
                worker.poll(client);
                for (String stream : new String[] {"done{a}", "begun{a}", "waiting{a}", "new{a}"}) {
                    client.append(stream, "CheckedOut");
                }
                trimmer.run("ETRIM", "new{a}", "ALL");
                Thread.sleep(DELAY_MILLIS / 2 + 200);

                assertThat(worker.poll(client, "COUNT", 1).streams()).containsExactly("done{a}");
                assertThat(worker.poll(client, "COUNT", 1).streams()).containsExactly("begun{a}");

                trimmer.run("ETRIM", "done{a}", "ALL");
                trimmer.run("ETRIM", "begun{a}", "ALL");
                assertThat(trimmer.error("ETRIM", "waiting{a}", "ALL"))
                        .contains("The backlog of 'g' is older than half of erase.delay_ms");
            }
        }
    }
}
