package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs slow, crashing and redeployed workers that poll random nodes of five. */
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class FeedWorkersRandomTest {
    private static final int NODES = 5;
    private static final int EVENTS = 90;
    private static final int STREAMS = 30;
    private static final int MAX_PAGES_WITHOUT_PROGRESS = 40;

    private final List<FeedClient> nodes = new ArrayList<>();

    private record Event(String stream, long version) {}

    private static final class Worker {
        final String name;
        final int release;
        String token = "";

        /** True while the worker takes so long for its page that it times out. */
        boolean isSlow;

        Worker(int index, int release) {
            this.name = index + "-" + release;
            this.release = release;
        }
    }

    @Test
    void everyEventIsHandledOrParked_andTheGroupAlwaysMakesProgress(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, 3)) {
            cluster.memberTimeoutMillis = 700;
            cluster.startAll();
            for (int i = 0; i < NODES; i++) {
                nodes.add(new FeedClient(cluster.connect(i)));
            }
            for (long seed : RandomTestSeeds.from(1, 1).toArray()) {
                new Scenario(seed).run();
            }
        } finally {
            for (FeedClient node : nodes) {
                node.close();
            }
        }
    }

    private final class Scenario {
        private final Random random;
        private final String group;
        private final Set<Event> open = new HashSet<>();
        private final Set<Event> handled = new HashSet<>();
        private final Set<Event> parked = new HashSet<>();
        private final Set<String> members = new HashSet<>();
        private final Event poison;
        private int pagesWithoutProgress;

        Scenario(long seed) {
            random = new Random(seed);
            group = "seed" + seed + "-";
            poison = new Event(group + random.nextInt(STREAMS), 1);
        }

        private RespReply call(Object... words) throws IOException {
            RespReply reply = nodes.get(random.nextInt(NODES)).call(words);
            if (reply.isError()) {
                assertThat(reply.text())
                        .as(group)
                        .matches("(TRYAGAIN|CLUSTERDOWN|TIMEOUT|ERR all members) .*");
            }
            return reply;
        }

        void run() throws Exception {
            for (int i = 0; i < EVENTS; i++) {
                Event event = new Event(group + i % STREAMS, i / STREAMS);
                nodes.getFirst().append(event.stream(), "E");
                open.add(event);
            }
            while (call("EGROUP", group, "MAXDELIVERIES", 3, "BACKOFF", 5).isError()) {
                Thread.sleep(20);
            }
            Worker[] workers = {new Worker(0, 1), new Worker(1, 1), new Worker(2, 1)};
            while (!open.isEmpty()) {
                int index = random.nextInt(workers.length);
                int release = 1 + 3 * (EVENTS - open.size()) / EVENTS;
                if (workers[index].release < release && random.nextBoolean()) {
                    workers[index] = new Worker(index, release);
                }
                step(workers[index]);
                observe();
                if (open.removeIf(event -> handled.contains(event) || isParked(event))) {
                    pagesWithoutProgress = 0;
                }
                assertThat(pagesWithoutProgress)
                        .as("%s open: %s", group, open)
                        .isLessThan(MAX_PAGES_WITHOUT_PROGRESS);
            }
            assertThat(isParked(poison)).as(group).isTrue();
            assertThat(handled).as(group).hasSizeGreaterThan(EVENTS / 2);
        }

        private boolean isParked(Event event) {
            return parked.stream()
                    .anyMatch(first ->
                            first.stream().equals(event.stream())
                                    && first.version() <= event.version());
        }

        private void step(Worker worker) throws Exception {
            if (worker.isSlow && members.contains(worker.name)) {
                Thread.sleep(20);
                return;
            }
            worker.isSlow = false;
            String command =
                    "EFEED GROUP %s %s ACK %s STREAMPREFIX %s NAMES 2 E R%d FILTERVERSION %d COUNT 4 BLOCK 30 FORMAT JSON"
                            .formatted(
                                    group,
                                    worker.name,
                                    worker.token,
                                    group,
                                    worker.release,
                                    worker.release);
            RespReply reply = call((Object[]) command.split(" ", -1));
            if (!reply.isError()) {
                handle(worker, FeedClient.pageOf(reply));
            }
        }

        private void handle(Worker worker, Page page) throws IOException {
            pagesWithoutProgress += page.events().isEmpty() ? 0 : 1;
            for (JsonNode json : page.events()) {
                Event event =
                        new Event(
                                json.get("stream_id").asText(),
                                json.get("stream_version").asLong());
                if (event.equals(poison) || random.nextInt(25) == 0) {
                    worker.token =
                            random.nextBoolean() ? "" : worker.token; // a crash, or an exception
                    return;
                }
                if (event.version() > 0) {
                    assertThat(handled)
                            .as(group)
                            .contains(new Event(event.stream(), event.version() - 1));
                }
                handled.add(event);
            }
            worker.token = page.token();
            worker.isSlow = !page.events().isEmpty() && random.nextInt(5) == 0;
            if (worker.isSlow && random.nextBoolean()) {
                call("EGROUP", group, "EXTEND", worker.name, 900);
            }
        }

        private void observe() throws IOException {
            RespReply groups = call("ESUBS", "GROUPS");
            for (RespReply entry : groups.isError() ? List.<RespReply>of() : groups.elements()) {
                if (entry.get("group").text().equals(group)) {
                    members.clear();
                    entry.get("members")
                            .elements()
                            .forEach(each -> members.add(each.get("name").text()));
                    if (entry.map().containsKey("set_aside")) {
                        for (RespReply each : entry.get("set_aside").elements()) {
                            parked.add(
                                    new Event(
                                            each.get("stream_id").text(),
                                            each.get("stream_version").number()));
                        }
                    }
                }
            }
        }
    }
}
