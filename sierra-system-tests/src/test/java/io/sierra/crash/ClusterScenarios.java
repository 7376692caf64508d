package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.Shape;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Clusters whose nodes die, hang, lose their disks and return. Meanwhile clients append, read and
 * follow, and go to another node when theirs does not answer.
 */
final class ClusterScenarios {
    private static final int ROUNDS_OF_CLUSTER = 12;
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_HANG_MILLIS = 20_000;
    private static final int CHECK_EVERY = 5;
    private static final int DISK_MEGABYTES = 160;

    private final Run run;
    private final SplittableRandom random;

    private ClusterScenarios(Run run) {
        this.run = run;
        this.random = run.random();
    }

    /** A fault in a cluster under load, which is over at the end. */
    interface Trouble {
        /** Causes the fault and returns its description. */
        String make(ClusterUnderTest cluster) throws IOException, InterruptedException;
    }

    /** SIGKILL of some or all nodes at once, which start again at different times. */
    static void kill(Run run) throws IOException, InterruptedException {
        AtomicInteger rounds = new AtomicInteger();
        new ClusterScenarios(run)
                .repeat(
                        ROUNDS_OF_CLUSTER,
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

    /** The leader first, then all nodes, so that two rounds cover both; later random nodes. */
    private static List<ClusterNode> victims(
            ClusterUnderTest cluster, int round, SplittableRandom random) {
        List<ClusterNode> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, new java.util.Random(random.nextLong()));
        int dice = random.nextInt(8);
        if (round == 2 || (round > 2 && dice == 7)) {
            return nodes;
        }
        ClusterNode leader = cluster.mostLeading();
        if (leader != null && (round == 1 || dice < 3)) {
            return List.of(leader);
        }
        return nodes.subList(0, dice < 5 ? 1 : 2);
    }

    /** SIGKILL of the node that leads most partitions, to measure the time without a leader. */
    static void killLeader(Run run) throws IOException, InterruptedException {
        List<Long> gaps = new ArrayList<>();
        new ClusterScenarios(run)
                .repeat(
                        Integer.MAX_VALUE,
                        CHECK_EVERY,
                        cluster -> {
                            cluster.awaitCaughtUp(); // appends must only wait for a leader
                            ClusterNode leader = cluster.mostLeading();
                            if (leader == null) {
                                return "nobody leads";
                            }
                            long gap = cluster.longestGapMillis(leader::kill);
                            gaps.add(gap);
                            pause(run.random(), MAX_PAUSE_MILLIS);
                            cluster.start();
                            return "killed " + leader + ", longest gap " + gap + " ms";
                        });
        tell(run, "after SIGKILL of the leader", gaps);
    }

    /** SIGTERM of each node in turn, as for an upgrade. */
    static void restart(Run run) throws IOException, InterruptedException {
        List<Long> gaps = new ArrayList<>();
        new ClusterScenarios(run)
                .repeat(
                        ROUNDS_OF_CLUSTER,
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
        tell(run, "at a planned stop", gaps);
    }

    private static void tell(Run run, String when, List<Long> gaps) {
        List<Long> sorted = gaps.stream().sorted().toList();
        int size = sorted.size();
        if (size > 0) {
            run.say(
                    "longest time without an acknowledgement in any partition %s, %d times:"
                            + " median %d ms, all but one in fifty %d ms, longest %d ms",
                    when,
                    size,
                    sorted.get(size / 2),
                    sorted.get(size - 1 - size / 50),
                    sorted.getLast());
            run.count("ms longest gap in the median", sorted.get(size / 2));
        }
    }

    /** SIGSTOP for some seconds, then SIGCONT: the node does not notice that time has passed. */
    static void pause(Run run) throws IOException, InterruptedException {
        new ClusterScenarios(run)
                .repeat(
                        ROUNDS_OF_CLUSTER,
                        1,
                        cluster -> {
                            SplittableRandom random = run.random();
                            ClusterNode leader = cluster.mostLeading();
                            ClusterNode node =
                                    leader != null && random.nextBoolean()
                                            ? leader
                                            : cluster.nodes().get(random.nextInt(run.nodes()));
                            long millis = 1_000L + random.nextInt(MAX_HANG_MILLIS - 1_000);
                            node.server().signal("STOP");
                            TimeUnit.MILLISECONDS.sleep(millis);
                            node.server().signal("CONT");
                            run.count("pauses", 1);
                            return "%s stood still for %d ms".formatted(node, millis);
                        });
    }

    /** SIGKILL and loss of the disk: the node copies everything from the others. */
    static void wipe(Run run) throws IOException, InterruptedException {
        new ClusterScenarios(run)
                .repeat(
                        ROUNDS_OF_CLUSTER,
                        1,
                        cluster -> {
                            cluster.awaitMembers(); // another loss before that may be too much
                            ClusterNode node =
                                    cluster.nodes().get(run.random().nextInt(run.nodes()));
                            node.kill();
                            Directories.delete(node.data());
                            pause(run.random(), MAX_PAUSE_MILLIS);
                            cluster.start();
                            cluster.awaitMembers();
                            run.count("lost disks", 1);
                            return "%s has lost its disk".formatted(node);
                        });
    }

    /** A full disk on one node for a while. */
    static void fillDisk(Run run) throws IOException, InterruptedException {
        try (Mounts disk = Mounts.tmpfs(run.directory().resolve("disk"), DISK_MEGABYTES)) {
            Path directory = run.newDirectory("cluster");
            List<ClusterPlace> places = new ArrayList<>(ClusterPlace.here(directory, run));
            places.set(1, places.get(1).withData(disk.point().resolve("data")));
            Path ballast = disk.point().resolve("ballast");
            new ClusterScenarios(run)
                    .repeatOn(
                            places,
                            run.rounds(),
                            1,
                            cluster -> {
                                DiskScenarios.fill(ballast, Integer.MAX_VALUE);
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

    /** Messages between some nodes are lost or late. */
    static void cutNetwork(Run run) throws IOException, InterruptedException {
        try (ClusterNetwork network = ClusterNetwork.create(run.nodes())) {
            Path directory = run.newDirectory("cluster");
            new ClusterScenarios(run)
                    .repeatOn(
                            network.places(directory),
                            run.rounds(),
                            1,
                            new NetworkTrouble(network, run));
        }
    }

    /** Repeats a fault for all rounds of the run, on a series of new clusters. */
    private void repeat(int roundsOfCluster, int checkEvery, Trouble trouble)
            throws IOException, InterruptedException {
        int left = run.rounds();
        while (left > 0) {
            int rounds = Math.min(left, roundsOfCluster);
            Path directory = run.newDirectory("cluster");
            repeatOn(ClusterPlace.here(directory, run), rounds, checkEvery, trouble);
            Directories.delete(directory);
            left -= rounds;
        }
    }

    private void repeatOn(List<ClusterPlace> places, int rounds, int checkEvery, Trouble trouble)
            throws IOException, InterruptedException {
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, Shape.SMALL, places)) {
            cluster.start();
            cluster.startLoad();
            for (int round = 1; round <= rounds; round++) {
                pause(random, MAX_PAUSE_MILLIS);
                String what = trouble.make(cluster);
                pause(random, MAX_PAUSE_MILLIS);
                cluster.requireNoViolation();
                if (round % checkEvery == 0 || round == rounds) {
                    cluster.stopLoad();
                    cluster.check(round == rounds);
                    cluster.startLoad();
                }
                run.say(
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
