package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a consumer group loses no event when members join, leave or reset the checkpoint. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class GroupRebalanceTest {
    private static final int STREAMS = 40;
    private static final int ROUNDS = 20;

    private @TempDir Path directory;
    private RealServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.withSmallSegmentsIn(directory);
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    /** A group member that records events, and acknowledges them only on request. */
    private final class Worker implements AutoCloseable {
        final RespClient connection = server.connect();
        final String id;
        final List<String> events = new ArrayList<>();
        int partitions = -1;
        long lastCursor = -1;

        Worker(String options) throws IOException {
            this("", options);
        }

        Worker(String user, String options) throws IOException {
            connection.call("HELLO", "3");
            if (!user.isEmpty()) {
                assertThat(connection.call("AUTH", user, "x")).isEqualTo("+OK\r\n");
            }
            id =
                    RespReply.parse(connection.call(("EPSUB * FROM 0 " + options).split(" ")))
                            .string();
            connection.readFrame(); // subscription confirmation
        }

        void next() throws IOException {
            List<RespReply> push = RespReply.parse(connection.readFrame()).elements();
            if (push.get(0).string().equals("assigned")) {
                partitions = push.get(2).elements().size() / 2;
            } else {
                lastCursor = push.get(2).number();
                RespReply event = push.get(3);
                events.add(
                        event.get("stream_id").string()
                                + "@"
                                + event.get("stream_version").number());
            }
        }

        void readEvents(int count) throws IOException {
            while (events.size() < count) {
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

    /** Appends an event to each stream, plus one that the filter {@code NAMES 1 E} excludes. */
    private void append() throws IOException {
        for (int i = 0; i < STREAMS; i++) {
            client.send("EAPPEND", "s-" + i, "E");
            client.send("EAPPEND", "other-" + i, "Other");
        }
        for (int i = 0; i < 2 * STREAMS; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
    }

    /** A member leaves just after another member has given up half of its partitions for it. */
    @Test
    void memberLeavingDuringRebalance_doesNotStallPartitions() throws IOException {
        append();
        try (Worker first = new Worker("WITH GROUP g NAMES 1 E")) {
            first.readEvents(STREAMS);
            try (Worker second = new Worker("WITH GROUP g NAMES 1 E")) {
                second.next();
                int all = first.partitions;
                while (first.partitions == all) {
                    first.next();
                }
            }
            first.acknowledge();
            append();
            first.readEvents(2 * STREAMS);

            assertThat(new HashSet<>(first.events)).hasSize(2 * STREAMS);
        }
    }

    @Test
    void checkpointReset_overridesRecentAcknowledgements() throws IOException {
        append();
        try (Worker first = new Worker("WITH GROUP g NAMES 1 E")) {
            first.readEvents(STREAMS);
            first.acknowledge();
            first.connection.send("EGROUP", "g", "FROM", "0");
            while (!first.connection.readFrame().equals("+OK\r\n")) {}
        }
        try (Worker second = new Worker("WITH GROUP g NAMES 1 E")) {
            second.readEvents(STREAMS);
        }
    }

    @Test
    void shutdown_persistsTheLastAcknowledgements() throws IOException {
        append();
        Worker first = new Worker("WITH GROUP g NAMES 1 E");
        first.readEvents(STREAMS);
        first.acknowledge();
        stop();
        first.close();

        start();
        append();
        try (Worker second = new Worker("WITH GROUP g NAMES 1 E")) {
            second.readEvents(STREAMS);
            assertThat(second.events).allMatch(event -> event.endsWith("@1"));
        }
    }

    /** Members join and leave while events arrive, and acknowledge only some of their events. */
    @Test
    @SystemTest
    void membershipChurn_losesNoEvent() throws IOException {
        Set<String> done = new HashSet<>();
        for (int round = 0; round < ROUNDS; round++) {
            append();
            try (Worker one = new Worker("WITH GROUP g NAMES 1 E");
                    Worker _ = new Worker("WITH GROUP g NAMES 1 E")) {
                one.readEvents(1 + round % 5);
                one.acknowledge();
                done.addAll(one.events);
            }
        }
        try (Worker last = new Worker("WITH GROUP g NAMES 1 E")) {
            while (done.size() < ROUNDS * STREAMS) {
                last.readEvents(last.events.size() + 1);
                done.add(last.events.getLast());
            }
        }
    }

    @Test
    void systemStreamEvents_areNotDeliveredToGroups() throws IOException {
        client.call("HELLO", "3");
        client.call("ACL", "SETUSER", "worker", "on", ">x", "~*", "+@all", "-acl");
        append();
        try (Worker worker = new Worker("worker", "WITH GROUP g")) {
            worker.readEvents(2 * STREAMS);
            assertThat(worker.events).noneMatch(event -> event.startsWith("$"));
        }
    }

    @Test
    void inFlightWindow_isBounded() throws IOException {
        client.call("HELLO", "3");
        assertThat(client.call("EPSUB", "*", "WINDOW", "100001", "WITH", "GROUP", "g"))
                .startsWith("-INVALIDARG WINDOW of a consumer group member must be at most 100000");
        assertThat(client.call("EPSUB", "*", "WINDOW", "100000", "WITH", "GROUP", "g"))
                .startsWith("+");
    }
}
