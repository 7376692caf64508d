package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.MILLI;
import static io.sierra.cluster.node.SimulatedSite.SECOND;
import static io.sierra.cluster.node.StatusOracle.require;

import io.sierra.cluster.manager.PeerProcessRegistry;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.DuplicateNodeProcess;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;

/**
 * A deterministic simulation of the identity of nodes: returning disks, duplicate indexes, foreign
 * clusters, lost disks, and removals during a network partition. The nodes run the server's own
 * membership code. After each episode, the {@link StatusOracle} checks the status of every member.
 */
public final class MembershipSimulation {
    /** Exceeds the failure timeout, the grace periods of the status, and an election. */
    private static final long SETTLE = 12 * SECOND;

    private static final int MAX_NODES = 12;

    private static final int MAIN = 0;
    private static final int APART = 1;

    private final SimulatedSite site;
    private final StatusOracle oracle;

    /** The machines that must be the members of the cluster. */
    private final List<SimulatedMachine> members = new ArrayList<>();

    private MembershipSimulation(long seed, SimulationTrace trace) {
        this.site =
                new SimulatedSite(
                        RandomGeneratorFactory.of("L64X128MixRandom").create(seed), trace);
        this.oracle = new StatusOracle(site);
    }

    /** Runs the simulation for one seed; throws if a check fails. */
    public static void run(long seed, SimulationTrace trace) throws IOException {
        new MembershipSimulation(seed, trace).run();
    }

    private void run() throws IOException {
        int nodeCount = site.random().nextInt(3, 7);
        if (nodeCount == 6) {
            nodeCount = site.random().nextInt(6, MAX_NODES + 1); // these clusters have cells
        }
        List<SimulatedMachine> foreign = isOneIn(2) ? formCluster(nodeCount, APART) : List.of();
        if (!foreign.isEmpty() && isOneIn(3)) {
            growBesideLeftover(nodeCount, foreign);
        } else {
            members.addAll(formCluster(nodeCount, MAIN));
        }
        if (nodeCount == 3) {
            interruptCloneOfFounder();
        }
        for (int episodes = site.random().nextInt(1, 4); episodes > 0; episodes--) {
            int kind = site.random().nextInt(6);
            site.note("-- episode %d", kind);
            switch (kind) {
                case 0, 1 -> returnReplacedMachine();
                case 2 -> startDuplicates();
                case 3 -> meet(foreign.isEmpty() ? formCluster(nodeCount, APART) : foreign);
                default -> removeDuringSplit();
            }
            site.pass(SETTLE / 2);
            awaitReplication(members);
            requireServing();
        }
        if (isOneIn(2)) {
            replaceSeveralDisks();
        }
        kill(site.machines());
    }

    // ---- Episodes

    /** A node that is the only voter meets a minority of another cluster, then grows. */
    private void growBesideLeftover(int nodeCount, List<SimulatedMachine> foreign)
            throws IOException {
        IntStream.range(0, nodeCount).forEach(i -> members.add(site.add(i, nodeCount, MAIN)));
        members.getFirst().storeEvent();
        members.getFirst().start();
        site.pass(3 * SECOND);
        SimulatedMachine leftover = site.anyOf(foreign);
        leftover.network = MAIN;
        leftover.start();
        passWithoutFence(SETTLE);
        requireExcluded(List.of(leftover));
        requireServing();
        start(members);
        awaitReplication(members);
        kill(foreign);
        site.pass(SETTLE / 2);
    }

    /**
     * Node 0 loses its disk, and its clone is interrupted at any stage. A node 0 with data but
     * without a cluster id would found a second cluster.
     */
    private void interruptCloneOfFounder() throws IOException {
        site.note("-- node 0 clones");
        requireServing();
        members.forEach(member -> member.node().sealSegment());
        await(() -> members.stream().allMatch(member -> member.node().hasSealedSegment()));
        SimulatedMachine founder = members.getFirst();
        UUID cluster = founder.clusterId();
        var _ = founder.swapDisk(new MemoryDevice());
        for (int left = site.random().nextInt(1, 6); left > 0; left--) {
            founder.start();
            if (isOneIn(2)) {
                await(() ->
                        founder.installedClones > 0
                                || founder.node().cluster.cloneService().mayHoldDonorFiles());
            }
            pause(400 * MILLI);
            founder.network = isOneIn(2) ? APART : MAIN;
            founder.restart();
            pause(founder.network == APART ? 6 * SECOND : 200 * MILLI);
            UUID stored = founder.clusterId();
            require(
                    stored == null ? founder.installedClones == 0 : stored.equals(cluster),
                    "%s has the cluster id %s",
                    founder,
                    String.valueOf(stored));
            founder.network = MAIN;
        }
        awaitReplication(members);
        require(founder.installedClones == 1, "%s has not installed exactly one clone", founder);
        require(Objects.equals(cluster, founder.clusterId()), "%s is in another cluster", founder);
        site.pass(SETTLE);
        requireServing();
    }

    /** A machine fails or is cut off, is replaced, and returns at any stage of the replacement. */
    private void returnReplacedMachine() throws IOException {
        SimulatedMachine old = site.anyOf(members);
        if (isOneIn(2)) {
            old.kill();
        }
        old.network = APART;
        pause(6 * SECOND);
        SimulatedMachine successor = site.add(old.index, old.nodeCount, MAIN);
        members.set(members.indexOf(old), successor);
        successor.start();
        boolean isComplete = isOneIn(2);
        if (isComplete) {
            awaitReplication(members);
            site.pass(PeerProcessRegistry.SETTLE_NANOS);
        } else {
            pause(6 * SECOND);
        }
        old.network = MAIN;
        old.start();
        if (isComplete) {
            passWithoutFence(3 * SECOND);
            disturb(successor);
        } else {
            restartAnyExcept(successor);
        }
        site.pass(SETTLE);
        boolean isOldBack = !isComplete && successor.node().isFenced();
        if (isOldBack) {
            members.set(members.indexOf(successor), old);
        }
        requireExcluded(List.of(isOldBack ? successor : old));
        requireServing();
        (isOldBack ? successor : old).kill();
    }

    /** Restarts a member that has a duplicate, or breaks its link to one other member. */
    private void disturb(SimulatedMachine member) throws IOException {
        SimulatedMachine other = site.anyOf(members);
        if (other.equals(member) || isOneIn(2)) {
            other.restart();
        } else {
            member.unreachable = other;
            passWithoutFence(PeerProcessRegistry.RESTART_NANOS + SETTLE);
            member.unreachable = null;
        }
    }

    /** Machines start with the settings of running members, and with empty or cloned disks. */
    private void startDuplicates() throws IOException {
        List<SimulatedMachine> duplicates = new ArrayList<>();
        for (SimulatedMachine member : someOf(members, members.size())) {
            duplicates.add(site.add(member.index, member.nodeCount, MAIN));
            if (isOneIn(3)) {
                duplicates.getLast().swapDisk(member.snapshot());
            }
            duplicates.getLast().start();
            passWithoutFence(site.random().nextLong(SECOND));
        }
        passWithoutFence(SETTLE);
        requireExcluded(duplicates);
        disturb(site.anyOf(members));
        site.pass(SETTLE);
        requireExcluded(duplicates);
        requireServing();
        kill(duplicates);
    }

    /** Some or all nodes of another cluster start in the network of the members. */
    private void meet(List<SimulatedMachine> foreign) throws IOException {
        kill(foreign);
        List<SimulatedMachine> visitors = someOf(foreign, foreign.size());
        site.pass(SECOND);
        for (SimulatedMachine visitor : visitors) {
            visitor.network = MAIN;
            visitor.start();
            passWithoutFence(site.random().nextLong(SECOND));
        }
        passWithoutFence(3 * SECOND);
        for (SimulatedMachine restarted : someOf(members, members.size())) {
            restarted.restart();
            site.pass(3 * SECOND);
        }
        site.anyOf(visitors).restart();
        site.pass(SETTLE);
        requireExcluded(visitors);
        requireServing();
        kill(foreign);
    }

    /** Disks are lost together, and some of their nodes restart empty. Then the disks return. */
    private void replaceSeveralDisks() throws IOException {
        List<SimulatedMachine> lost = someOf(members, members.size() - 1);
        Map<SimulatedMachine, MemoryDevice> disks = new LinkedHashMap<>();
        for (SimulatedMachine machine : lost) {
            disks.put(machine, machine.swapDisk(new MemoryDevice()));
        }
        pause(6 * SECOND);
        start(someOf(lost, lost.size()));
        restartAnyExcept(lost.getFirst());
        site.pass(SETTLE);
        var _ = oracle.check(members);
        kill(lost);
        disks.forEach(SimulatedMachine::swapDisk);
        start(lost);
        site.pass(SETTLE);
        var _ = oracle.check(members); // new disks may have become the majority of a partition
    }

    /** Each side of a network partition tries to remove nodes of the other side. */
    private void removeDuringSplit() throws IOException {
        if (members.size() == 5) {
            requestCells();
        }
        List<SimulatedMachine> apart = someOf(members, members.size() / 2);
        apart.forEach(machine -> machine.network = APART);
        @SuppressWarnings("UndefinedEquals") // each removal has its own future
        Map<Future<Boolean>, SimulatedMachine> removals = new LinkedHashMap<>();
        for (int i = 0; i < 4 && members.size() > 3 + removals.size() / 2; i++) {
            pause(isOneIn(3) ? 5 * SECOND : 100 * MILLI);
            SimulatedMachine asked = site.anyOf(members);
            SimulatedMachine removed =
                    site.anyOf(members.stream().filter(it -> it.network != asked.network).toList());
            try {
                removals.put(asked.node().remove(removed.index), removed);
                site.note("%s removes %s", asked, removed);
            } catch (IOException | IllegalArgumentException e) {
                site.note("%s: %s", asked, e.toString());
            }
        }
        if (isOneIn(3)) {
            SimulatedMachine asked = site.anyOf(apart);
            site.note("%s confirms the size", asked);
            asked.node().cluster.resize(members.size());
        }
        site.pass(SETTLE);
        if (removals.isEmpty()) {
            var _ = oracle.check(members);
        }
        apart.forEach(machine -> machine.network = MAIN);
        site.pass(SETTLE);
        ClusterStatus status = members.getFirst().node().cluster.status();
        List<SimulatedMachine> left =
                members.stream().filter(it -> isRemoved(it.index, status)).toList();
        removals.forEach((outcome, removed) ->
                require(
                        !outcome.isDone() || !outcome.resultNow() || left.contains(removed),
                        "the removal of %s has reported success, but was undone",
                        removed));
        members.removeAll(left);
        awaitReplication(members);
        kill(left);
    }

    /** The split that follows may keep some nodes from hearing of the cells. */
    private void requestCells() {
        try {
            var _ = site.anyOf(members).node().moveIntoCells();
        } catch (IOException e) {
            site.note("no cells: %s", e.toString());
        }
        pause(200 * MILLI);
    }

    private static boolean isRemoved(int node, ClusterStatus status) {
        return status.nodes().stream().noneMatch(it -> it.index() == node && it.wantedNodes() > 0);
    }

    // ---- Checks

    private void requireServing() {
        require(oracle.check(members), "some partition rejects appends");
    }

    /** Requires that the machines are fenced, and that each member names their indexes. */
    private void requireExcluded(List<SimulatedMachine> outsiders) {
        for (SimulatedMachine outsider : outsiders) {
            require(outsider.node().isFenced(), "%s is not fenced", outsider);
            for (SimulatedMachine member : members) {
                require(
                        member.process() == null || names(member.node(), outsider),
                        "%s does not name %s",
                        member,
                        outsider);
            }
        }
    }

    private static boolean names(SimulatedClusterNode node, SimulatedMachine outsider) {
        return node.cluster.availability().duplicateProcesses().stream()
                        .map(DuplicateNodeProcess::address)
                        .anyMatch((outsider.name + ":1")::equals)
                || node.cluster.status().nodes().stream()
                        .anyMatch(it ->
                                it.clientAddress().equals(outsider.name) && !it.canParticipate());
    }

    private void passWithoutFence(long duration) {
        site.time()
                .pass(
                        duration,
                        () -> {
                            for (SimulatedMachine member : members) {
                                SimulatedClusterNode node = member.process();
                                if (node != null && node.isFenced()) {
                                    throw new AssertionError(
                                            member
                                                    + ": "
                                                    + node.cluster.availability().fencingReason());
                                }
                            }
                        });
    }

    /** Waits until the voters of every partition are the assigned machines. */
    private void awaitReplication(List<SimulatedMachine> cluster) {
        await(() -> cluster.stream().allMatch(machine -> isReplicated(machine.node(), cluster)));
    }

    static boolean isReplicated(SimulatedClusterNode node, List<SimulatedMachine> cluster) {
        ClusterStatus status = node.cluster.status();
        return status.nodes().stream().filter(ClusterStatus.Member::canParticipate).count()
                        >= cluster.size()
                && status.partitions().stream()
                        .allMatch(it ->
                                it.leader() >= 0
                                        && !it.wanted().isEmpty()
                                        && it.voters().equals(it.wanted())
                                        && (!it.wanted().contains(node.self.node())
                                                || node.table
                                                        .replicaStateOf(it.id())
                                                        .isBootstrappedBy(node.self)));
    }

    private void await(BooleanSupplier condition) {
        long deadline = site.time().now() + 120 * SECOND;
        while (!condition.getAsBoolean()) {
            if (site.time().now() > deadline) {
                StringBuilder text = new StringBuilder("the partitions are not replicated");
                site.running().forEach(it -> text.append("\n" + it + ": " + it.cluster.status()));
                throw new AssertionError(text);
            }
            site.pass(200 * MILLI);
        }
    }

    // ---- Machines

    private List<SimulatedMachine> formCluster(int nodeCount, int network) throws IOException {
        List<SimulatedMachine> cluster =
                IntStream.range(0, nodeCount)
                        .mapToObj(i -> site.add(i, nodeCount, network))
                        .toList();
        start(cluster);
        awaitReplication(cluster);
        site.pass(PeerProcessRegistry.SETTLE_NANOS);
        if (network == APART) {
            kill(cluster);
        }
        return cluster;
    }

    private void restartAnyExcept(SimulatedMachine spared) throws IOException {
        SimulatedMachine machine = site.anyOf(members);
        if (!machine.equals(spared) && machine.process() != null && isOneIn(2)) {
            machine.restart();
        }
    }

    private static void start(List<SimulatedMachine> machines) throws IOException {
        for (SimulatedMachine machine : machines) {
            machine.start();
        }
    }

    private static void kill(List<SimulatedMachine> machines) {
        for (SimulatedMachine machine : machines) {
            machine.kill();
        }
    }

    /** Returns between one and {@code most} of the machines, in random order. */
    private List<SimulatedMachine> someOf(List<SimulatedMachine> machines, int most) {
        List<SimulatedMachine> shuffled = new ArrayList<>(machines);
        Collections.shuffle(shuffled, site.random());
        return List.copyOf(shuffled.subList(0, site.random().nextInt(most) + 1));
    }

    private void pause(long longest) {
        site.pass(site.random().nextLong(longest));
    }

    private boolean isOneIn(int times) {
        return site.random().nextInt(times) == 0;
    }
}
