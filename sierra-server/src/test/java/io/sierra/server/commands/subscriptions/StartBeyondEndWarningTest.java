package io.sierra.server.commands.subscriptions;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Requests;
import io.sierra.server.testing.FakeNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class StartBeyondEndWarningTest {
    private final FakeNode node = new FakeNode();
    private final List<String> warnings = new ArrayList<>();
    private long nowSeconds;
    private final StartBeyondEndWarning warning =
            new StartBeyondEndWarning(() -> TimeUnit.SECONDS.toNanos(nowSeconds), warnings::add);

    @AfterEach
    void close() {
        node.close();
    }

    private void poll(long sequence) {
        ReadPartitions command =
                new PollArguments(Requests.words("EPREAD PARTITIONS 2 3 0 " + sequence))
                        .takePartitions();
        warning.check(command, node, /* clientId= */ 7);
    }

    @Test
    void pollBeyondTheEnd_isReportedOnceAMinute() {
        poll(0);
        assertThat(warnings).isEmpty();

        poll(5);
        nowSeconds = 59;
        poll(5);
        assertThat(warnings)
                .singleElement()
                .asString()
                .contains(
                        "EPREAD of client 7 starts at sequence 5 of partition 3, which ends at 0");

        nowSeconds = 60;
        poll(5);
        assertThat(warnings).hasSize(2);
    }

    @Test
    void subscriptionBeyondTheEnd_isReported() {
        SubscribePartitions command =
                new SubscribeArguments(Requests.words("EPSUB * FROM MAP 4=9 DEFAULT 0"))
                        .takePartitions();

        warning.check(command, node, /* clientId= */ 7);

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("EPSUB", "sequence 9 of partition 4");
    }

    @Test
    void laggingReplica_warnsOnlyIfTheLeaderConfirms() {
        node.follow((receiver, _) -> receiver.onResult(5, null));
        poll(5);
        nowSeconds++;
        node.follow((receiver, id) -> receiver.onResult(0, new Failure.NoLeader(id)));
        poll(5);
        assertThat(warnings).isEmpty();

        nowSeconds++;
        node.follow((receiver, _) -> receiver.onResult(4, null));
        poll(5);
        assertThat(warnings).hasSize(1);
    }
}
