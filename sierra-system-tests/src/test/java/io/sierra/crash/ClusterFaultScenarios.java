package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Scenarios in which cluster nodes crash, hang or lose their disks, and then recover. Meanwhile
 * clients append, read and subscribe, and fail over when their node does not reply.
 */
final class ClusterFaultScenarios {
    private static final int ROUNDS_PER_CLUSTER = 12;
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_HANG_MILLIS = ScenarioScale.choose(5_000, 20_000);
    private static final int SENDING_MILLIS = 200;
    private static final int READ_TIMEOUT_MILLIS = 15_000;
    private static final int CHECK_EVERY = 5;
    private static final int DISK_MEGABYTES = 160;

    private final ScenarioContext run;
    private final SplittableRandom random;

    private ClusterFaultScenarios(ScenarioContext run) {
        this.run = run;
        this.random = run.random();
    }

    /** A temporary fault in a cluster under load. */
    interface Fault {
        /** Injects the fault, recovers from it, and returns a description. */
        String inject(ClusterUnderTest cluster) throws IOException, InterruptedException;
    }

    /** Kills some or all nodes simultaneously, and restarts them at different times. */
    static void kill(ScenarioContext run) throws IOException, InterruptedException {
        AtomicInteger rounds = new AtomicInteger();
        new ClusterFaultScenarios(run)
                .repeat(
                        ROUNDS_PER_CLUSTER,
                        1,
                        cluster -> {
                            SplittableRandom random = run.random();
                            List<ClusterNode> victims =
                                    victims(cluster, rounds.incrementAndGet(), random);
                            for (ClusterNode victim : victims) {
                                victim.kill();
                            }
                            for (ClusterNode victim : victims) {
                                pause(random, MAX_PAUSE_MILLIS);
                                victim.launch();
                                if (random.nextInt(6) == 0) {
                                    pause(random, MAX_PAUSE_MILLIS);
                                    victim.kill();
                                    victim.launch();
                                }
                            }
                            cluster.start();
                            return "killed " + victims;
                        });
    }

    /** Picks the nodes to kill: the leader in round 1, all in round 2, then random nodes. */
    private static List<ClusterNode> victims(
            ClusterUnderTest cluster, int round, SplittableRandom random) {
        List<ClusterNode> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, new java.util.Random(random.nextLong()));
        int dice = random.nextInt(8);
        if (round == 2 || (round > 2 && dice == 7)) {
            return nodes;
        }
        ClusterNode leader = cluster.busiestLeader();
        if (leader != null && (round == 1 || dice < 3)) {
            return List.of(leader);
        }
        return nodes.subList(0, dice < 5 ? 1 : 2);
    }

    /** Kills the node that leads the most partitions, to measure the failover time. */
    static void killLeader(ScenarioContext run) throws IOException, InterruptedException {
        List<Long> gaps = new ArrayList<>();
        new ClusterFaultScenarios(run)
                .repeat(
                        Integer.MAX_VALUE,
                        CHECK_EVERY,
                        cluster -> {
                            cluster.awaitCaughtUp(); // so that only the election delays appends
                            ClusterNode leader = cluster.busiestLeader();
                            if (leader == null) {
                                return "no leader";
                            }
                            long gap = cluster.longestGapMillis(leader::kill);
                            gaps.add(gap);
                            pause(run.random(), MAX_PAUSE_MILLIS);
                            cluster.start();
                            return "killed " + leader + ", longest gap " + gap + " ms";
                        });
        reportGaps(run, "after SIGKILL of the leader", gaps);
    }

    /** Performs a rolling restart with SIGTERM, as in an upgrade. */
    static void restart(ScenarioContext run) throws IOException, InterruptedException {
        List<Long> gaps = new ArrayList<>();
        new ClusterFaultScenarios(run)
                .repeat(
                        ROUNDS_PER_CLUSTER,
                        1,
                        cluster -> {
                            List<Long> ofRound = new ArrayList<>();
                            for (ClusterNode node : cluster.nodes()) {
                                ofRound.add(cluster.longestGapMillis(node::terminate));
                                cluster.start();
                                cluster.awaitMembers();
                                cluster.awaitCaughtUp();
                            }
                            gaps.addAll(ofRound);
                            return "restarted all, longest gaps " + ofRound + " ms";
                        });
        reportGaps(run, "at a planned stop", gaps);
    }

    private static void reportGaps(ScenarioContext run, String when, List<Long> gaps) {
        List<Long> sorted = gaps.stream().sorted().toList();
        int size = sorted.size();
        if (size > 0) {
            run.log(
                    "longest time without an acknowledgement in any partition %s, %d times:"
                            + " median %d ms, p98 %d ms, longest %d ms",
                    when,
                    size,
                    sorted.get(size / 2),
                    sorted.get(size - 1 - size / 50),
                    sorted.getLast());
            run.count("ms longest gap in the median", sorted.get(size / 2));
        }
    }

    /** Suspends a node with SIGSTOP for some seconds, then resumes it with SIGCONT. */
    static void pause(ScenarioContext run) throws IOException, InterruptedException {
        new ClusterFaultScenarios(run)
                .repeat(
                        ROUNDS_PER_CLUSTER,
                        1,
                        cluster -> {
                            SplittableRandom random = run.random();
                            ClusterNode leader = cluster.busiestLeader();
                            ClusterNode node =
                                    leader != null && random.nextBoolean()
                                            ? leader
                                            : cluster.nodes().get(random.nextInt(run.nodes()));
                            long millis = 1_000L + random.nextInt(MAX_HANG_MILLIS - 1_000);
                            suspend(cluster, node, millis, random);
                            run.count("pauses", 1);
                            return "%s was suspended for %d ms".formatted(node, millis);
                        });
    }

    /** Suspends a node. When it resumes, each kind of read is waiting for it. */
    private static void suspend(
            ClusterUnderTest cluster, ClusterNode node, long millis, SplittableRandom random)
            throws IOException, InterruptedException {
        cluster.awaitMembers(); // so that the other nodes can acknowledge events without this one
        CountDownLatch isAboutToResume = new CountDownLatch(1);
        for (LatestRead read : LatestRead.values()) {
            FailoverClient client = cluster.newClient(node, READ_TIMEOUT_MILLIS);
            var _ = client.callWithRetry(List.of("ECHO", "connected"));
            ClusterReader reader = cluster.newReader(client);
            int partition = random.nextInt(StoreLayout.SMALL.partitions());
            var _ = cluster.awaitShared(partition); // the writers stop soon after the fault
            cluster.addLoad(_ -> {
                try (client) {
                    isAboutToResume.await();
                    var _ = reader.read(read, cluster.awaitShared(partition));
                }
            });
        }
        node.server().signal("STOP");
        TimeUnit.MILLISECONDS.sleep(millis - SENDING_MILLIS);
        isAboutToResume.countDown();
        TimeUnit.MILLISECONDS.sleep(SENDING_MILLIS);
        node.server().signal("CONT");
    }

    /** Kills a node and deletes its data, so that it must clone files or copy the logs. */
    static void wipe(ScenarioContext run) throws IOException, InterruptedException {
        new ClusterFaultScenarios(run)
                .repeat(
                        ROUNDS_PER_CLUSTER,
                        1,
                        cluster -> {
                            cluster.awaitMembers(); // losing a second disk before this could lose
                            // data
                            ClusterNode node =
                                    cluster.nodes().get(run.random().nextInt(run.nodes()));
                            node.kill();
                            DirectoryTreeUtils.delete(node.data());
                            node.set(
                                    "SIERRA_CLUSTER_CLONE",
                                    Boolean.toString(run.random().nextBoolean()));
                            pause(run.random(), MAX_PAUSE_MILLIS);
                            cluster.start();
                            cluster.awaitMembers();
                            run.count("lost disks", 1);
                            return "%s has lost its disk".formatted(node);
                        });
    }

    static void fillDisk(ScenarioContext run) throws IOException, InterruptedException {
        try (MountedFileSystem disk =
                MountedFileSystem.tmpfs(run.directory().resolve("disk"), DISK_MEGABYTES)) {
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = new ArrayList<>(NodeLocation.allocate(directory, run));
            places.set(1, places.get(1).withData(disk.point().resolve("data")));
            Path ballast = disk.point().resolve("ballast");
            new ClusterFaultScenarios(run)
                    .repeatOn(
                            places,
                            run.rounds(),
                            1,
                            cluster -> {
                                UnwritableDiskScenarios.fill(ballast, Integer.MAX_VALUE);
                                pause(run.random(), 2 * MAX_PAUSE_MILLIS);
                                boolean isRestarted = run.random().nextInt(3) == 0;
                                if (isRestarted) {
                                    cluster.nodes().get(1).kill();
                                    cluster.start();
                                    pause(run.random(), MAX_PAUSE_MILLIS);
                                }
                                java.nio.file.Files.delete(ballast);
                                run.count("full disks", 1);
                                return "node 1 had a full disk"
                                        + (isRestarted ? " and was killed" : "");
                            });
        }
    }

    static void cutNetwork(ScenarioContext run) throws IOException, InterruptedException {
        try (ClusterNetwork network = ClusterNetwork.create(run.nodes())) {
            Path directory = run.newDirectory("cluster");
            new ClusterFaultScenarios(run)
                    .repeatOn(
                            network.places(directory),
                            run.rounds(),
                            1,
                            new NetworkFault(network, run));
        }
    }

    /** Injects a fault in each round, and replaces the cluster every {@code roundsPerCluster}. */
    private void repeat(int roundsPerCluster, int checkEvery, Fault fault)
            throws IOException, InterruptedException {
        int left = run.rounds();
        while (left > 0) {
            int rounds = Math.min(left, roundsPerCluster);
            Path directory = run.newDirectory("cluster");
            repeatOn(NodeLocation.allocate(directory, run), rounds, checkEvery, fault);
            DirectoryTreeUtils.delete(directory);
            left -= rounds;
        }
    }

    private void repeatOn(List<NodeLocation> places, int rounds, int checkEvery, Fault fault)
            throws IOException, InterruptedException {
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            cluster.start();
            cluster.startLoad();
            for (int round = 1; round <= rounds; round++) {
                pause(random, MAX_PAUSE_MILLIS);
                String what = fault.inject(cluster);
                pause(random, MAX_PAUSE_MILLIS);
                cluster.requireNoViolation();
                if (round % checkEvery == 0 || round == rounds) {
                    cluster.stopLoad();
                    cluster.check(round == rounds);
                    cluster.startLoad();
                }
                run.log(
                        "round %d: %s, %d attempts so far",
                        round, what, cluster.ledger().attempts().size());
            }
            cluster.stopLoad();
            cluster.check(false);
            cluster.stopAndVerify();
            cluster.report();
        }
    }

    private static void pause(SplittableRandom random, int maxMillis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS, maxMillis));
    }
}
