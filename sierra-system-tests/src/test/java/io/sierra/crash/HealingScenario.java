package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A cluster serves appends and feeds without an error, while a random node loses a sector of a
 * sealed segment in each round. A round lasts a minute, or in a short run until the node has
 * healed.
 */
final class HealingScenario {
    private static final StoreLayout LAYOUT = StoreLayout.SMALL;
    private static final int ROUND_SECONDS = 60;
    private static final int TIMEOUT_SECONDS = 60;
    private static final int PAUSE_MILLIS = 100;

    /** A node stops healing after this many rewrites in a day. */
    private static final int MAX_ROUNDS_PER_CLUSTER = 10;

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;
    private final StrictWorkload workload = new StrictWorkload();
    private final Set<Path> corrupted = new HashSet<>();

    private HealingScenario(ScenarioContext run, ClusterUnderTest cluster) {
        this.run = run;
        this.cluster = cluster;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        if (Boolean.getBoolean(ScenarioScale.SHORT_RUN)) {
            run.setCodec(SegmentCodec.NONE); // saves the wait for the first compressed segment
        }
        for (int left = run.rounds(); left > 0; left -= MAX_ROUNDS_PER_CLUSTER) {
            List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, LAYOUT, places)) {
                new HealingScenario(run, cluster).runRounds(Math.min(left, MAX_ROUNDS_PER_CLUSTER));
            }
        }
    }

    private void runRounds(int rounds) throws IOException, InterruptedException {
        List<ClusterNode> nodes = cluster.nodes();
        cluster.start();
        cluster.awaitMembers();
        for (ClusterNode node : nodes) {
            cluster.addLoad(isStopping -> workload.write(node, isStopping));
            cluster.addLoad(isStopping -> workload.readFeed(node, isStopping));
        }
        for (int round = 0; round < rounds; round++) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(ROUND_SECONDS);
            corruptAndAwaitHealing(nodes.get(run.random().nextInt(nodes.size())));
            if (!Boolean.getBoolean(ScenarioScale.SHORT_RUN)) {
                TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
            }
            cluster.requireNoViolation();
        }
        cluster.stopLoad();
        cluster.awaitEqualLogs();
        cluster.stopAndVerify();
        for (ClusterNode node : nodes) {
            requireAllEventsOnDisk(node);
        }
        run.count("acknowledged", workload.acknowledged().size());
    }

    private void corruptAndAwaitHealing(ClusterNode node) throws IOException, InterruptedException {
        BucketDirectory bucket =
                new BucketDirectory(
                        node.data(), run.random().nextInt(LAYOUT.buckets()), run.random());
        Path segment = awaitSealedSegment(bucket);
        workload.setPauseMillis(PAUSE_MILLIS);
        long before = healingsOf(node);
        long offset = bucket.zeroSector(segment);
        corrupted.add(segment);
        run.log("%s: zeroed offset %d of %s", node, offset, node.data().relativize(segment));

        long start = System.nanoTime();
        workload.readFeed(node, /* isStopping= */ () -> true); // meets the corruption
        requireWithin(
                TIMEOUT_SECONDS, () -> healingsOf(node) > before, () -> node + " has not healed");
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        workload.readFeed(node, /* isStopping= */ () -> true);
        cluster.awaitCaughtUp();
        run.log(
                "healed after %d ms, slowest append %d ms",
                millis, workload.takeSlowestAppendMillis());
        run.count("healings", 1);
    }

    /** Returns a random segment that was never corrupted, and that compression will not replace. */
    private Path awaitSealedSegment(BucketDirectory bucket)
            throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (true) {
            List<Path> segments = new ArrayList<>(bucket.segments());
            // The newest directory may precede its file, so the last two segments can be open.
            segments.subList(Math.max(0, segments.size() - 2), segments.size()).clear();
            segments.removeAll(corrupted);
            if (run.codec() != SegmentCodec.NONE) {
                segments.removeIf(segment -> !BucketDirectory.isCompressed(segment));
            }
            if (!segments.isEmpty()) {
                return segments.get(run.random().nextInt(segments.size()));
            }
            cluster.requireNoViolation();
            require(!deadline.isExpired(), "no segment was sealed within %d s", TIMEOUT_SECONDS);
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }

    private static long healingsOf(ClusterNode node) {
        return node.server().log().stream().filter(line -> line.contains("healed segment")).count();
    }

    /** Reads the files of a stopped node, because a running node could forward the reads. */
    private void requireAllEventsOnDisk(ClusterNode node) throws IOException {
        Set<NumberedEvent> missing = new HashSet<>(workload.acknowledged());
        try (StoreFiles files = StoreFiles.open(node.data())) {
            for (int bucketId = 0; bucketId < LAYOUT.buckets(); bucketId++) {
                for (SegmentFile segment : files.segments(bucketId)) {
                    if (segment.hasFrames()) {
                        missing.removeAll(intactEventsIn(files, segment));
                    }
                }
            }
        }
        InvariantViolation.requireNoProblems(
                missing.stream().map(event -> node + " lacks " + event).toList());
    }

    private static Set<NumberedEvent> intactEventsIn(StoreFiles files, SegmentFile segment)
            throws IOException {
        Set<NumberedEvent> events = new HashSet<>();
        try (FrameWalk frames = files.walkFrames(segment, _ -> {})) {
            while (frames.nextValid()) {
                FrameReader frame = frames.frame();
                while (frame.kind().hasEvents() && frame.nextEvent()) {
                    String stream = new String(frame.streamIdBytes(), UTF_8);
                    NumberedEvent event = new NumberedEvent(stream, frame.streamVersion());
                    if (Arrays.equals(frame.payloadBytes(), event.payload())) {
                        events.add(event);
                    }
                }
            }
        }
        return events;
    }
}
