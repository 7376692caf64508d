package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code EPSUB * … WITH GROUP}: members share partitions and resume at a checkpoint. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class PartitionConsumerGroupTest extends AbstractServerTest<RealServer> {
    private static final int PARTITIONS = 32;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    private final class Worker implements AutoCloseable {
        final RespClient connection;
        final String id;
        final List<String> events = new ArrayList<>();
        Set<Integer> partitions = new HashSet<>();
        long lastCursor = -1;

        Worker(String options) throws IOException {
            connection = server.connect();
            connection.call("HELLO", "3");
            RespReply reply =
                    RespReply.parse(
                            connection.callWithText(("EPSUB * FROM 0 " + options).split(" ")));
            id = reply.string();
            connection.readFrame(); // subscription confirmation
        }

        /** Reads one push: an event or a partition assignment. */
        String next() throws IOException {
            RespReply push = RespReply.parse(connection.readFrame());
            String kind = push.elements().get(0).string();
            if (kind.equals("assigned")) {
                partitions = new HashSet<>();
                List<RespReply> positions = push.elements().get(2).elements();
                for (int i = 0; i < positions.size(); i += 2) {
                    partitions.add((int) positions.get(i).number());
                }
            } else {
                lastCursor = push.elements().get(2).number();
                RespReply event = push.elements().get(3);
                String stream = RespClient.textOf(event.get("stream_id").string());
                events.add(stream + "@" + event.get("stream_version").number());
            }
            return kind;
        }

        void readEvents(int count) throws IOException {
            while (events.size() < count) {
                next();
            }
        }

        void awaitPartitions(int count) throws IOException {
            while (partitions.size() != count) {
                next();
            }
        }

        void acknowledge() throws IOException {
            assertThat(client.call("EACK", id, Long.toString(lastCursor))).isEqualTo("+OK\r\n");
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }

    private void append(String stream, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            assertThat(client.callWithText("EAPPEND", stream, "E")).doesNotStartWith("-");
        }
    }

    @Test
    void nextMember_resumesAfterTheLastAcknowledgedEvent() throws IOException {
        append("客户-1", 5);
        try (Worker first = new Worker("WITH GROUP größe")) {
            first.readEvents(3);
            first.acknowledge();
        }
        try (Worker second = new Worker("WITH GROUP größe")) {
            second.readEvents(2);

            assertThat(second.events).containsExactly("客户-1@3", "客户-1@4");
        }
    }

    @Test
    void members_sharePartitions_andRebalanceWhenOneLeaves() throws IOException {
        try (Worker first = new Worker("WITH GROUP g")) {
            first.awaitPartitions(PARTITIONS);
            try (Worker second = new Worker("WITH GROUP g")) {
                second.awaitPartitions(PARTITIONS / 2);
                first.awaitPartitions(PARTITIONS / 2);

                assertThat(first.partitions).doesNotContainAnyElementsOf(second.partitions);
            }
            first.awaitPartitions(PARTITIONS);
            append("a", 1);
            append("b", 1);
            append("c", 1);
            first.readEvents(3);

            assertThat(first.events).containsExactlyInAnyOrder("a@0", "b@0", "c@0");
        }
    }

    /** Events in flight to the previous owner of a partition are not also sent to the new owner. */
    @Test
    void handover_waitsForAcknowledgements() throws IOException {
        for (int i = 0; i < 100; i++) {
            append("s-" + i, 1);
        }
        try (Worker first = new Worker("WITH GROUP g")) {
            first.readEvents(100);
            try (Worker second = new Worker("WITH GROUP g")) {
                first.acknowledge();
                second.awaitPartitions(PARTITIONS / 2);
                for (int i = 0; i < 100; i++) {
                    append("s-" + i, 1);
                }
                List<Integer> places = partitionsOfNewEvents();
                while (first.events.size() + second.events.size() < 200) {
                    long ofFirst = places.stream().filter(first.partitions::contains).count();
                    (first.events.size() < 100 + ofFirst ? first : second).next();
                }

                assertThat(second.events).allMatch(event -> event.endsWith("@1"));
            }
        }
    }

    private List<Integer> partitionsOfNewEvents() throws IOException {
        List<Integer> partitions = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            RespReply event =
                    RespReply.parse(client.call("ESCAN", "s-" + i, "1", "1")).events().get(0);
            partitions.add((int) event.get("partition_id").number());
        }
        return partitions;
    }

    @Test
    void egroupFromMap_needsAPositionForEachPartition() throws IOException {
        append("a", 2);
        String moveFirst = "EGROUP g FROM MAP 0=0";
        try (Worker worker = new Worker("WITH GROUP g")) {
            worker.readEvents(2);
            worker.acknowledge();

            assertThat(client.call(moveFirst.split(" ")))
                    .startsWith("-INVALIDARG FROM MAP has no position for partition 1:");
            assertThat(client.call((moveFirst + " 32=0 DEFAULT 9").split(" ")))
                    .startsWith("-INVALIDARG partition 32 does not exist");

            assertThat(client.call((moveFirst + " DEFAULT 0").split(" "))).isEqualTo("+OK\r\n");
            worker.readEvents(4);
            worker.acknowledge();

            StringBuilder moveAll = new StringBuilder(moveFirst);
            for (int id = 1; id < PARTITIONS; id++) {
                moveAll.append(" " + id + "=0");
            }
            assertThat(client.call(moveAll.toString().split(" "))).isEqualTo("+OK\r\n");
            worker.readEvents(6);
        }
    }

    @Test
    void egroup_setsTheCheckpoint_andDeletesTheGroup() throws IOException {
        append("a", 2);
        try (Worker worker = new Worker("WITH GROUP g")) {
            worker.readEvents(2);
            worker.acknowledge();
            assertThat(client.call("EGROUP", "g", "FROM", "0")).isEqualTo("+OK\r\n");
            worker.readEvents(4);
            assertThat(worker.events).containsExactly("a@0", "a@1", "a@0", "a@1");

            assertThat(client.call("EGROUP", "g", "DELETE"))
                    .startsWith("-ERR group 'g' has 1 members: end their subscriptions first");
            client.call("EUNSUB", worker.id);
        }
        String reply = "";
        while (!reply.equals("+OK\r\n")) { // the member leaves asynchronously
            reply = client.call("EGROUP", "g", "DELETE");
            assertThat(reply).matches("(?s)\\+OK\r\n|-ERR group 'g' has 1 members.*");
        }
        assertThat(client.call("EGROUP", "g", "DELETE")).startsWith("-NOTFOUND ");
        assertThat(client.call("ESUBS", "GROUPS")).isEqualTo("*0\r\n");
    }

    @Test
    void groupList_reportsLagAndMembers() throws IOException {
        append("a", 4);
        try (Worker worker = new Worker("WITH GROUP g")) {
            worker.readEvents(4);
            client.call("HELLO", "3");
            RespReply group = RespReply.parse(client.call("ESUBS", "GROUPS")).elements().get(0);

            assertThat(group.get("group").string()).isEqualTo("g");
            assertThat(group.get("lag").number()).isGreaterThanOrEqualTo(4);
            assertThat(group.get("members").elements().get(0).get("partitions").number())
                    .isEqualTo(PARTITIONS);
            assertThat(client.call("ESUBS")).contains("group");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "EPSUB 1 WITH GROUP g | -INVALIDARG a consumer group always reads all partitions:"
                        + " use EPSUB *",
                "ESUB a WITH GROUP g | -INVALIDARG a consumer group always reads all partitions:"
                        + " use EPSUB *",
                "EPSUB * WITH GROUP | -INVALIDARG ",
                "EPSUB * WITH GROUP a GROUP b | -INVALIDARG group already specified",
                "EGROUP g | -INVALIDARG unexpected end of input: expected FROM or DELETE",
                "EGROUP g FROM | -INVALIDARG ",
                "EGROUP g SIDEWAYS | -INVALIDARG unexpected string: expected FROM or DELETE",
                "EGROUP none FROM 0 | -NOTFOUND there is no group 'none'"
            })
    void invalidArguments_areRejected(String command, String error) throws IOException {
        client.call("HELLO", "3");
        assertThat(client.call(command.split(" "))).startsWith(error);
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    @Test
    void foreignEventsInTheGroupStream_doNotPreventJoining() throws IOException {
        append("$group-mine", 2);
        try (Worker worker = new Worker("WITH GROUP mine")) {
            worker.awaitPartitions(PARTITIONS);
        }

        assertThat(RespReply.parse(client.call("ESCAN", "$group-mine", "0", "2")).events())
                .extracting(event -> event.get("event_name").text())
                .containsExactly("E", "E", "GroupChanged");
    }

    @Test
    void differentFilter_isRejected_whileTheGroupHasMembers() throws IOException {
        try (Worker worker = new Worker("WITH GROUP g NAMES 1 A")) {
            client.call("HELLO", "3");
            assertThat(client.call("EPSUB", "*", "WITH", "GROUP", "g", "NAMES", "1", "B"))
                    .startsWith(
                            "-ERR all members of a consumer group must use the same NAMES and"
                                    + " STREAMPREFIX");
            assertThat(worker.partitions).isEmpty();
        }
    }

    @Test
    void joiningAGroup_requiresPermission() throws IOException {
        client.call("HELLO", "3");
        client.call("ACL", "SETUSER", "w1", "on", ">x", "~order-*", "+@all");
        client.call("ACL", "SETUSER", "w2", "on", ">x", "~order-*", "~$group-g", "+@all");
        client.call("AUTH", "w1", "x");
        String[] join = "EPSUB * WITH GROUP g STREAMPREFIX order-".split(" ");
        assertThat(client.call(join)).startsWith("-NOPERM ");
        client.call("AUTH", "w2", "x");
        assertThat(client.call("EPSUB", "*", "WITH", "GROUP", "g")).startsWith("-NOPERM ");
        assertThat(client.call(join)).startsWith("+");
    }
}
