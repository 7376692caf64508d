package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.testing.LoadAwareDeadline;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kills a continuous backup, its S3 server and the nodes of a cluster under load. Then restores to
 * random times, and compares each restored store with the {@linkplain RestoreModelWriter model}.
 */
final class ContinuousBackupScenario implements AutoCloseable {
    private static final int NODES = 5;
    private static final int MAX_RESTORES = 20;
    private static final int S3_PORT_OFFSET = 30;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int REPLY_TIMEOUT_MILLIS = 5_000;
    private static final int WAIT_TIMEOUT_SECONDS = 120;
    private static final Pattern RECOVERY_POINT = Pattern.compile("recovery point (\\S+Z)");

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final ClusterUnderTest cluster;
    private final BackupBucket bucket;
    private final List<RestoreModelWriter> writers = new ArrayList<>();
    private final FeedTokenRecorder feed = new FeedTokenRecorder();
    private Process follower;

    private ContinuousBackupScenario(
            ScenarioContext run, ClusterUnderTest cluster, BackupBucket bucket) throws IOException {
        this.run = run;
        this.random = run.random();
        this.cluster = cluster;
        this.bucket = bucket;
        follower = follow();
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, NODES);
        try (BackupBucket bucket =
                        new BackupBucket(
                                run.newDirectory("s3"),
                                places.getFirst().clients().getPort() + S3_PORT_OFFSET);
                ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            for (ClusterNode node : cluster.nodes()) {
                node.use(
                        run.home(),
                        Map.of(
                                "SIERRA_REPLICATION_FACTOR",
                                "3",
                                "SIERRA_BUCKET_COUNT",
                                "" + (1 + node.index() % 2)));
            }
            cluster.start();
            cluster.awaitMembers();
            try (ContinuousBackupScenario scenario =
                    new ContinuousBackupScenario(run, cluster, bucket)) {
                scenario.run();
            }
        }
    }

    private void run() throws IOException, InterruptedException {
        for (int partition = 0; partition < StoreLayout.SMALL.partitions(); partition++) {
            writers.add(
                    new RestoreModelWriter(
                            partition, cluster.newClient(REPLY_TIMEOUT_MILLIS), random.split()));
            cluster.addLoad(writers.getLast()::run);
        }
        FailoverClient feedClient = cluster.newClient(REPLY_TIMEOUT_MILLIS);
        cluster.addLoad(isStopping -> feed.run(feedClient, isStopping));
        cluster.addLoad(bucket::watch);

        awaitDeltas();
        Instant start = Instant.now();
        for (int round = 1; round <= run.rounds(); round++) {
            run.log("round %d: killed %s", round, killAndRestart(round));
            awaitDeltas();
        }
        requireWithin(
                2 * WAIT_TIMEOUT_SECONDS,
                () -> bucket.countBases() > 1,
                () -> "no deltas were folded");
        cluster.stopLoad();
        Instant end = Instant.now();
        awaitReportAfter(end);
        awaitReportAfter(Instant.now()); // the first report may have been delayed
        close();
        cluster.close();
        ShellCommandRunner.run(tool("backup", bucket.url(), "--verify"));
        run.count("bases", bucket.countBases());
        run.count("deltas", bucket.countDeltas());
        run.count("commands", writers.stream().mapToLong(writer -> writer.steps().size()).sum());

        restore(Instant.MAX, /* covered= */ end);
        for (int i = 0; i < Math.min(4 * run.rounds(), MAX_RESTORES); i++) {
            Instant time =
                    Instant.ofEpochMilli(random.nextLong(start.toEpochMilli(), end.toEpochMilli()));
            restore(time, bucket.coveredAt(time), "--to-time", time.toString());
        }
    }

    /** Kills each kind of process in turn, and the other kinds at random. */
    private Set<String> killAndRestart(int round) throws IOException, InterruptedException {
        Set<String> victims = new TreeSet<>();
        IntPredicate isChosen = kind -> round % 3 == kind || random.nextInt(4) == 0;
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        for (int i = isChosen.test(0) ? random.nextInt(1, 4) : 0; i > 0; i--) {
            ClusterNode node = cluster.nodes().get(random.nextInt(NODES));
            node.kill();
            victims.add(node.toString());
        }
        if (isChosen.test(1)) {
            bucket.server().kill();
            victims.add("S3");
        }
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        if (isChosen.test(2)) {
            requireFollower();
            close();
            victims.add("backup");
        }
        cluster.start();
        if (victims.contains("S3")) {
            bucket.restart();
        }
        if (victims.contains("backup")) {
            follower = follow();
        }
        return victims;
    }

    private void awaitDeltas() throws InterruptedException {
        int before = bucket.countDeltas();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    cluster.requireNoViolation();
                    requireFollower();
                    return bucket.countDeltas() >= before + 2;
                },
                () -> "the backup has not continued");
    }

    private void awaitReportAfter(Instant time) throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () ->
                        cluster.nodes().stream()
                                .flatMap(node ->
                                        new BackupTimestampFiles(node.data())
                                                .lastBackupTime().stream())
                                .anyMatch(time::isBefore),
                () -> "the backup has reported no recovery point");
    }

    private void requireFollower() {
        require(follower.isAlive(), "the backup process has exited: see backup.log");
    }

    private Process follow() throws IOException {
        ProcessBuilder builder =
                tool(
                        "backup",
                        bucket.url(),
                        "--address",
                        NodeLocation.text(cluster.nodes().get(random.nextInt(NODES)).address()),
                        "--staging-dir",
                        run.directory().toString());
        builder.command().addAll(List.of("--follow", "--interval", "1", "--fold-bytes", "256KB"));
        builder.command().addAll(List.of("--keep-days", "14"));
        return builder.redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(
                                run.directory().resolve("backup.log").toFile()))
                .start();
    }

    private ProcessBuilder tool(String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(ScenarioServerLauncher.program(run.home()));
        builder.command().addAll(List.of(arguments));
        builder.environment().keySet().removeIf(name -> name.matches("(AWS|SIERRA)_.*"));
        builder.environment().putAll(bucket.server().environment());
        return builder;
    }

    /**
     * Restores a store that must have all commands up to {@code covered}, and none after {@code
     * time}.
     */
    private void restore(Instant time, Instant covered, String... options)
            throws IOException, InterruptedException {
        Path data = run.newDirectory("restored");
        ProcessBuilder builder = tool("restore", bucket.url(), "--dir", data.toString());
        builder.command().addAll(List.of(options));
        String output;
        try {
            output = ShellCommandRunner.run(builder);
        } catch (IOException e) {
            // A partition lags in the recovery points of a long outage, but not in the newest one.
            if (options.length == 0 || !String.valueOf(e.getMessage()).contains(" ends early: ")) {
                throw e;
            }
            run.count("incomplete restores", 1);
            DirectoryTreeUtils.delete(data);
            return;
        }
        Matcher printed = RECOVERY_POINT.matcher(output);
        require(printed.find() && !output.contains("corrupt"), "restore printed %s", output);
        Instant point = Instant.parse(printed.group(1));
        run.log("restore %s reached %s", List.of(options), point);
        require(!point.isAfter(time), "the recovery point is too late");
        ShellCommandRunner.run(tool("verify", "--dir", data.toString()));
        try (ServerProcess server =
                ScenarioServerLauncher.launch(
                        run.home(), data, "", Map.of(), run.directory().resolve("restored.log"))) {
            require(server.awaitReady(), "the restored store does not start: %s", server.log());
            try (FailoverClient client =
                    new FailoverClient(
                            List.of(server.address()), random.split(), REPLY_TIMEOUT_MILLIS)) {
                var _ = client.callWithRetry(List.of("ERESTORE", "DEADLINES"));
                check(client, covered, point, !output.contains("not a point-in-time snapshot"));
            }
        }
        DirectoryTreeUtils.delete(data);
        run.count("restores", 1);
    }

    private void check(
            FailoverClient client, Instant covered, Instant point, boolean isOfOneInstant)
            throws IOException, InterruptedException {
        List<RespValue.Dictionary> all = new ArrayList<>();
        NavigableSet<Instant> included = new TreeSet<>(List.of(Instant.MIN));
        NavigableSet<Instant> excluded = new TreeSet<>(List.of(Instant.MAX));
        for (int partition = 0; partition < writers.size(); partition++) {
            List<RespValue.Dictionary> events = readAfterDeadlines(client, partition);
            all.addAll(events);
            RestoreModelWriter writer = writers.get(partition);
            int count = writer.check(events);
            writer.steps().stream().limit(count).forEach(step -> included.add(step.sent()));
            writer.steps().stream().skip(count).forEach(step -> excluded.add(step.acknowledged()));
        }
        require(
                included.last().isBefore(point.plusMillis(1)),
                "the store has a command that was sent at %s",
                included.last());
        require(
                excluded.first().isAfter(covered),
                "the store lacks a command of %s, but the bucket covered %s",
                excluded.first(),
                covered);
        require(
                !isOfOneInstant || !included.last().isAfter(excluded.first()),
                "the store has a command of %s, but lacks one of %s",
                included.last(),
                excluded.first());
        feed.check(covered, client, all);
    }

    /** Reads a partition, once the stream of each deadline record has an event. */
    private static List<RespValue.Dictionary> readAfterDeadlines(
            FailoverClient client, int partition) throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        while (true) {
            List<RespValue.Dictionary> events = new ArrayList<>();
            long next = 0;
            while (events.addAll(
                    FeedTokenRecorder.eventsOf(
                            client.callWithRetry(List.of("EPSCAN", partition, next, "+"))
                                    .asDictionary()))) {
                next = events.getLast().number("partition_sequence") + 1;
            }
            Set<String> streams = new HashSet<>();
            for (RespValue.Dictionary event : events) {
                streams.add(event.text("stream_id"));
            }
            if (streams.stream()
                    .allMatch(stream -> streams.contains(stream.replace("$deadline-", "")))) {
                return events;
            }
            require(!deadline.isExpired(), "a deadline of partition %d does not fire", partition);
            TimeUnit.MILLISECONDS.sleep(200);
        }
    }

    /** Kills the backup process. */
    @Override
    public void close() {
        follower.destroyForcibly().onExit().join();
    }
}
