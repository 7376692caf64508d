package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.connection.ClientPermissions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests logins and permissions on cluster nodes that may have missed a change of the users. */
@SystemTest
final class UnconfirmedUsersTest {
    private static final String OK = "+OK\r\n";
    private static final String UNCONFIRMED = "-" + ClientPermissions.UNCONFIRMED_USERS + "\r\n";

    @TempDir Path directory;

    private RealCluster start(int replicas, @Nullable String password) throws Exception {
        RealCluster cluster = new RealCluster(directory, 3, replicas);
        cluster.appendTimeout = Duration.ofSeconds(2);
        cluster.access =
                index ->
                        new AccessControlOptions(
                                password, null, cluster.data(index).resolve("users.acl"), false);
        cluster.startAll();
        return cluster;
    }

    private static RespClient logIn(RealCluster cluster, int node, String user, String password)
            throws Exception {
        RespClient client = cluster.connect(node);
        RealCluster.awaitValue("the login", () -> client.call("AUTH", user, password), OK);
        return client;
    }

    private static void setUser(RespClient admin, String rules) throws Exception {
        String[] request = ("ACL SETUSER " + rules).split(" ", -1);
        RealCluster.awaitValue(rules, () -> admin.call(request), OK);
    }

    @Test
    void lastSurvivor_servesOnlyOperators_untilItReadsLocally() throws Exception {
        try (RealCluster cluster = start(3, "secret");
                RespClient admin = logIn(cluster, 0, "default", "secret")) {
            setUser(admin, "app on >pw ~* +@all -@dangerous");
            try (RespClient subscriber = logIn(cluster, 0, "app", "pw");
                    RespClient listener = logIn(cluster, 0, "app", "pw");
                    RespClient poller = logIn(cluster, 0, "app", "pw");
                    RespClient writer = logIn(cluster, 0, "app", "pw")) {
                for (RespClient each : new RespClient[] {subscriber, listener, poller}) {
                    assertThat(each.call("READONLY")).isEqualTo(OK);
                }
                subscriber.call("HELLO", "3");
                subscriber.call("ESUB", "orders");
                assertThat(subscriber.readFrame()).contains("subscribe");
                listener.call("SUBSCRIBE", "sierra:all");
                poller.send("XREAD", "BLOCK", "0", "STREAMS", "orders", "0");
                writer.call("MULTI");
                cluster.stop(1);
                cluster.stop(2);

                assertThat(subscriber.readFrame()).contains(ClientPermissions.UNCONFIRMED_USERS);
                assertThat(poller.readFrame()).isEqualTo(UNCONFIRMED);
                assertThat(listener.readUntilKilled()).doesNotContain("event_id");
                assertThat(poller.call("ESCAN", "orders", "-", "+")).isEqualTo(UNCONFIRMED);
                assertThat(writer.call("EXEC")).startsWith("-EXECABORT TRYAGAIN ");
                assertThat(writer.call("PING")).isEqualTo("+PONG\r\n");
            }
            assertServesOnlyOperators(cluster);

            cluster.stop(0);
            cluster.start(0);
            assertServesOnlyOperators(cluster);

            cluster.stop(0);
            cluster.readsLocally = true;
            cluster.start(0);
            try (RespClient app = logIn(cluster, 0, "app", "pw")) {
                assertThat(app.call("ESCAN", "orders", "-", "+")).contains("events");
            }
        }
    }

    private static void assertServesOnlyOperators(RealCluster cluster) throws IOException {
        try (RespClient client = cluster.connect(0)) {
            assertThat(client.call("PING")).startsWith("-NOAUTH ");
            assertThat(client.call("HELLO", "3", "AUTH", "app", "pw")).isEqualTo(UNCONFIRMED);
            assertThat(client.call("AUTH", "new-secret")).isEqualTo(UNCONFIRMED);
            assertThat(client.call("AUTH", "secret")).isEqualTo(OK);
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(client.call("INFO", "cluster")).contains("cluster_state:");
            assertThat(client.call("ERECOVER", "PLAN", "1", "2")).contains("recover");
            assertThat(client.call("READONLY")).isEqualTo(OK);
            assertThat(client.call("ESCAN", "orders", "-", "+")).isEqualTo(UNCONFIRMED);
        }
    }

    @Test
    void operatorWithAReplacedPassword_isLoggedOut_onceTheNodeRejoins() throws Exception {
        try (RealCluster cluster = start(3, "secret");
                RespClient admin = logIn(cluster, 0, "default", "secret")) {
            setUser(admin, "ops on >leaked ~* +@all");
            logIn(cluster, 2, "ops", "leaked").close();
            cluster.stop(2);
            setUser(admin, "ops resetpass >fresh");
            cluster.stop(0);
            cluster.stop(1);
            cluster.start(2);
            try (RespClient thief = logIn(cluster, 2, "ops", "leaked");
                    RespClient operator = logIn(cluster, 2, "default", "secret")) {
                cluster.startAll();

                RealCluster.awaitValue("the reply", () -> operator.call("SLOWLOG", "RESET"), OK);
                assertThat(thief.call("SLOWLOG", "RESET")).startsWith("-NOAUTH ");
            }
        }
    }

    @Test
    void partitionOfUsersIsDown_majorityServesLogins_andItsMinorityChangesNoUser()
            throws Exception {
        try (RealCluster cluster = start(1, "secret")) {
            int holder = holderOfUsers(cluster);
            int second = (holder + 1) % 3;
            int third = (holder + 2) % 3;
            try (RespClient admin = logIn(cluster, holder, "default", "secret")) {
                setUser(admin, "app on >pw ~* +@all -@dangerous");
            }
            logIn(cluster, second, "app", "pw").close();
            logIn(cluster, third, "app", "pw").close();
            cluster.stop(holder);
            cluster.stop(third);
            cluster.stop(second);

            // Alone, this node knows only the voters of its own partitions.
            cluster.start(second);
            try (RespClient admin = logIn(cluster, second, "default", "secret")) {
                assertThat(admin.call("SLOWLOG", "RESET")).isEqualTo(UNCONFIRMED);
                cluster.start(third);
                logIn(cluster, second, "app", "pw").close();
                assertThat(admin.call("ACL", "USERS")).startsWith("-TRYAGAIN ");
                admin.call("READONLY");
                assertThat(admin.call("ACL", "USERS")).contains("app");
            }
            cluster.stop(second);
            cluster.stop(third);

            cluster.start(holder);
            try (RespClient admin = logIn(cluster, holder, "default", "secret")) {
                logIn(cluster, holder, "app", "pw").close();
                assertThat(admin.call("ACL", "DELUSER", "app")).contains("majority");
                admin.call("MULTI");
                admin.call("ACL", "USERS");
                assertThat(admin.call("EXEC")).contains("app");
            }
        }
    }

    /** Waits until all partitions have moved, and returns the node that stores the users. */
    private static int holderOfUsers(RealCluster cluster) throws InterruptedException {
        cluster.awaitPlacement();
        Node node = cluster.node(0);
        int partitionId =
                node.partitioning().partitionOf(SystemStreams.USERS.defaultPartitionKey());
        ClusterStatus status = Objects.requireNonNull(node.cluster()).status();
        return status.partitions().get(partitionId).voters().getFirst();
    }

    @Test
    void storeWithoutLogins_needsNoConfirmation() throws Exception {
        try (RealCluster cluster = start(3, /* password= */ null)) {
            logIn(cluster, 0, "default", "").close();
            cluster.stop(1);
            cluster.stop(2);
            cluster.stop(0);
            cluster.start(0);

            try (RespClient client = cluster.connect(0)) {
                client.call("READONLY");
                assertThat(client.call("ESCAN", "orders", "-", "+")).contains("events");
            }
        }
    }
}
