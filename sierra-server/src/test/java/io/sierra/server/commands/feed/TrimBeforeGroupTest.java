package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.LaggingGroupFinder;
import io.sierra.consumers.groups.LaggingGroupFinder.LaggingGroup;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.testing.ManualClock;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that ETRIM keeps the events that a consumer group has yet to acknowledge. */
@IntegrationTest
final class TrimBeforeGroupTest {
    private final GroupConsumer worker = new GroupConsumer("worker");
    private final Queue<Step> duringPauses = new ConcurrentLinkedQueue<>();

    /** If set, a second passes whenever the clock is read. */
    private final AtomicBoolean isSlow = new AtomicBoolean();

    private RealServer server;
    private FeedClient client;
    private FeedClient trimmer;

    private interface Step {
        void run() throws IOException;
    }

    /** Runs a step instead of sleeping. No time passes otherwise, so no checkpoint becomes due. */
    private final class ScriptedClock implements ConsumerClock {
        private final ManualClock time = new ManualClock();

        @Override
        public long nanoTime() {
            if (isSlow.get()) {
                time.advance(Duration.ofSeconds(1));
            }
            return time.nanoTime();
        }

        @Override
        public long millis() {
            return time.millis();
        }

        @Override
        public void sleep(Duration duration) {
            Step step = duringPauses.poll();
            try {
                if (step != null) {
                    step.run();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            time.advance(duration);
        }
    }

    @BeforeEach
    void start() throws IOException {
        server = new RealServer(settings -> settings.consumerClock = new ScriptedClock());
        client = new FeedClient(server.connect());
        trimmer = new FeedClient(server.connect());
        client.append("cart", "Created", "Filled", "CheckedOut");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        trimmer.close();
        server.close();
    }

    private long trim(String arguments) throws IOException {
        return trimmer.run((Object[]) ("ETRIM " + arguments).split(" ")).get("events").number();
    }

    private void assertRejected(String arguments, String groups) throws IOException {
        assertThat(trimmer.error((Object[]) ("ETRIM " + arguments).split(" ")))
                .startsWith("UNACKED ")
                .contains(": " + groups + ". Try again");
    }

    @Test
    void trim_removesOnlyAcknowledgedEvents_unlessForced() throws IOException {
        worker.poll(client, "COUNT", 1);
        worker.poll(client, "COUNT", 1);

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart BEFORE 2", "'g'");
        assertRejected("cart KEEP 0", "'g'");
        assertRejected("cart ALL", "'g'");
        assertThat(trim("cart ALL FORCE")).isEqualTo(2);
    }

    @Test
    void trim_ignoresEventsThatTheFilterExcludes() throws IOException {
        client.run("EFEED", "GROUP", "orders", "a", "ACK", "", "STREAMPREFIX", "order-");
        client.run("EFEED", "GROUP", "late", "a", "ACK", "", "FROM", "LATEST");
        client.run("EGROUP", "unstarted", "MAXDELIVERIES", 5);
        worker.poll(client, "NAMES", 1, "Filled");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart ALL", "'g'");
        worker.poll(client, "NAMES", 1, "Filled", "LEAVE");
        assertThat(trim("cart ALL")).isEqualTo(2);
    }

    @Test
    void trim_keepsParkedEvents_untilTheGroupIsDeleted() throws IOException {
        worker.poll(client, reject(worker.poll(client).events().get(1), "failed", "PARK"));
        worker.poll(client, "LEAVE");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart KEEP 1", "'g'");
        client.run("EGROUP", "g", "DELETE");
        assertThat(trim("cart ALL")).isEqualTo(2);
    }

    @Test
    void trim_keepsTheEventsOfAFilterThatWasRolledBack() throws IOException {
        worker.poll(client, "FILTERVERSION", 2, "COUNT", 1);
        worker.token = "";
        worker.poll(client, "FILTERVERSION", 2, "LEAVE");
        worker.token = "";
        worker.poll(client, "FILTERVERSION", 1, "NAMES", 1, "Created");
        worker.poll(client, "FILTERVERSION", 1, "NAMES", 1, "Created");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart KEEP 1", "'g'");
    }

    @Test
    void trimKeep_waitsForTheGroup_andKeepsNewerEvents() throws IOException {
        worker.poll(client);
        duringPauses.add(() -> client.append("cart", "Reopened"));
        duringPauses.add(() -> worker.poll(client));

        assertThat(trim("cart KEEP 0")).isEqualTo(3);
    }

    @Test
    void trimAll_alsoWaitsForEventsThatAreAppendedMeanwhile() throws IOException {
        worker.poll(client);
        duringPauses.add(() -> client.append("cart", "Reopened"));
        duringPauses.add(() -> worker.poll(client));

        assertRejected("cart ALL", "'g'");
    }

    @Test
    void wait_includesTheFirstCheck() throws IOException {
        worker.poll(client, "COUNT", 1);
        worker.poll(client, "LEAVE");
        duringPauses.add(() -> {});
        isSlow.set(true);

        assertRejected("cart ALL", "'g'");
        assertThat(duringPauses).as("no pause").hasSize(1);
    }

    @Test
    void laterLookups_reloadOnlyTheLaggingGroups() throws GroupException, IOException {
        client.run("EFEED", "GROUP", "orders", "a", "ACK", "", "STREAMPREFIX", "order-");
        client.run("EFEED", "GROUP", "returns", "a", "ACK", "", "NAMES", 1, "Returned");
        StreamId cart = StreamId.of("cart");
        List<int[]> barriers = new ArrayList<>();
        try (GroupManager groups = new GroupManager(nodeThatRecords(barriers))) {
            LaggingGroupFinder finder =
                    groups.newLaggingGroupFinder(cart, cart.defaultPartitionKey());
            assertThat(finder.find(2)).isEmpty();
            barriers.clear();

            client.append("cart", "Reopened");
            assertThat(finder.find(3)).isEmpty();
            assertThat(barriers).as("a deletion that is retried after a conflict").isEmpty();

            client.append("cart", "Returned");
            assertThat(finder.find(4)).extracting(LaggingGroup::name).containsExactly("returns");
            assertThat(barriers).singleElement().satisfies(ids -> assertThat(ids).hasSize(1));
        }
    }

    private Node nodeThatRecords(List<int[]> barriers) {
        InvocationHandler handler =
                (_, method, arguments) -> {
                    if (method.getName().equals("readBarrier")) {
                        barriers.add((int[]) arguments[0]);
                    }
                    return method.invoke(server.node(), arguments);
                };
        return (Node)
                Proxy.newProxyInstance(
                        Node.class.getClassLoader(), new Class<?>[] {Node.class}, handler);
    }

    @Test
    void filterOnTrial_keepsTheEventsOfTheReplacedFilter_untilAMemberAcknowledges()
            throws IOException {
        for (String prefix : List.of("order-", "mistyped-", "invoice-")) {
            worker.token = "";
            worker.poll(client, "STREAMPREFIX", prefix);
        }
        client.append("order-1", "Placed");
        client.append("invoice-1", "Sent");

        assertThat(trim("cart ALL")).isEqualTo(3);
        assertThat(trimmer.error("ETRIM", "invoice-1", "ALL")).startsWith("UNACKED ");
        assertThat(trimmer.error("ETRIM", "order-1", "ALL"))
                .startsWith("UNACKED the consumer group 'g' may need the events")
                .contains("FILTERVERSION. Run a member until it acknowledges an event");

        worker.poll(client, "STREAMPREFIX", "invoice-", "BLOCK", 30_000);
        worker.poll(client, "STREAMPREFIX", "invoice-");
        assertThat(trim("order-1 ALL")).isOne();
    }

    @Test
    void lostState_isNamedAsTheCause_untilTheGroupIsDeleted() throws IOException {
        StreamId state = GroupManager.stateStreamOf("g");
        server.appendUnchecked(
                state.toString(), state.defaultPartitionKey(), "GroupChanged", "{\"after\":7}");

        assertThat(trimmer.error("ETRIM", "cart", "ALL"))
                .startsWith("UNACKED the consumer group 'g' may need the events")
                .contains("is lost or too large to load. Delete the group with EGROUP");

        client.run("EGROUP", "g", "DELETE");
        assertThat(trim("cart ALL")).isEqualTo(3);
    }

    @Test
    void groupWithoutAFirstMember_needsEventsOnceItHasAStart() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 5);
        assertThat(trim("cart KEEP 2")).isOne();

        client.run("EGROUP", "g", "FROM", 0);
        assertRejected("cart KEEP 1", "'g'");
    }

    @Test
    void trim_ofSnapshotsAndCheckpoints_neverWaits() throws IOException {
        client.append("cart~", "Snapshot", "Snapshot");
        client.append("$processor-p", "ProcessorChanged", "ProcessorChanged");
        worker.poll(client, "COUNT", 1);

        assertThat(trim("cart~ KEEP 1")).isOne();
        assertThat(trim("$processor-p BEFORE 1")).isOne();
    }

    @Test
    void trim_keepsPendingAndUndeliveredRedisEntries() throws IOException {
        client.run("XGROUP", "CREATE", "cart", "jobs", 0);
        client.run("XGROUP", "CREATE", "cart", "late", "$");
        assertRejected("cart KEEP 2", "'jobs'");

        client.run("XREADGROUP", "GROUP", "jobs", "a", "COUNT", 1, "NOACK", "STREAMS", "cart", ">");
        client.run("XREADGROUP", "GROUP", "jobs", "a", "STREAMS", "cart", ">");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart ALL", "'jobs'");
    }

    @Test
    void error_namesOnlyTheGroupsThatTheUserMaySee() throws IOException {
        worker.poll(client);
        client.run("XGROUP", "CREATE", "cart", "jobs", 0);
        assertRejected("cart ALL", "'g', 'jobs'");

        client.run("ACL", "SETUSER", "owner", "on", ">secret", "~cart*", "+@all");
        client.run("ACL", "SETUSER", "writer", "on", ">secret", "%W~cart*", "+@all");

        trimmer.run("AUTH", "owner", "secret");
        assertRejected("cart ALL", "'jobs' and 1 more");
        trimmer.run("AUTH", "writer", "secret");
        assertRejected("cart ALL", "2 that this user may not see");
    }
}
