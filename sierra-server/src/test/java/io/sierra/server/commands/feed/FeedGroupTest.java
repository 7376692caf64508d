package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupConsumer.appendStreams;
import static io.sierra.server.commands.feed.GroupConsumer.awaitMembers;
import static io.sierra.server.commands.feed.GroupConsumer.group;
import static io.sierra.server.commands.feed.GroupConsumer.members;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.feed.GroupAckToken;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests EFEED with GROUP and with NAME against a single node. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class FeedGroupTest {
    private static final String KEY = "7e124fe8-fe28-5398-bb95-53973100148f";

    private final GroupConsumer a = new GroupConsumer("a");
    private final GroupConsumer b = new GroupConsumer("b");

    private @TempDir Path directory;
    private RealServer server;
    private FeedClient client;

    @BeforeEach
    void start() throws IOException {
        open(directory.resolve("store"), _ -> {});
    }

    private void open(Path data, Consumer<TestServer.Settings> change) throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(8, 1).withSegmentSizeBytes(1 << 20);
        server = RealServer.with(store, Files.createDirectories(data), change);
        client = connect();
    }

    private FeedClient connect() throws IOException {
        return new FeedClient(server.connect());
    }

    private void restart(Consumer<TestServer.Settings> change) throws IOException {
        stop();
        open(directory.resolve("store"), change);
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void ack_worksOnAnyConnection_andAPollWithoutItRedelivers() throws IOException {
        List<String> streams = appendStreams(client, "s", 9);

        assertThat(a.poll(client, "COUNT", 3).streams()).isEqualTo(streams.subList(0, 3));
        String first = a.token;
        try (FeedClient other = connect()) {
            assertThat(a.poll(other, "COUNT", 3).streams()).isEqualTo(streams.subList(3, 6));
        }
        a.token = first; // the reply was lost
        assertThat(a.poll(client, "COUNT", 3).streams()).isEqualTo(streams.subList(3, 6));
        a.token = ""; // the consumer has restarted
        assertThat(a.drain(client)).isEqualTo(streams.subList(3, 9));
        assertThat(members(client)).containsExactly("a:8");
    }

    @Test
    void from_appliesOnlyToANewGroup() throws Exception {
        client.append("old", "E");
        assertThat(a.poll(client, "FROM", "LATEST").events()).isEmpty();
        a.poll(client, "LEAVE");
        client.append("new", "E");

        assertThat(b.poll(client, "FROM", "START", "BLOCK", 30_000).streams())
                .containsExactly("new");
    }

    @Test
    void checkpoints_areStoredOnLeaveAndOnShutdown() throws Exception {
        List<String> streams = appendStreams(client, "s", 6);
        a.poll(client, "COUNT", 2);
        assertThat(a.poll(client, "LEAVE").events()).isEmpty();
        awaitMembers(client);
        assertThat(b.poll(client, "COUNT", 2).streams()).isEqualTo(streams.subList(2, 4));
        b.poll(client, "COUNT", 1);

        restart(_ -> {});

        assertThat(b.drain(client)).isEqualTo(streams.subList(4, 6)); // its token has no effect
    }

    @Test
    void blockedPoll_givesUpAndTakesOverPartitions_besideASubscriberOfTheSameName()
            throws Exception {
        a.drain(client);
        try (FeedClient polling = connect()) {
            polling.send(a.command("BLOCK", 30_000));
            List<String> streams;
            Set<String> polled = new HashSet<>();
            try (FeedClient subscriber = connect()) {
                subscriber.run("CLIENT", "SETNAME", "a");
                subscriber.run("EPSUB", "*", "WITH", "GROUP", "g");
                awaitMembers(client, "a:4", "a:4");
                streams = appendStreams(client, "s", 20);
                polled.addAll(a.receive(polling).streams());
                polled.addAll(a.drain(polling));
                assertThat(polled).isNotEmpty().hasSizeLessThan(streams.size());
                polling.send(a.command("BLOCK", 30_000));
            }

            assertThat(a.receive(polling).streams())
                    .isEqualTo(streams.stream().filter(id -> !polled.contains(id)).toList());
        }
    }

    @Test
    void newMember_isNotCaughtUp_untilTheOwnerHasAcknowledged() throws Exception {
        appendStreams(client, "s", 40);
        assertThat(a.poll(client).events()).hasSize(40);

        Page waiting = b.poll(client);
        assertThat(waiting.events()).isEmpty();
        assertThat(waiting.isCaughtUp()).isFalse();
        assertThat(a.drain(client)).isEmpty();
        assertThat(b.drain(client)).isEmpty();
        assertThat(members(client)).containsExactly("a:4", "b:4");
    }

    @Test
    void silentMember_timesOut_andItsLateAckMovesTheCheckpoints() throws Exception {
        restart(settings -> settings.memberTimeoutMillis = 200);
        List<String> streams = appendStreams(client, "s", 40);
        a.poll(client);

        // The blocked poll outlasts the timeout, and counts as alive.
        assertThat(b.poll(client, "BLOCK", 30_000).streams()).isEqualTo(streams);
        assertThat(group(client).get("last_timeout").get("client").text()).isEqualTo("a");

        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void lateAck_hasNoEffect_afterResetDeletionOrFilterChange_orWithAnotherHash() throws Exception {
        List<String> streams = appendStreams(client, "s", 5);
        for (String change : List.of("reset", "delete", "filter", "hash", "none")) {
            assertThat(a.poll(client, "BLOCK", 30_000).streams()).isEqualTo(streams);
            new GroupConsumer("a").poll(client, "LEAVE");
            awaitMembers(client);
            switch (change) {
                case "reset" -> client.run("EGROUP", "g", "FROM", 0);
                case "delete" -> client.run("EGROUP", "g", "DELETE");
                case "filter" -> {
                    b.poll(client, "NAMES", 1, "X", "LEAVE");
                    awaitMembers(client);
                    b.poll(client, "LEAVE");
                    awaitMembers(client);
                }
                case "hash" ->
                        a.token = withOtherHashes(GroupAckToken.decode(a.token.getBytes(UTF_8)));
                default -> assertThat(a.drain(client)).isEmpty();
            }
        }
    }

    private static String withOtherHashes(GroupAckToken token) {
        List<GroupAckToken.Checkpoint> changed =
                token.checkpoints().stream()
                        .map(each ->
                                new GroupAckToken.Checkpoint(
                                        each.partitionId(), each.next(), 0, 0, ~each.hash()))
                        .toList();
        return new GroupAckToken(
                        token.scope(),
                        token.member(),
                        token.generation(),
                        token.cursor(),
                        token.incarnation(),
                        changed,
                        token.streams(),
                        token.pace())
                .encode();
    }

    @Test
    void lateAck_alsoAdvancesTheNewOwner() throws Exception {
        appendStreams(client, "s", 40);
        a.poll(client);
        new GroupConsumer("a").poll(client, "LEAVE");
        awaitMembers(client);
        b.poll(client, "COUNT", 1);

        a.poll(client, "LEAVE");
        a.poll(client, "LEAVE"); // the group has sent its assignments before the next join
        awaitMembers(client, "b:8");

        assertThat(b.drain(client)).isEmpty();
    }

    @Test
    void extendedMember_outlivesTheTimeout_andThenMakesWayForAnotherFilter() throws Exception {
        restart(settings -> settings.memberTimeoutMillis = 200);
        client.append("s", "A", "B");
        do {
            a.token = "";
            a.poll(client, "COUNT", 1);
        } while (client.run("EGROUP", "g", "EXTEND", "a", 60_000).number() == 0);
        new GroupConsumer("idle").poll(client);
        awaitMembers(client, "a:8");
        assertThat(client.error(b.command("NAMES", 2, "A", "B"))).contains("must use the same");

        assertThat(group(client).get("members").elements().getFirst().map()).containsKey("hang");

        client.run("EGROUP", "g", "EXTEND", "a", 0);
        awaitMembers(client);

        assertThat(client.run("EGROUP", "g", "EXTEND", "a", 1).number()).isZero();
        assertThat(b.poll(client, "NAMES", 2, "A", "B").names()).containsExactly("A", "B");
    }

    @Test
    void deliveryLimit_canPrecedeTheFirstMember_andDelaysRedelivery() throws IOException {
        client.append("old", "E");
        client.run("EGROUP", "g", "MAXDELIVERIES", 3, "BACKOFF", 60_000);
        assertThat(group(client).get("lag").number()).isZero();
        assertThat(a.poll(client, "FROM", "LATEST").events()).isEmpty();
        client.append("new", "E");
        assertThat(a.poll(client).streams()).containsExactly("new");

        for (int i = 0; i < 5; i++) {
            a.token = "";
            Page paused = a.poll(client, "FROM", "LATEST");
            assertThat(paused.events()).isEmpty();
            assertThat(paused.isCaughtUp()).isFalse();
        }
        client.run("EGROUP", "g", "MAXDELIVERIES", 3, "BACKOFF", 0);
        assertThat(a.poll(client, "BLOCK", 30_000).streams()).containsExactly("new");
    }

    @Test
    void higherFilterVersion_takesOverAtTheCheckpoints_andKeepsOlderReleasesOut() throws Exception {
        client.append("s", "A", "A", "B", "C");
        Object[] old = {"NAMES", 1, "A", "FILTERVERSION", 1, "COUNT", 1};
        a.poll(client, old);
        a.poll(client, old);

        assertThat(b.poll(client, "NAMES", 2, "A", "B", "FILTERVERSION", 2, "COUNT", 1).events())
                .extracting(event -> event.get("stream_version").asInt())
                .containsExactly(1);
        assertThat(client.error(new GroupConsumer("c").command(old)))
                .endsWith("FILTERVERSION above 2");
        assertThat(members(client)).containsExactly("b:8");
        assertThat(client.error(b.command("FILTERVERSION", 2)))
                .contains("another group, consumer or filter");
        assertThat(b.poll(client, "FILTERVERSION", 3).names()).containsExactly("B", "C");
    }

    @Test
    void erasures_arePartOfTheFilter_andAStartByTimeReportsExpiredEvents() throws IOException {
        client.append("s", "A", "B");
        client.run("ETRIM", "s", "KEEP", 1);
        Object[] options = {
            "STREAMPREFIX", "s", "ERASURES", "FROM", "TIME", "1970-01-01T00:00:00.001Z"
        };

        Page page = a.poll(client, options);

        assertThat(page.names()).containsExactly("B", "StreamTrimmed");
        assertThat(page.isExpired()).isTrue();
        assertThat(a.poll(client, options).isExpired()).isFalse();
        assertThat(client.error(b.command("STREAMPREFIX", "s"))).contains("with ERASURES");
    }

    @Test
    void idleMember_expires_butABlockedMemberDoesNot() throws Exception {
        restart(settings -> settings.memberTimeoutMillis = 200);
        try (FeedClient polling = connect()) {
            a.poll(polling);
            polling.send(a.command("BLOCK", 30_000));
            b.poll(client);

            awaitMembers(client, "a:8");

            assertThat(client.run("ESUBS").elements())
                    .extracting(entry -> entry.get("name").text())
                    .containsExactly("a");
        }
    }

    @Test
    void reset_invalidatesEarlierTokens() throws IOException {
        List<String> streams = appendStreams(client, "s", 5);
        a.poll(client);
        String stale = a.token;

        client.run("EGROUP", "g", "FROM", 0);
        assertThat(a.poll(client, "BLOCK", 30_000).streams()).isEqualTo(streams);
        a.token = stale;

        assertThat(a.drain(client)).isEqualTo(streams);
    }

    @Test
    void tokenOfAnotherHistory_acknowledgesNothing() throws IOException {
        appendStreams(client, "s", 5);
        a.poll(client);
        stop();
        open(directory.resolve("restored"), _ -> {});
        List<String> streams = appendStreams(client, "s", 5);
        new GroupConsumer("a").poll(client);

        assertThat(a.drain(client)).isEqualTo(streams);
    }

    @Test
    void poisonEvent_isIsolatedAndParked_thenRetried() throws Exception {
        a.drain(client);
        client.run("EGROUP", "g", "MAXDELIVERIES", 2, "BACKOFF", 0);
        for (String event : List.of("x:X0", "ü:Poison", "x:X1", "ü:U1", "x:X2")) {
            client.run("EAPPEND", event.substring(0, 1), event.substring(2), "PARTITION_KEY", KEY);
        }

        List<List<String>> pages = new ArrayList<>();
        while (pages.isEmpty() || !pages.getLast().contains("X2") || pages.size() == 1) {
            pages.add(a.poll(client, "BLOCK", 30_000).names());
            if (pages.getLast().contains("Poison")) {
                a.token = "";
            }
        }

        assertThat(pages)
                .hasToString("[[X0, Poison, X1, U1, X2], [X0], [Poison], [Poison], [X1], [X2]]");
        assertThat(client.run("EGROUP", "g", "RETRY", "ü").number()).isEqualTo(1);
        assertThat(a.poll(client, "BLOCK", 30_000).names()).containsExactly("Poison");
        assertThat(a.poll(client).names()).containsExactly("U1");
        assertThat(a.drain(client)).isEmpty();
    }

    @Test
    void secondPollOfAConsumer_failsTheFirst() throws Exception {
        a.drain(client);
        try (FeedClient polling = connect()) {
            polling.send(a.command("BLOCK", 30_000));
            while (!client.run("INFO", "clients").text().contains("blocked_clients:1")) {
                Thread.sleep(5);
            }

            a.poll(client);

            assertThat(polling.receive().text()).startsWith("TRYAGAIN consumer 'a'");
        }
    }

    @Test
    void filter_mustMatchTheOtherMembers() throws IOException {
        client.append("s", "A", "B");
        a.poll(client, "NAMES", 1, "A");

        assertThat(client.error(b.command())).contains("must use the same NAMES");
        assertThat(client.error(a.command())).contains("another group, consumer or filter");
        a.token = "";
        assertThat(a.poll(client, "NAMES", 1, "B").names()).containsExactly("B");
        a.token = "";
        assertThat(a.poll(client, "STREAMPREFIX", "$group-").events()).isEmpty();
    }

    @Test
    void invalidArguments_areRejected() throws IOException {
        a.poll(client);
        b.token = a.token;

        assertThat(client.error(b.command())).contains("another group, consumer or filter");
        assertThat(client.error("EFEED", "AFTER", a.token)).contains("another command");
        for (String token : List.of(client.poll("").token(), a.token.substring(4), "!")) {
            b.token = token;
            assertThat(client.error(b.command())).contains("not from EFEED GROUP");
        }
        assertThat(client.error("EFEED", "ACK", "")).contains("need GROUP");
        assertThat(client.error(a.command("AFTER", ""))).contains("cannot be combined");
        assertThat(client.error(a.command("NAME", "n"))).contains("cannot be combined");
        assertThat(client.error("EFEED", "GROUP", "g")).contains("consumer name");
        for (String name : List.of("", "a\nb", "ü".repeat(128))) {
            assertThat(client.error("EFEED", "NAME", name)).contains("1 to 255 bytes");
            assertThat(client.error("EFEED", "GROUP", "g", name)).contains("1 to 255 bytes");
        }
    }

    @Test
    void member_needsThePermissionsOfASubscriber() throws IOException {
        client.append("order-1", "E");
        client.run("ACL", "SETUSER", "reader", "on", ">pw", "+@all", "%R~*");
        client.run("ACL", "SETUSER", "worker", "on", ">pw", "+@all", "%R~order-*", "~$group-g");

        client.run("AUTH", "reader", "pw");
        assertThat(client.error(a.command())).startsWith("NOPERM");
        client.run("AUTH", "worker", "pw");
        assertThat(client.error(a.command())).startsWith("NOPERM");
        assertThat(a.poll(client, "STREAMPREFIX", "order-").streams()).containsExactly("order-1");
    }

    @Test
    void newConsumers_areRejectedWhenTheBudgetIsUsed() throws Exception {
        restart(settings -> {
            settings.memoryBytes = 16 << 20;
            settings.pageBytes = 4 << 20;
        });
        a.poll(client);
        RespReply reply;
        int count = 0;
        do {
            reply = client.call("EFEED", "GROUP", "g", "c" + count++);
        } while (!reply.isError() && count < 100);

        assertThat(reply.text()).startsWith("OOM not enough memory for another member");
        assertThat(a.poll(client).events()).isEmpty();
    }

    @Test
    void esubs_listsMembersAndNamedPollers_withTheirUnconfirmedEvents() throws IOException {
        appendStreams(client, "s", 5);
        client.poll(client.poll("", "NAME", "index", "COUNT", 2).token(), "NAME", "index");
        client.poll("");

        RespReply named = client.run("ESUBS").elements().getFirst();
        assertThat(named.get("name").text()).isEqualTo("index");
        assertThat(named.get("lag").number()).isEqualTo(3);
        assertThat(named.get("sent").number()).isEqualTo(5);
        assertThat(named.map()).containsKey("idle_ms").doesNotContainKey("group");

        a.poll(client, "COUNT", 4);
        a.poll(client);
        List<RespReply> entries = client.run("ESUBS").elements();
        assertThat(entries).hasSize(2);
        RespReply member = entries.getFirst();
        assertThat(member.get("group").text()).isEqualTo("g");
        assertThat(member.get("partitions").number()).isEqualTo(8);
        assertThat(member.get("acknowledged").number()).isEqualTo(4);
        assertThat(member.get("lag").number()).isBetween(1L, 2L); // with the group's own event
    }
}
