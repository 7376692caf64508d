package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the clients that a node without logins admits before it has confirmed its users. */
final class ProvisionalLoginTest {
    private static final String OK = "+OK\r\n";
    private static final Duration BOUND = Duration.ofSeconds(10);

    private final FakeNode node = new FakeNode();
    private final AtomicLong nanos = new AtomicLong();
    private final Set<Integer> heard = ConcurrentHashMap.newKeySet();
    private final UserListTracker tracker =
            new UserListTracker(
                    0, () -> Set.of(0, 1, 2), heard::contains, () -> {}, BOUND, nanos::get);
    private final SierraServer server;

    /** Whether read barriers on the partition of the users get no answer. */
    private volatile boolean isUsersLeaderSilent;

    ProvisionalLoginTest() throws Exception {
        node.join().userListTracker = tracker;
        int usersPartition =
                node.partitioning().partitionOf(SystemStreams.USERS.defaultPartitionKey());
        node.follow((receiver, id) -> {
            if (id != usersPartition || !isUsersLeaderSilent) {
                receiver.onResult(node.reader().watermark(id), null);
            }
        });
        TestServer.Settings settings = new TestServer.Settings();
        server = TestServer.startOn(node, settings.toOptions(), settings.access, /* tls= */ null);
        RealCluster.await("the first barrier has confirmed the users", tracker::isConfirmed);
        isUsersLeaderSilent = true;
        nanos.set(BOUND.toNanos());
    }

    @AfterEach
    void close() {
        node.close();
        server.close();
    }

    private RespClient connect() throws IOException {
        RespClient client = new RespClient(server.localAddress());
        assertThat(read(client)).contains("events");
        return client;
    }

    private static String read(RespClient client) throws IOException {
        return client.call("ESCAN", "orders", "-", "+");
    }

    /** Applies the first password as if another node had stored it. */
    private void learnOfPassword() throws Exception {
        try (RespClient client = connect()) {
            client.send("EAPPEND", "$users", "UserSet", "user default on >secret ~* &* +@all");
            RealCluster.await("the node has the change", () -> tracker.ownVersion() == 1);
        }
    }

    private void confirmUsers() {
        isUsersLeaderSilent = false;
        tracker.onHeartbeat(1, tracker.ownVersion(), /* ageNanos= */ 0);
        tracker.onTick();
    }

    @Test
    void passwordWasSetMeanwhile_clientMustLogIn() throws Exception {
        try (RespClient client = connect()) {
            learnOfPassword();
            confirmUsers();

            assertThat(read(client)).startsWith("-NOAUTH ");
            assertThat(client.call("AUTH", "secret")).isEqualTo(OK);
            assertThat(read(client)).contains("events");
        }
    }

    @Test
    void passwordWasSetMeanwhile_subscribersAreDisconnected() throws Exception {
        try (RespClient silent = connect();
                RespClient active = connect()) {
            assertThat(silent.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");
            assertThat(active.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");
            learnOfPassword();
            confirmUsers();

            active.send("PING");

            assertThat(active.readUntilKilled()).doesNotContain("pong");
            assertThat(silent.readUntilKilled()).isEmpty();
        }
    }

    @Test
    void laterUsersAreAnnounced_subscriberGetsNoFurtherEvent() throws Exception {
        try (RespClient subscriber = connect()) {
            assertThat(subscriber.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");

            tracker.onHeartbeat(1, /* version= */ 1, /* ageNanos= */ 0);
            appendOrder();

            assertThat(subscriber.readUntilKilled()).isEmpty();
        }
    }

    @Test
    void eventArrivesBeforeTheFirstHeartbeat_subscriberDoesNotGetIt() throws Exception {
        try (RespClient subscriber = connect()) {
            assertThat(subscriber.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");

            heard.add(1);
            appendOrder();

            assertThat(subscriber.readUntilKilled()).isEmpty();
        }
    }

    @Test
    void passwordIsConfirmed_subscriberGetsNoFurtherEvent() throws Exception {
        try (RespClient subscriber = connect()) {
            assertThat(subscriber.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");
            learnOfPassword();
            confirmUsers();

            appendOrder();

            assertThat(subscriber.readUntilKilled()).isEmpty();
        }
    }

    /** Stores an event as if the leader had replicated it. */
    private void appendOrder() {
        StreamId orders = StreamId.of("orders");
        NewEvent event =
                new NewEvent(
                        orders,
                        "Placed".getBytes(UTF_8),
                        /* id= */ null,
                        ExpectedVersion.empty(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[0]);
        var _ =
                BlockingAppend.append(
                        node, new Command.Append(orders.defaultPartitionKey(), event));
    }

    @Test
    void passwordIsSetAfterTheConfirmation_clientStaysLoggedIn() throws Exception {
        try (RespClient client = connect()) {
            confirmUsers();
            assertThat(read(client)).contains("events");

            learnOfPassword();

            assertThat(read(client)).contains("events");
        }
    }
}
