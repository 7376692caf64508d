package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class GroupTimeoutTest extends AbstractServerTest<RealServer> {
    private static final int PARTITIONS = 32;
    private static final int STREAMS = 100;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer(settings -> settings.memberTimeoutMillis = 2000);
    }

    private TestGroupMember join(String name) throws IOException {
        return new TestGroupMember(server.connect(), name);
    }

    private void append() throws IOException {
        for (int i = 0; i < STREAMS; i++) {
            client.send("EAPPEND", "s-" + i, "E");
        }
        for (int i = 0; i < STREAMS; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
    }

    private List<RespReply> hangs() throws IOException {
        return TestGroupMember.groupAt(client).get("members").elements().stream()
                .filter(member -> member.map().containsKey("hang"))
                .map(member -> member.get("hang"))
                .toList();
    }

    @Test
    void silentMember_losesItsPartitions_andIsNotified() throws Exception {
        try (TestGroupMember silent = join("silent");
                TestGroupMember other = join("other")) {
            other.listenUntil(() -> other.partitions.size() == PARTITIONS / 2);
            for (int i = 0; i < STREAMS; i++) {
                other.call("EAPPEND", "s-" + i, "E"); // keeps this member active during a slow test
            }
            while (other.streams.size() < STREAMS) {
                other.ping();
            }
            silent.listenUntil(() -> !silent.errors.isEmpty());

            assertThat(silent.errors.getFirst())
                    .startsWith(
                            "TIMEOUT this member of consumer group 'g' had unacknowledged events")
                    .contains("2000 ms (group.member_timeout_ms)");
            assertThat(silent.call("EACK", silent.id, "0").text()).startsWith("NOTFOUND ");
            assertThat(other.errors).isEmpty();
            RespReply group = TestGroupMember.groupAt(client);
            assertThat(group.get("members").elements()).hasSize(1);
            assertThat(group.get("last_timeout").get("client").string()).isEqualTo("silent");
        }
    }

    /** An active member is reported as stuck only after the timeout for silent members. */
    @ParameterizedTest
    @SystemTest
    @ValueSource(booleans = {false, true})
    void activeMemberWithoutAcks_keepsItsEvents_andIsReportedAsStuck(boolean isElsewhere)
            throws Exception {
        try (TestGroupMember busy = join("busy");
                TestGroupMember idle = join("idle")) {
            busy.listenUntil(() -> busy.partitions.size() == PARTITIONS / 2);
            idle.listenUntil(() -> idle.partitions.size() == PARTITIONS / 2);
            client.call("HELLO", "3");
            String stream = streamOf(busy);
            client.call("EAPPEND", stream, "E");
            client.call("EAPPEND", stream, "E");
            busy.listenUntil(() -> busy.lastCursor == 1);
            while (hangs().isEmpty()) {
                if (isElsewhere) {
                    assertThat(client.call("EACK", busy.id, "0")).isEqualTo("+OK\r\n");
                } else {
                    busy.ping();
                }
            }
            assertThat(hangs())
                    .extracting(hang -> hang.get("client").string())
                    .containsExactly("busy");

            busy.acknowledge();
            while (!hangs().isEmpty()) {
                busy.ping();
            }
            idle.ping(); // its first command in more than the timeout
            assertThat(idle.streams).isEmpty();
            assertThat(idle.errors).isEmpty();
            assertThat(busy.errors).isEmpty();
        }
    }

    private String streamOf(TestGroupMember worker) throws IOException {
        for (int i = 0; ; i++) {
            RespReply appended = RespReply.parse(client.call("EAPPEND", "s-" + i, "Other"));
            if (worker.partitions.contains((int) appended.get("partition_id").number())) {
                return "s-" + i;
            }
        }
    }

    @Test
    @SystemTest
    void soleMember_keepsItsEvents_untilAnotherJoins() throws Exception {
        append();
        try (TestGroupMember alone = join("")) {
            alone.listenUntil(() -> alone.streams.size() == STREAMS);
            while (hangs().isEmpty()) {
                Thread.sleep(20);
            }
            assertThat(hangs().getFirst().get("client").string()).startsWith("127.0.0.1:");

            try (TestGroupMember other = join("other")) {
                other.listenUntil(() -> other.streams.size() == STREAMS);
                alone.listenUntil(() -> !alone.errors.isEmpty());
            }
        }
    }

    /** Pushes from the server do not reset a member's timeout. */
    @Test
    @SystemTest
    void silentMember_timesOut_evenWhileEventsArrive() throws Exception {
        try (TestGroupMember silent = join("silent");
                TestGroupMember other = join("other")) {
            silent.listenUntil(() -> silent.partitions.size() == PARTITIONS / 2);
            client.call("HELLO", "3");
            String stream = streamOf(silent);
            int events = 0;
            while (other.streams.isEmpty()) {
                client.call("EAPPEND", stream, "E");
                other.ping();
                assertThat(++events).as("events, which the window has room for").isLessThan(1000);
            }
        }
    }
}
