package io.sierra.server.contract;

import static io.sierra.server.contract.StreamConsumerClient.idOf;
import static io.sierra.server.contract.StreamConsumerClient.idsIn;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests consumer groups at the limit of the state budget, which is 512 KB unless stated. */
@SystemTest
final class StreamGroupMemoryTest {
    private static final long SMALL = 1 << 20;
    private static final long LARGE = 64 << 20;
    private static final String LIMIT =
            "server state is limited to 524288 bytes, half of limits.memory_bytes";

    private @TempDir Path directory;
    private RealServer server;
    private StreamConsumerClient client;

    @BeforeEach
    void start() throws IOException {
        server = open(SMALL);
        client = connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private RealServer open(long memoryBytes) throws IOException {
        return RealServer.with(
                StoreOptions.defaults().withSegmentSizeBytes(4 << 20),
                directory,
                settings -> {
                    settings.memoryBytes = memoryBytes;
                    settings.pageBytes = (int) (memoryBytes / 16);
                });
    }

    private void restart(long memoryBytes) throws IOException {
        stop();
        server = open(memoryBytes);
        client = connect();
    }

    private StreamConsumerClient connect() throws IOException {
        return new StreamConsumerClient(server.connect());
    }

    private String call(String line) {
        try {
            return client.call(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long info(String field) {
        return Long.parseLong(call("INFO").replaceFirst("(?s).*\n" + field + ":(\\d+).*", "$1"));
    }

    private void add(String stream, int count) throws IOException {
        for (int first = 0; first < count; first += 100) {
            client.add(stream, first, Math.min(100, count - first));
        }
    }

    /** Creates a group that reads until the end or an error; returns the last reply. */
    private String readAll(String stream, String group, String options) throws IOException {
        assertThat(call("XGROUP CREATE %s %s 0".formatted(stream, group))).isEqualTo("OK");
        while (true) {
            RespReply reply =
                    client.ask(
                            "XREADGROUP GROUP %s a %sSTREAMS %s >"
                                    .formatted(group, options, stream));
            if (reply.isNull() || reply.isError()) {
                return StreamConsumerClient.show(reply);
            }
        }
    }

    private static String ids(int count) {
        return IntStream.range(0, count)
                .mapToObj(StreamConsumerClient::idOf)
                .collect(Collectors.joining(" "));
    }

    private static String streams(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> " s" + i)
                .collect(Collectors.joining("", "STREAMS", " >".repeat(count)));
    }

    @Test
    void pendingEntriesOfAllGroups_areLimited_andCanStillBeFreed() throws IOException {
        add("jobs", 800);
        assertThat(readAll("jobs", "g", "")).isEqualTo("nil");

        assertThat(readAll("jobs", "h", ""))
                .startsWith("-OOM not enough memory for more pending entries: " + LIMIT);
        String events = call("XLEN $pending-jobs");
        assertThat(call("XREADGROUP GROUP h a BLOCK 0 STREAMS jobs >")).startsWith("-OOM");
        assertThat(call("XCLAIM jobs h a 0 800-799 FORCE")).startsWith("-OOM");
        assertThat(call("XNACK jobs h FAIL IDS 1 800-799 FORCE")).startsWith("-OOM");
        assertThat(call("XLEN $pending-jobs")).as("nothing is stored").isEqualTo(events);

        assertThat(idsIn(client.ask("XREADGROUP GROUP h a NOACK COUNT 5 STREAMS jobs >")))
                .hasSize(5);
        assertThat(call("XAUTOCLAIM jobs g rescuer 0 0 COUNT 1 JUSTID")).contains("[1-0]");
        assertThat(idsIn(client.ask("XREADGROUP GROUP g a CLAIM 0 COUNT 5 STREAMS jobs >")))
                .hasSize(5);
        assertThat(call("XACK jobs g " + ids(20))).isEqualTo(":20");
        assertThat(call("XGROUP DELCONSUMER jobs g rescuer")).isEqualTo(":0");
        assertThat(idsIn(client.ask("XREADGROUP GROUP h a COUNT 1 STREAMS jobs >"))).hasSize(1);

        restart(SMALL);
        assertThat(call("XGROUP DESTROY jobs g")).isEqualTo(":1");
        assertThat(call("XGROUP DESTROY jobs h")).isEqualTo(":1");
        assertThat(info("state_memory")).isLessThan(16 << 10);
    }

    @Test
    void groupsAndConsumers_areLimited_andLoadAgain() throws IOException {
        String name = "n".repeat(1000);
        call("XGROUP CREATE jobs g 0 MKSTREAM");
        int count = 0;
        while (call("XGROUP CREATECONSUMER jobs g " + name + count).equals(":1")) {
            assertThat(++count).isLessThan(100);
        }

        for (String line :
                List.of(
                        "XREADGROUP GROUP g @ STREAMS jobs >",
                        "XCLAIM jobs g @ 0 1-0",
                        "XAUTOCLAIM jobs g @ 0 0")) {
            assertThat(call(line.replace("@", name + "new")))
                    .startsWith("-OOM not enough memory for another consumer: " + LIMIT);
        }
        assertThat(call("XGROUP CREATE jobs " + name + " 0"))
                .startsWith("-OOM not enough memory for another consumer group");

        restart(SMALL);
        assertThat(call("XINFO GROUPS jobs")).contains("consumers :" + count + " ");
        assertThat(call("XGROUP DELCONSUMER jobs g " + name + 0)).isEqualTo(":0");
        assertThat(call("XGROUP CREATECONSUMER jobs g " + name)).isEqualTo(":1");
    }

    @Test
    void noAck_holdsNoMemory() throws Exception {
        add("jobs", 1500);

        assertThat(readAll("jobs", "g", "NOACK ")).isEqualTo("nil");

        assertThat(call("XINFO GROUPS jobs")).contains("pending :0 last-delivered-id 1500-1499");
        RealCluster.await("the memory is free", () -> info("state_memory") < 16 << 10);
    }

    @Test
    void namesOfMissingStreams_holdNoMemory() throws InterruptedException {
        for (int i = 0; i < 1000; i++) {
            assertThat(call("XACK s" + i + " g 1-0")).isEqualTo(":0");
        }

        RealCluster.await("the memory is free", () -> info("state_memory") < 8 << 10);
    }

    @Test
    void idleStreams_areEvicted_andKeepTheirState() throws IOException {
        for (int i = 0; i < 100; i++) { // twice as many as fit
            add("s" + i, 1);
            assertThat(readAll("s" + i, "g", "")).isEqualTo("nil");
        }

        assertThat(info("state_memory")).isLessThan(SMALL / 2);
        assertThat(server.streamGroups().recentlyUsedGroups()).hasSizeLessThan(64);
        assertThat(client.ask("ESUBS WORKERS").elements()).hasSize(100);
        for (int i = 0; i < 100; i++) {
            assertThat(call("XACK s" + i + " g 1-0")).isEqualTo(":1");
        }
    }

    @Test
    void blockedConsumer_keepsWaitingWhileItsStreamIsEvicted() throws Exception {
        restart(LARGE);
        for (String stream : List.of("one", "two")) { // only one of them fits
            add(stream, 1000);
            assertThat(readAll(stream, "g", "")).isEqualTo("nil");
        }
        restart(SMALL);
        try (StreamConsumerClient worker = connect()) {
            worker.send("XREADGROUP GROUP g a BLOCK 0 STREAMS one >");
            RealCluster.await("it blocks", () -> info("blocked_clients") == 1);

            assertThat(call("XACK two g 1-0")).isEqualTo(":1");
            client.add("one", 1000, 1);

            assertThat(idsIn(worker.read())).containsExactly(idOf(1000));
        }
    }

    @Test
    void blockedConsumers_areLimited_andGiveWayToAnAcknowledgement() throws Exception {
        add("jobs", 1000);
        assertThat(readAll("jobs", "g", "")).isEqualTo("nil");
        restart(SMALL);
        for (int i = 0; i < 33; i++) {
            call("XGROUP CREATE s" + i + " g 0 MKSTREAM");
        }
        String tooMany = "-OOM not enough memory for consumers that wait on so many streams";

        try (StreamConsumerClient worker = connect()) {
            worker.send("XREADGROUP GROUP g a BLOCK 0 " + streams(32));
            RealCluster.await("it blocks", () -> info("blocked_clients") == 1);
            for (int i = 0; i < 32; i++) {
                call("XPENDING s" + i + " g"); // follows the waiter
            }

            assertThat(call("XACK jobs g 1-0")).isEqualTo(":1");

            assertThat(StreamConsumerClient.show(worker.read())).startsWith(tooMany);
        }
        // The state that the acknowledgement loaded stays in use for a moment after its reply.
        String reply;
        do {
            reply = call("XREADGROUP GROUP g a BLOCK 0 " + streams(33));
        } while (reply.endsWith("other state is in use, try again"));
        assertThat(reply).startsWith(tooMany);
    }

    @Test
    void groupsThatNoLongerFit_affectOnlyTheirStream_andCanBeDeleted() throws Exception {
        restart(LARGE);
        add("job-a", 2000);
        add("job-b", 10);
        assertThat(readAll("job-a", "g", "")).isEqualTo("nil");
        assertThat(readAll("job-b", "g", "NOACK ")).isEqualTo("nil");
        restart(SMALL);

        for (String line :
                List.of(
                        "XACK job-a g 1-0",
                        "XPENDING job-a g",
                        "XINFO GROUPS job-a",
                        "XGROUP DESTROY job-a g",
                        "XTRIM job-a MAXLEN 0",
                        "XREADGROUP GROUP g a BLOCK 0 STREAMS job-a >")) {
            assertThat(call(line))
                    .as(line)
                    .startsWith(
                            "-OOM not enough memory for the consumer groups of 'job-a': " + LIMIT)
                    .endsWith("XGROUP DESTROYALL");
        }
        assertThat(call("ESUBS WORKERS")).contains("job-b").doesNotContain("job-a");
        StreamGroupLister overview = new StreamGroupLister(server.node(), server.streamGroups());
        RealCluster.await("it is listed", () -> !overview.listLocal().isEmpty());
        assertThat(overview.listLocal())
                .map(GroupStatus::stream)
                .map(Object::toString)
                .containsExactly("job-b");
        assertThat(call("ERETAIN job-* EVENTS 1")).doesNotStartWith("-");
        RealCluster.await("the policy applies", () -> call("XLEN job-b").equals(":1"));
        assertThat(call("XLEN job-a")).isEqualTo(":2000");

        assertThat(call("XGROUP DESTROYALL job-a")).isEqualTo("OK");

        assertThat(call("XINFO GROUPS job-a")).isEqualTo("[]");
        assertThat(call("XGROUP CREATE job-a h $")).isEqualTo("OK");
        restart(LARGE);
        assertThat(call("XINFO GROUPS job-a")).contains("name h").doesNotContain("name g");
    }

    @Test
    void groupsThatHaveShrunk_fitASmallerBudget() throws IOException {
        restart(8 * SMALL);
        add("jobs", 2000);
        assertThat(readAll("jobs", "g", "")).isEqualTo("nil");
        assertThat(call("XACK jobs g " + ids(1999))).isEqualTo(":1999");

        restart(SMALL);

        assertThat(client.pending("jobs")).containsExactly("2000-1999 a 1");
    }

    @Test
    void destroyAll_needsThePermissionToDestroyAGroup() throws Exception {
        call("ACL SETUSER worker on >secret ~* +@all -xgroup|destroy");
        call("AUTH worker secret");

        assertThat(call("XGROUP DESTROYALL jobs")).contains("NOPERM", "'xgroup|destroy'");
    }

    @Test
    void destroyAll_deletesLoadedGroups_andWakesTheirConsumers() throws Exception {
        assertThat(call("XGROUP DESTROYALL jobs")).contains("requires the key to exist");
        add("jobs", 500);
        assertThat(call("XGROUP DESTROYALL jobs")).isEqualTo("OK");
        assertThat(readAll("jobs", "h", "")).isEqualTo("nil");
        assertThat(call("XGROUP DESTROYALL jobs")).isEqualTo("OK");
        assertThat(info("state_memory")).isLessThan(16 << 10);
        assertThat(call("XGROUP DESTROYALL jobs g")).startsWith("-ERR wrong number of arguments");
        assertThat(readAll("jobs", "g", "")).isEqualTo("nil");
        try (StreamConsumerClient worker = connect()) {
            worker.send("XREADGROUP GROUP g a BLOCK 0 STREAMS jobs >");
            RealCluster.await("it blocks", () -> info("blocked_clients") == 1);

            assertThat(call("XGROUP DESTROYALL jobs")).isEqualTo("OK");

            assertThat(StreamConsumerClient.show(worker.read())).startsWith("-NOGROUP");
        }
        assertThat(call("XLEN jobs")).isEqualTo(":500");
    }

    @Test
    void repliesWithManyLargeEntries_areBounded_andKeepTheConnectionOpen() throws IOException {
        for (int i = 0; i < 100; i++) { // three times the memory
            call("XADD jobs " + idOf(i) + " n " + "x".repeat(30_000));
        }
        assertThat(readAll("jobs", "g", "")).isEqualTo("nil");
        String consumer = "c".repeat(1000);

        assertThat(idsIn(client.ask("XREADGROUP GROUP g a STREAMS jobs 0"))).hasSize(2);
        assertThat(client.ask("XAUTOCLAIM jobs g a 0 0").elements().get(1).elements()).hasSize(2);
        assertThat(call("XCLAIM jobs g a 0 " + ids(100))).startsWith("-OOM the reply would exceed");
        assertThat(client.ask("XINFO STREAM jobs FULL COUNT 0").isNull()).isFalse();

        client.add("jobs", 100, 100);
        assertThat(
                        client.ask(
                                        "XCLAIM jobs g %s 0 %s FORCE JUSTID"
                                                .formatted(consumer, ids(200)))
                                .elements())
                .hasSize(200);
        assertThat(call("XPENDING jobs g - + 200")).startsWith("-OOM the reply would exceed");
        assertThat(call("XINFO STREAM jobs FULL COUNT 0")).startsWith("-OOM");
        assertThat(call("PING")).isEqualTo("PONG");
    }
}
