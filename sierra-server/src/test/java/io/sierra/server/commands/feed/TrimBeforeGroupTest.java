package io.sierra.server.commands.feed;

import static io.sierra.server.commands.feed.GroupRejectionTest.reject;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.LaggingGroupFinder;
import io.sierra.consumers.groups.LaggingGroupFinder.Cause;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that ETRIM keeps the events that a consumer group could miss. */
@IntegrationTest
final class TrimBeforeGroupTest {
    private static final String STOPPED = "No member is running in 'g': ";
    private static final String BEHIND = "The backlog of 'g' is older than half of erase.delay_ms";

    private final GroupConsumer worker = new GroupConsumer("worker");
    private final ManualClock time = new ManualClock();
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

    private void assertRejected(String arguments, String... causes) throws IOException {
        assertThat(trimmer.error((Object[]) ("ETRIM " + arguments).split(" ")))
                .startsWith("UNACKED ")
                .contains(causes)
                .endsWith("add FORCE");
    }

    private void ageTheBacklog() {
        time.advance(Duration.ofMillis(server.node().storeStatus().eraseDelayMillis() * 2 / 3));
    }

    @Test
    void stoppedGroup_keepsItsUnacknowledgedEvents_unlessForced() throws IOException {
        worker.poll(client, "COUNT", 1);
        worker.poll(client, "LEAVE");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart BEFORE 2", STOPPED);
        assertRejected("cart KEEP 0", STOPPED);
        assertRejected("cart ALL", STOPPED);
        assertThat(trim("cart ALL FORCE")).isEqualTo(2);
    }

    @Test
    void runningGroups_permitTheTrimAtOnce_andReceiveTheEvents() throws IOException {
        worker.poll(client, "COUNT", 1);
        client.run("EFEED", "GROUP", "audit", "a", "ACK", "", "COUNT", 1);
        duringPauses.add(() -> {});

        assertThat(trim("cart ALL")).isEqualTo(3);

        assertThat(duringPauses).as("no pause").hasSize(1);
        assertThat(worker.poll(client, "COMPLETE").names())
                .containsExactly("Filled", "CheckedOut", "StreamTrimmed");
    }

    @Test
    void oldBacklog_blocksTheStreams_thatAreNeitherAcknowledgedNorInFlight() throws IOException {
        client.append("begun", "Created");
        client.append("waiting", "Created");
        client.append("begun", "CheckedOut");
        worker.poll(client, "COUNT", 3);
        ageTheBacklog();
        assertThat(worker.poll(client, "COUNT", 1).streams()).containsExactly("begun");

        assertThat(trim("cart ALL")).isEqualTo(3);
        assertThat(trim("begun ALL")).isEqualTo(2);
        assertRejected("waiting ALL", BEHIND);
    }

    @Test
    void stuckWorker_permitsOnlyTheTrimOfTheFirstStreamInItsPage() throws IOException {
        client.append("waiting", "Created");
        assertThat(worker.poll(client).streams()).startsWith("cart").contains("waiting");
        client.run("EGROUP", "g", "EXTEND", "worker", 3_600_000);
        ageTheBacklog();

        assertRejected("waiting ALL", BEHIND);
        assertThat(trim("cart ALL")).isEqualTo(3);
    }

    @Test
    void oldBacklog_permitsTheTrimOfAStream_thatIsHeldOrRetried() throws IOException {
        client.append("retried", "Created");
        List<JsonNode> events = worker.poll(client).events();
        Object[] hold = {"HOLD", events.getFirst().get("partition_id"), "cart", "COUNT", 1};
        Object[] options =
                Stream.of(
                                reject(events.getFirst(), "", "RELEASE"),
                                reject(events.getLast(), "down", "DELAY", 0),
                                hold)
                        .flatMap(Stream::of)
                        .toArray();
        assertThat(worker.poll(client, options).streams()).containsExactly("retried");
        client.append("waiting", "Created");
        ageTheBacklog();

        assertThat(trim("cart ALL")).isEqualTo(3);
        assertThat(trim("retried ALL")).isOne();
        assertRejected("waiting ALL", BEHIND);
    }

    @Test
    void oldBacklog_ofAnotherGroup_blocksTheTrimOfAWorker() throws IOException {
        client.append("begun", "CheckedOut");
        worker.poll(client, "COUNT", 1);
        ageTheBacklog();
        client.run("EFEED", "GROUP", "shipping", "a", "ACK", "");

        assertRejected("begun ALL", BEHIND);
    }

    @Test
    void trim_ignoresEventsThatTheFilterExcludes() throws IOException {
        client.run("EFEED", "GROUP", "orders", "a", "ACK", "", "STREAMPREFIX", "order-", "LEAVE");
        client.run("EFEED", "GROUP", "late", "a", "ACK", "", "FROM", "LATEST", "LEAVE");
        client.run("EGROUP", "unstarted", "MAXDELIVERIES", 5);
        worker.poll(client, "NAMES", 1, "Filled", "LEAVE");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart ALL", STOPPED);
        worker.poll(client, "NAMES", 1, "Filled");
        worker.poll(client, "NAMES", 1, "Filled", "LEAVE");
        assertThat(trim("cart ALL")).isEqualTo(2);
    }

    @Test
    void trim_keepsParkedEvents_untilTheyAreRetried() throws IOException {
        worker.poll(client, reject(worker.poll(client).events().get(1), "failed", "PARK"));

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart KEEP 1", "The stream is parked in 'g': ");
        client.run("EGROUP", "g", "RETRY", "cart");
        assertThat(trim("cart ALL")).isEqualTo(2);
    }

    @Test
    void trim_keepsDelayedEvents_untilTheyAreDue() throws IOException {
        JsonNode event = worker.poll(client).events().getFirst();
        worker.poll(client, reject(event, "failed", "DELAY", 60_000));

        assertRejected("cart ALL", "The stream waits for a retry in 'g': ");
        time.advance(Duration.ofMinutes(1));
        assertThat(trim("cart ALL")).isEqualTo(3);
    }

    @Test
    void runningGroup_keepsItsReceipts_whichNoTrimDelivers() throws IOException {
        client.append("request:1", "RequestCompleted");
        worker.poll(client, "COUNT", 1);

        assertRejected("request:1 ALL", "Events are unacknowledged in 'g', and receipts");
    }

    @Test
    void runningGroup_blocksTheTrim_untilEveryNodeDeliversTrims() throws Exception {
        worker.poll(client, "COUNT", 1);
        InvocationHandler handler =
                (_, method, arguments) ->
                        method.getName().equals("deliversTrims")
                                ? false
                                : method.invoke(server.node(), arguments);
        StreamId cart = StreamId.of("cart");

        try (GroupManager groups = new GroupManager(proxyOf(handler))) {
            assertThat(groups.newLaggingGroupFinder(cart, cart.defaultPartitionKey()).find(2))
                    .containsExactly(new LaggingGroup("g", Cause.OLD_RELEASE));
        }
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
        assertRejected("cart KEEP 1", "The filter of 'g' is rolled back");
    }

    @Test
    void trimKeep_waitsForTheGroup_andKeepsNewerEvents() throws IOException {
        worker.poll(client);
        duringPauses.add(() -> client.append("cart", "Reopened"));
        duringPauses.add(() -> worker.poll(client, "LEAVE"));
        client.run("XGROUP", "CREATE", "cart", "jobs", 0);
        duringPauses.add(() -> client.run("XGROUP", "DESTROY", "cart", "jobs"));

        assertThat(trim("cart KEEP 0")).isEqualTo(3);
    }

    @Test
    void trimAll_alsoWaitsForEventsThatAreAppendedMeanwhile() throws IOException {
        worker.poll(client);
        duringPauses.add(() -> client.append("cart", "Reopened"));
        duringPauses.add(() -> worker.poll(client, "LEAVE"));
        client.run("XGROUP", "CREATE", "cart", "jobs", 0);
        duringPauses.add(() -> client.run("XGROUP", "DESTROY", "cart", "jobs"));

        assertRejected("cart ALL", STOPPED);
    }

    @Test
    void wait_includesTheFirstCheck() throws IOException {
        worker.poll(client, "COUNT", 1);
        worker.poll(client, "LEAVE");
        duringPauses.add(() -> {});
        isSlow.set(true);

        assertRejected("cart ALL", STOPPED);
        assertThat(duringPauses).as("no pause").hasSize(1);
    }

    @Test
    void laterLookups_reloadOnlyTheLaggingGroups() throws GroupException, IOException {
        client.run("EFEED", "GROUP", "orders", "a", "ACK", "", "STREAMPREFIX", "order-");
        client.run("EFEED", "GROUP", "returns", "a", "ACK", "", "NAMES", 1, "Returned", "LEAVE");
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
        return proxyOf(handler);
    }

    private static Node proxyOf(InvocationHandler handler) {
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
        assertThat(trim("invoice-1 ALL")).isOne();
        assertRejected(
                "order-1 ALL", "The filter of 'g' was changed without a higher FILTERVERSION");

        worker.poll(client, "STREAMPREFIX", "invoice-", "BLOCK", 30_000);
        worker.poll(client, "STREAMPREFIX", "invoice-");
        assertThat(trim("order-1 ALL")).isOne();
    }

    @Test
    void lostState_isNamedAsTheCause_untilTheGroupIsDeleted() throws IOException {
        StreamId state = GroupManager.stateStreamOf("g");
        server.appendUnchecked(
                state.toString(), state.defaultPartitionKey(), "GroupChanged", "{\"after\":7}");

        assertRejected("cart ALL", "The state of 'g' is lost or too large to load");

        client.run("EGROUP", "g", "DELETE");
        assertThat(trim("cart ALL")).isEqualTo(3);
    }

    @Test
    void groupWithoutAFirstMember_needsEventsOnceItHasAStart() throws IOException {
        client.run("EGROUP", "g", "MAXDELIVERIES", 5);
        assertThat(trim("cart KEEP 2")).isOne();

        client.run("EGROUP", "g", "FROM", 0);
        assertRejected("cart KEEP 1", STOPPED);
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
        assertRejected("cart KEEP 2", "pending in 'jobs': ");

        client.run("XREADGROUP", "GROUP", "jobs", "a", "COUNT", 1, "NOACK", "STREAMS", "cart", ">");
        client.run("XREADGROUP", "GROUP", "jobs", "a", "STREAMS", "cart", ">");

        assertThat(trim("cart KEEP 2")).isOne();
        assertRejected("cart ALL", "pending in 'jobs': ");
    }

    @Test
    void error_namesOnlyTheGroupsThatTheUserMaySee() throws IOException {
        worker.poll(client, "LEAVE");
        client.run("EFEED", "GROUP", "other", "a", "ACK", "", "LEAVE");
        client.run("XGROUP", "CREATE", "cart", "jobs", 0);
        assertRejected("cart ALL", "running in 'g', 'other': ", "pending in 'jobs': ");

        client.run("ACL", "SETUSER", "owner", "on", ">secret", "~cart*", "~$group-g", "+@all");
        client.run("ACL", "SETUSER", "writer", "on", ">secret", "%W~cart*", "+@all");

        trimmer.run("AUTH", "owner", "secret");
        assertRejected("cart ALL", "running in 'g' and 1 more: ", "pending in 'jobs': ");
        trimmer.run("AUTH", "writer", "secret");
        assertRejected(
                "cart ALL",
                "running in 2 groups that this user may not see",
                "pending in a group that this user may not see");
    }
}
