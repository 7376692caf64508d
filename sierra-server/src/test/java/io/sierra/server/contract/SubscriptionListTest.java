package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests ESUBS, which lists subscriptions and their positions. */
@Timeout(60)
@IntegrationTest
class SubscriptionListTest extends AbstractServerTest<RealServer> {
    private RespClient consumer;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < 5; i++) {
            client.call("EAPPEND", "order-1", "E");
        }
        consumer = server.connect();
        consumer.call("HELLO", "3", "SETNAME", "mailer");
    }

    @AfterEach
    void leave() throws IOException {
        consumer.close();
    }

    private List<RespReply> list(RespClient by, String... options) throws IOException {
        return RespReply.parse(by.call(words(options))).elements();
    }

    private static String[] words(String... options) {
        String[] words = new String[options.length + 1];
        words[0] = "ESUBS";
        System.arraycopy(options, 0, words, 1, options.length);
        return words;
    }

    /** Subscribes, reads the confirmation and the events, and returns the subscription id. */
    private String follow(int events, String... command) throws IOException {
        String id = consumer.call(command).substring(1, 37);
        for (int i = 0; i <= events; i++) {
            assertThat(consumer.readFrame()).startsWith(">");
        }
        return id;
    }

    @Test
    void streamSubscription_reportsPositionLagAndWindow() throws IOException {
        String id = follow(2, "ESUB", "order-1", "FROM", "0", "WINDOW", "2");

        RespReply full = list(client).getFirst();
        assertThat(full.get("subscription_id").string()).isEqualTo(id);
        assertThat(full.get("name").string()).isEqualTo("mailer");
        assertThat(full.get("address").string()).startsWith("127.0.0.1:");
        assertThat(full.get("streams").number()).isEqualTo(1);
        assertThat(full.get("sent").number()).isEqualTo(2);
        assertThat(full.get("acknowledged").number()).isZero();
        assertThat(full.get("window").number()).isEqualTo(2);
        assertThat(full.get("lag").number()).isEqualTo(3);
        RespReply position = full.get("positions").elements().getFirst();
        assertThat(position.get("stream_id").string()).isEqualTo("order-1");
        assertThat(position.get("next").number()).isEqualTo(2);
        assertThat(position.get("end").number()).isEqualTo(5);

        client.call("EACK", id, "0");
        assertThat(consumer.readFrame()).startsWith(">");
        RespReply further = list(client).getFirst();
        assertThat(further.get("acknowledged").number()).isEqualTo(1);
        assertThat(further.get("lag").number()).isEqualTo(2);

        client.call("EUNSUB", id);
        assertThat(list(client)).isEmpty();
    }

    @Test
    void partitionSubscription_listsTheLargestLagFirst() throws IOException {
        follow(1, "EPSUB", "*", "FROM", "0", "WINDOW", "1");

        RespReply found = list(client, "POSITIONS", "2").getFirst();

        assertThat(found.get("lag").number()).isEqualTo(4);
        assertThat(found.get("partitions").number()).isGreaterThan(2);
        List<RespReply> positions = found.get("positions").elements();
        assertThat(positions).hasSize(2);
        assertThat(positions.getFirst().get("next").number()).isEqualTo(1);
        assertThat(positions.getFirst().get("end").number()).isEqualTo(5);
        assertThat(positions.getLast().get("end").number()).isZero();
    }

    @Test
    void channelSubscription_hasNoWindow() throws IOException {
        consumer.call("SUBSCRIBE", "sierra:stream:order-1");

        RespReply found = list(client).getFirst();

        assertThat(found.get("window").isNull()).isTrue();
        assertThat(found.get("lag").number()).isZero();
    }

    @Test
    void subscriptionToHiddenStream_isNotRevealed() throws IOException {
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~user-*", "+@all");
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "~*", "+@read");
        follow(0, "ESUB", "order-1");
        follow(0, "ESUB", "user-1");

        try (RespClient alice = server.connect();
                RespClient bob = server.connect()) {
            alice.call("AUTH", "alice", "");
            bob.call("AUTH", "bob", "");

            assertThat(list(client)).hasSize(2);
            assertThat(list(alice)).hasSize(1);
            assertThat(bob.call("ESUBS")).startsWith("-NOPERM");

            bob.call("HELLO", "3", "AUTH", "alice", "");
            assertThat(bob.call("ESUB", "order-2")).startsWith("-NOPERM");
            assertThat(list(client)).hasSize(2);
            assertThat(list(alice)).hasSize(1);
        }
    }

    @Test
    void unknownArguments_areRejected() throws IOException {
        assertThat(client.call("ESUBS", "order-1")).contains("expected ESUBS [POSITIONS n]");
        assertThat(client.call("ESUBS", "POSITIONS", "-1"))
                .contains("POSITIONS must be a non-negative integer");
    }
}
