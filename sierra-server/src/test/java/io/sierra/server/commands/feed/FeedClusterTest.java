package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.internal.FeedToken;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that tokens are valid on every node, including nodes that hold no replica. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class FeedClusterTest {
    @Test
    void groupConsumer_movesBetweenNodes_withItsPartitionsAndItsAck(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 4, 3)) {
            cluster.startAll();
            GroupConsumer consumer = new GroupConsumer("a");
            List<String> appended;
            List<String> delivered = new ArrayList<>();
            try (FeedClient client = new FeedClient(cluster.connect(0))) {
                appended = GroupConsumer.appendStreams(client, "order-", 24);
            }
            for (int i = 0; i < 9; i++) {
                try (FeedClient client = new FeedClient(cluster.connect(i % 4))) {
                    delivered.addAll(consumer.poll(client, "COUNT", 2, "BLOCK", 10_000).streams());
                    assertThat(GroupConsumer.members(client)).hasSize(1);
                }
            }
            assertThat(delivered).doesNotHaveDuplicates();

            cluster.stop(0);
            try (FeedClient client = new FeedClient(cluster.connect(1))) {
                while (!delivered.containsAll(appended)) {
                    RespReply reply = client.call(consumer.command("BLOCK", 10_000));
                    if (reply.isError()) {
                        assertThat(reply.text()).matches("(TRYAGAIN|CLUSTERDOWN|TIMEOUT) .*");
                    } else {
                        Page page = FeedClient.pageOf(reply);
                        delivered.addAll(page.streams());
                        consumer.token = page.token();
                    }
                }
            }
        }
    }

    @Test
    void token_movesBetweenNodes_withoutFalseAlarms(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 4, 3)) {
            cluster.startAll();
            List<String> appended = new ArrayList<>();
            List<String> delivered = new ArrayList<>();
            String token = "";
            for (int i = 0; i < 24; i++) {
                // The next node may not have learned of the events that the token has passed.
                try (FeedClient client = new FeedClient(cluster.connect(i % 4))) {
                    appended.add("order-" + i);
                    client.append(appended.getLast(), "Placed");
                    Page page = client.poll(token, "BLOCK", 10_000);
                    delivered.addAll(page.streams());
                    token = page.token();
                }
            }
            cluster.stop(0);
            try (FeedClient client = new FeedClient(cluster.connect(1))) {
                while (delivered.size() < appended.size()) {
                    Page page = client.poll(token, "BLOCK", 10_000);
                    delivered.addAll(page.streams());
                    token = page.token();
                }
                assertThat(delivered).containsExactlyInAnyOrderElementsOf(appended);
                assertThat(client.poll("", "BLOCK", 10_000).streams()).isEqualTo(appended);

                FeedToken ahead = FeedToken.decode(token.getBytes(UTF_8));
                ahead.next()[0] += 100;
                assertThat(client.error("EFEED", "AFTER", ahead.encode(), "BLOCK", 10_000))
                        .startsWith("DIVERGED");
            }
        }
    }
}
