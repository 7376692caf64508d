package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ReleaseBuilder;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs slow, crashing and rejecting workers that poll random nodes of five, while releases with
 * other filters are deployed and rolled back, and parked streams are deleted.
 */
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class FeedWorkersRandomTest {
    private static final int NODES = 5;
    private static final int EVENTS = 120;
    private static final int NEW_RELEASE = 2;
    private static final int STREAMS = 30;
    private static final int PAGES_PER_RELEASE = 5;
    private static final int MAX_PAGES_WITHOUT_PROGRESS = 40;

    private final List<FeedClient> nodes = new ArrayList<>();

    /** Only releases from {@link #NEW_RELEASE} on select the events named {@code New}. */
    private record Event(String stream, long version) {
        boolean isNew() {
            return version % 3 == 2;
        }
    }

    private static final class Worker {
        final String name;
        final int release;
        String token = "";

        /** The rejections to send with the token. */
        String rejections = "";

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
        }
    }

    @AfterEach
    void disconnect() throws IOException {
        for (FeedClient node : nodes) {
            node.close();
        }
    }

    @Test
    void outage_repeatsNoEvent_delaysNoHealthyStream_andNeedsBoundedStorage(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, 3)) {
            cluster.startAll();
            for (int i = 0; i < NODES; i++) {
                nodes.add(new FeedClient(cluster.connect(i)));
            }
            for (long seed : RandomTestSeeds.from(1, 1).toArray()) {
                runOutage(cluster, seed);
            }
        }
    }

    private void runOutage(RealCluster cluster, long seed) throws Exception {
        try (FeedClient subscriber = new FeedClient(cluster.connect(0))) {
            OutageScenario outage = new OutageScenario(nodes, subscriber, seed);
            outage.join();
            outage.fail(150);
            outage.requireBoundedStorage();
            outage.recover();
        }
    }

    @Test
    @Timeout(value = 900, threadMode = ThreadMode.SEPARATE_THREAD)
    void rollingUpgrade_losesNoEvent(@TempDir Path directory) throws Exception {
        Path previous = ReleaseBuilder.build(Path.of(".."), ReleaseBuilder.PREVIOUS);
        int count = 3;
        int port = TestPorts.forNodes(count);
        List<Process> old = new ArrayList<>();
        try (RealCluster cluster = new RealCluster(directory, count, count)) {
            cluster.memberTimeoutMillis = 3_000;
            cluster.clientPort = index -> port + index;
            for (int i = 0; i < count; i++) {
                old.add(cluster.startRelease(i, previous, port + i));
            }
            for (int i = 0; i < count; i++) {
                nodes.add(connectWhenReady(port + i));
            }
            OutageScenario outage = new OutageScenario(nodes, connectWhenReady(port), 0);
            outage.allowsRepeats = true;
            outage.allowsTimeouts = true;
            outage.join();
            outage.fail(3);
            for (int i = count - 1; i >= 0; i--) {
                old.get(i).destroy();
                old.get(i).waitFor();
                cluster.start(i);
                nodes.set(i, connectWhenReady(port + i)).close();
                new Scenario(i).run();
                outage.resubscribe(connectWhenReady(port));
                outage.fail(i == 0 ? 150 : 6);
            }
            outage.requireBoundedStorage();
            outage.recover();
        } finally {
            for (Process process : old) {
                process.destroyForcibly().waitFor();
            }
        }
    }

    private static FeedClient connectWhenReady(int port) throws Exception {
        while (true) {
            try {
                FeedClient client =
                        new FeedClient(
                                new RespClient(
                                        new InetSocketAddress(
                                                InetAddress.getLoopbackAddress(), port)));
                if (client.call("INFO", "cluster").text().contains("cluster_state:ok")) {
                    return client;
                }
                client.close();
            } catch (IOException _) {
                // The node does not listen yet.
            }
            Thread.sleep(100);
        }
    }

    private final class Scenario {
        private final Random random;
        private final String group;
        private final Set<Event> open = new HashSet<>();
        private final Set<Event> handled = new HashSet<>();
        private final Set<Event> parked = new HashSet<>();
        private final Set<String> members = new HashSet<>();
        private long filterVersion;
        private final Set<Event> deleted = new HashSet<>();

        private final Event doomed;
        private final Event poison;
        private int pagesWithoutProgress;
        private int release;
        private int pages;

        Scenario(long seed) {
            random = new Random(seed);
            group = "seed" + seed + "-";
            int stream = random.nextInt(STREAMS);
            poison = new Event(group + stream, 1);
            doomed = new Event(group + (stream + 1) % STREAMS, 0);
        }

        private RespReply call(Object... words) throws IOException {
            RespReply reply = nodes.get(random.nextInt(nodes.size())).call(words);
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
                nodes.getFirst().append(event.stream(), event.isNew() ? "New" : "E");
                open.add(event);
            }
            while (call("EGROUP", group, "MAXDELIVERIES", 3, "BACKOFF", 5).isError()) {
                Thread.sleep(20);
            }
            Worker[] workers = {new Worker(0, 2), new Worker(1, 2), new Worker(2, 2)};
            int[] releases = {2, 3, 1, 3, 1, 2, 4};
            int stage = 0;

            while (!open.isEmpty()) {
                int index = random.nextInt(workers.length);
                // A stage ends after some pages of its own release.
                if (stage < releases.length - 1 && pages >= PAGES_PER_RELEASE) {
                    stage++;
                    pages = 0;
                }
                release = releases[stage];
                if (workers[index].release != release && random.nextBoolean()) {
                    workers[index] = new Worker(index, release);
                }
                step(workers[index]);
                observe();
                deleteDoomedStream();
                // A change of the filter can unpark a stream, so only the last release decides.
                boolean isLast = stage == releases.length - 1 && filterVersion == release;
                if (open.removeIf(
                        event ->
                                handled.contains(event)
                                        || deleted.contains(event)
                                        || (isLast && isParked(event)))) {
                    pagesWithoutProgress = 0;
                }
                assertThat(pagesWithoutProgress)
                        .as("%s open: %s", group, open)
                        .isLessThan(MAX_PAGES_WITHOUT_PROGRESS);
            }
            assertThat(isParked(poison)).as(group).isTrue();
            assertThat(deleted).as(group).contains(doomed);
            assertThat(handled).as(group).hasSizeGreaterThan(EVENTS / 2);
        }

        /**
         * Deletes a stream once it is parked, and retries it. The next generation of the stream
         * must be handled.
         */
        private void deleteDoomedStream() throws IOException {
            if (deleted.isEmpty() && parked.contains(doomed)) {
                nodes.getLast().run("ETRIM", doomed.stream(), "ALL", "FORCE");
                nodes.getFirst().append(doomed.stream(), "E");
                open.stream()
                        .filter(event -> event.stream().equals(doomed.stream()))
                        .forEach(deleted::add);
                open.add(new Event(doomed.stream(), EVENTS / STREAMS));
            }
            if (parked.contains(doomed)) {
                call("EGROUP", group, "RETRY", doomed.stream());
            }
        }

        private boolean isParked(Event event) {
            return parked.stream()
                    .anyMatch(first ->
                            !first.equals(doomed)
                                    && first.stream().equals(event.stream())
                                    && first.version() <= event.version());
        }

        private void step(Worker worker) throws Exception {
            if (worker.isSlow && members.contains(worker.name)) {
                Thread.sleep(20);
                return;
            }
            worker.isSlow = false;
            String command =
                    "EFEED GROUP %s %s ACK %s%s STREAMPREFIX %s NAMES 3 E %s R%d FILTERVERSION %d COUNT 4 BLOCK 30 FORMAT JSON"
                            .formatted(
                                    group,
                                    worker.name,
                                    worker.token,
                                    worker.rejections,
                                    group,
                                    worker.release < NEW_RELEASE ? "Old" : "New",
                                    worker.release,
                                    worker.release);
            RespReply reply = call((Object[]) command.split(" ", -1));
            if (!reply.isError()) {
                handle(worker, FeedClient.pageOf(reply));
            }
        }

        private void handle(Worker worker, Page page) throws IOException {
            pagesWithoutProgress += page.events().isEmpty() ? 0 : 1;
            pages += worker.release == release ? 1 : 0;
            Set<String> rejected = new HashSet<>();
            StringBuilder rejections = new StringBuilder();
            for (JsonNode json : page.events()) {
                Event event =
                        new Event(
                                json.get("stream_id").asText(),
                                json.get("stream_version").asLong());
                if (rejected.contains(event.stream())) {
                    continue;
                }
                if (event.equals(poison) || random.nextInt(25) == 0) {
                    if (random.nextBoolean()) { // a crash instead of an exception
                        worker.token = "";
                        worker.rejections = "";
                    }
                    return;
                }
                boolean parks = event.equals(doomed) && deleted.isEmpty();
                if (parks || random.nextInt(6) == 0) {
                    rejected.add(event.stream());
                    String choice =
                            parks
                                    ? " PARK"
                                    : random.nextBoolean() ? "" : " DELAY " + random.nextInt(200);
                    rejections.append(
                            " REJECT %s %s failed%s"
                                    .formatted(
                                            json.get("partition_id"),
                                            json.get("partition_sequence"),
                                            choice));
                } else {
                    requirePredecessors(event, worker);
                    handled.add(event);
                }
            }
            worker.rejections = rejections.toString();
            worker.token = page.token();
            worker.isSlow = !page.events().isEmpty() && random.nextInt(5) == 0;
            if (worker.isSlow && random.nextBoolean()) {
                call("EGROUP", group, "EXTEND", worker.name, 900);
            }
        }

        /** Checks the stream order among the events that the worker's release selects. */
        private void requirePredecessors(Event event, Worker worker) {
            for (long version = 0; version < event.version(); version++) {
                Event earlier = new Event(event.stream(), version);
                if (!deleted.contains(earlier)
                        && (!earlier.isNew() || worker.release >= NEW_RELEASE)) {
                    assertThat(handled).as("%s before %s", earlier, event).contains(earlier);
                }
            }
        }

        private void observe() throws IOException {
            RespReply groups = call("ESUBS", "GROUPS");
            for (RespReply entry : groups.isError() ? List.<RespReply>of() : groups.elements()) {
                if (entry.get("group").text().equals(group)) {
                    members.clear();
                    parked.clear();
                    filterVersion = entry.get("filter").get("version").number();
                    entry.get("members")
                            .elements()
                            .forEach(each -> members.add(each.get("name").text()));
                    if (entry.map().containsKey("set_aside")) {
                        for (RespReply each : entry.get("set_aside").elements()) {
                            if (!each.map().containsKey("next_attempt")) {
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
}
