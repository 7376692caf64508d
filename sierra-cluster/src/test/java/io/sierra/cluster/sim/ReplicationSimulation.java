package io.sierra.cluster.sim;

import static io.sierra.cluster.sim.SimulatedLog.UNLIMITED;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.cluster.sim.SimulatedNetworkTopology.Topology;
import io.sierra.storage.testing.SimulationTrace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic, single-threaded simulation of one partition's replication protocol. The seed
 * determines the replica count, network and disk faults, crashes and membership changes.
 *
 * <p>Faults stay within the guarantees: a disk is lost only if the other voters form a quorum.
 */
public final class ReplicationSimulation implements SimulatedNode.Network {
    /** From this seed on, three out of four simulations also expire events. */
    static final long FIRST_SEED_WITH_EXPIRY = 10_000;

    /** From this seed on, one in three simulations often replaces disks, and clones them. */
    static final long FIRST_SEED_WITH_CLONES = 21_000;

    private static final int TICK_MILLIS = 20;
    private static final int CLIENT_MILLIS = 50;
    private static final int TROUBLES = 8;

    /** Deadline for a connected quorum to elect a leader and accept appends again. */
    private static final int RECOVERY_MILLIS = 8_000;

    private static final int QUIET_MILLIS = 4_000;

    private final Random random;
    private final InvariantChecker history = new InvariantChecker();
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final VirtualTimeScheduler time = new VirtualTimeScheduler();
    private final SimulatedPartitionClients clients;
    private final SimulatedNetworkTopology links;
    private final Map<SimulatedNode, SimulatedNode.DiskCopy> copies = new LinkedHashMap<>();
    private final boolean hasFixedMembers;
    private final boolean hasExpiry;
    private final boolean hasClones;
    private final List<SimulatedNode.CrashImage> images = new ArrayList<>();
    private final int replicas;
    private final Topology lastTopology;
    private int lossPercent = 2;
    private @Nullable SimulatedNode mustNotLead;
    private long incarnations;
    private int clones;

    ReplicationSimulation(long seed) {
        this(
                new Random(seed),
                seed >= FIRST_SEED_WITH_EXPIRY && seed % 4 != 3,
                seed >= FIRST_SEED_WITH_CLONES && seed % 3 == 0);
    }

    private ReplicationSimulation(Random random, boolean hasExpiry, boolean hasClones) {
        this(
                random,
                random.nextInt(4) == 0 ? 5 : 3,
                random.nextInt(3) > 0 && !hasClones,
                Topology.any(random),
                hasExpiry,
                hasClones);
    }

    /** Creates a run with fixed members, whose network ends in the given topology. */
    ReplicationSimulation(long seed, int replicas, Topology topology) {
        this(
                new Random(seed),
                replicas,
                /* hasFixedMembers= */ true,
                topology,
                /* hasExpiry= */ false,
                /* hasClones= */ false);
    }

    private ReplicationSimulation(
            Random random,
            int replicas,
            boolean hasFixedMembers,
            Topology lastTopology,
            boolean hasExpiry,
            boolean hasClones) {
        this.random = random;
        this.replicas = replicas;
        this.hasFixedMembers = hasFixedMembers;
        this.lastTopology = hasFixedMembers ? lastTopology : Topology.FULL;
        this.hasExpiry = hasExpiry;
        this.hasClones = hasClones;
        clients = new SimulatedPartitionClients(random, hasExpiry);
        int count = hasFixedMembers ? replicas : replicas + random.nextInt(2);
        boolean grows = !hasFixedMembers && random.nextBoolean();
        for (int i = 0; i < count; i++) {
            nodes.add(new SimulatedNode(i, ++incarnations, List.of(), history, this, random));
        }
        List<Member> founders =
                nodes.stream().limit(grows ? 1 : replicas).map(node -> node.member).toList();
        SimulatedEntry first =
                new SimulatedEntry(0, 0, new VoterConfiguration(founders, /* serveFrom= */ 0));
        for (SimulatedNode node : nodes) {
            if (founders.contains(node.member)) {
                node.log.write(1, List.of(first));
                node.log.synced(1);
            }
            node.start(0);
        }
        links = new SimulatedNetworkTopology(count, random);
        time.after(random.nextInt(TICK_MILLIS), this::tick);
        time.after(CLIENT_MILLIS, this::actAsClients);
    }

    /** Runs the simulation for one seed, and traces a summary. */
    public static void tell(long seed, SimulationTrace trace) {
        ReplicationSimulation simulation = new ReplicationSimulation(seed);
        simulation.run();
        simulation.setDisksBack();
        trace.note("%s", simulation.summary());
    }

    /** Runs the simulation; throws if an invariant is violated. */
    void run() {
        for (int trouble = 0; trouble < TROUBLES; trouble++) {
            runFor(200 + random.nextInt(1_500));
            if (hasClones) {
                takeSomeImage();
                loseDisk(nodes.get(random.nextInt(nodes.size())));
            }
            makeTrouble();
            if (hasExpiry) {
                leaveBehind(nodes.get(random.nextInt(nodes.size())));
            }
            copySomeDisk();
        }
        settleDown();
    }

    private void copySomeDisk() {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        copies.put(node, node.copyDisk());
    }

    /** Rolls disks back after {@link #run}; nodes that keep lost events must report divergence. */
    void setDisksBack() {
        if (hasFixedMembers) {
            links.connect(Topology.FULL);
            mustNotLead = null;
            nodes.forEach(node -> node.log.room = UNLIMITED);
            new ReplicaRollbackScenario(random, nodes, history, clients, time).setBack(copies);
        }
    }

    private void runFor(long millis) {
        time.pass(
                millis,
                () -> {
                    if (hasFixedMembers) {
                        history.requireDurable(
                                nodes.stream().map(node -> node.log).toList(),
                                nodes.size() / 2 + 1);
                    }
                });
    }

    private void tick() {
        time.after(TICK_MILLIS, this::tick);
        for (SimulatedNode node : nodes) {
            if (node.replica != null) {
                if (!hasFixedMembers && random.nextInt(5) == 0) {
                    node.replica.setTargetVoters(target());
                }
                if (random.nextInt(5) == 0) {
                    node.replica.setDiskFullNodes(time.now(), fullNodes());
                }
                node.replica.onTick(time.now());
                node.settle(time.now());
                if (node == mustNotLead && node.replica.isLeading()) {
                    throw InvariantChecker.violation(
                            "a node leads that has no room, and others have some");
                }
            }
        }
    }

    /** Returns the target voters: consecutive nodes, starting at {@link #moved}. */
    private List<Member> target() {
        return IntStream.range(0, replicas)
                .mapToObj(i -> nodes.get((i + moved) % nodes.size()).member)
                .toList();
    }

    private Set<Integer> fullNodes() {
        return nodes.stream()
                .filter(node -> node.log.room != UNLIMITED)
                .map(node -> node.index)
                .collect(Collectors.toSet());
    }

    /** Returns a small remaining capacity, since a node reports a full disk slightly early. */
    private int roomLeft() {
        return random.nextInt(3) * random.nextInt(500);
    }

    private int moved;

    private void actAsClients() {
        time.after(CLIENT_MILLIS, this::actAsClients);
        clients.act(time.now(), nodes);
        nodes.forEach(SimulatedNode::rewriteSometimes);
        for (SimulatedNode node : nodes) {
            if (hasExpiry
                    && random.nextInt(2 << node.index) == 0) { // some nodes compact much less often
                node.makeSomeRuns();
            }
        }
    }

    // ---- Fault injection

    private void makeTrouble() {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(hasFixedMembers ? 10 : 12)) {
            case 0, 1, 2 -> crash(node);
            case 3 -> nodes.forEach(this::crash);
            case 4, 5 -> links.cutSome();
            case 6 -> links.connect(Topology.any(random));
            case 7 -> links.connect(Topology.FULL);
            case 8 -> failDisk(node);
            case 9 -> node.log.room = node.log.room == UNLIMITED ? roomLeft() : UNLIMITED;
            case 10 -> moved = random.nextInt(2);
            default -> loseDisk(node);
        }
    }

    private void crash(SimulatedNode node) {
        if (node.isUp()) {
            node.crash();
            time.after(50 + random.nextInt(2_000), () -> restart(node));
        }
    }

    /** Crashes a node and lowers its commit index, so it gets expired ranges that it partly has. */
    private void leaveBehind(SimulatedNode node) {
        if (node.isUp() && random.nextBoolean()) {
            crash(node);
            node.lowerNotedWatermark(Math.max(0, node.log.size() - random.nextInt(50)));
        }
    }

    private void restart(SimulatedNode node) {
        if (!node.isUp()) {
            node.start(time.now());
        }
    }

    private void failDisk(SimulatedNode node) {
        if (node.isUp()) {
            node.failDisk(time.now());
            time.after(random.nextInt(3_000), () -> crash(node));
        }
    }

    private void loseDisk(SimulatedNode node) {
        boolean isEverybodyThere =
                nodes.stream()
                        .filter(SimulatedNode::isUp)
                        .allMatch(other -> isWholeFor(other.log.configuration()));
        // A crash can undo the newest configuration in every log, unless it is committed.
        boolean keepsQuorum = history.committedConfiguration().map(this::isWholeFor).orElse(true);
        if (isEverybodyThere && keepsQuorum && nodes.stream().allMatch(SimulatedNode::isUp)) {
            node.loseDisk(++incarnations);
            if (hasClones && random.nextInt(5) > 0) {
                startClone(node);
            } else {
                time.after(50 + random.nextInt(1_000), () -> restart(node));
            }
        }
    }

    private void takeSomeImage() {
        images.add(nodes.get(random.nextInt(nodes.size())).crashImage());
    }

    /** Keeps a new incarnation silent, and then gives it an image of any disk, of any age. */
    private void startClone(SimulatedNode node) {
        int start = node.start();
        int durationMillis = 50 + random.nextInt(2_500);
        time.after(random.nextInt(durationMillis), this::takeSomeImage);
        time.after(
                durationMillis,
                () -> {
                    if (node.start() == start) { // otherwise the node may have answered a leader
                        int age = random.nextBoolean() ? 0 : random.nextInt(images.size());
                        node.install(images.reversed().get(age), time.now());
                        clones++;
                    }
                });
    }

    /** Returns true if all voters have their disks and the quorum can survive losing one. */
    private boolean isWholeFor(VoterConfiguration configuration) {
        return configuration.voters().isEmpty()
                || (configuration.voters().size() >= 3
                        && configuration.voters().stream()
                                .allMatch(voter -> nodes.get(voter.node()).member.equals(voter)));
    }

    /**
     * Stops faults and fixes the topology, then requires progress. In a fully connected network one
     * disk may stay full, and its node must not lead.
     */
    private void settleDown() {
        SimulatedNode full = nodes.get(random.nextInt(nodes.size()));
        boolean isFull = hasFixedMembers && lastTopology == Topology.FULL && random.nextInt(3) == 0;
        nodes.forEach(node -> node.log.room = isFull && node == full ? roomLeft() : UNLIMITED);
        links.connect(lastTopology);
        lossPercent = 0;
        nodes.forEach(this::restart);
        for (SimulatedNode node : nodes) {
            if (node.isUp() && node.hasFailedDisk()) {
                node.crash();
                restart(node);
            }
        }
        runFor(RECOVERY_MILLIS);
        mustNotLead = isFull ? full : null;
        int events = history.acknowledgedEvents();
        long confirmed = history.committedIndex();
        runFor(QUIET_MILLIS);
        requireErased(confirmed);
        if (history.acknowledgedEvents() < events + QUIET_MILLIS / CLIENT_MILLIS / 4) {
            throw InvariantChecker.violation(
                    "%d events in %d ms, though the network (%s) has been quiet"
                            .formatted(
                                    history.acknowledgedEvents() - events,
                                    QUIET_MILLIS,
                                    lastTopology));
        }
    }

    /** Requires every reachable replica to have applied all tombstones up to an index. */
    private void requireErased(long confirmed) {
        for (SimulatedNode node : nodes) {
            long watermark = node.replica == null ? 0 : node.replica.committedIndex();
            if (watermark >= confirmed) {
                node.log.rewrite(watermark);
                node.log.makeRuns(1, watermark);
                history.requireContent(node.log, watermark);
            } else if (lastTopology == Topology.FULL
                    && target().contains(node.member)
                    && node.log.room == UNLIMITED) {
                throw InvariantChecker.violation(
                        "%s has not reached the commit index".formatted(node.member));
            }
        }
    }

    /** Returns the number of leader changes during a fault-free period. */
    int leadershipsWhileQuiet(long millis) {
        int before = history.leaderships();
        runFor(millis);
        return history.leaderships() - before;
    }

    // ---- Network and disks

    @Override
    public void send(SimulatedNode from, Member to, ReplicationMessage sent) {
        ReplicationMessage message =
                hasExpiry && random.nextBoolean() ? withWholeRun(sent, from.log) : sent;
        SimulatedNode receiver = nodes.get(to.node());
        if (!links.isOpen(from.index, to.node()) || random.nextInt(100) < lossPercent) {
            return;
        }
        Member sender = from.member;
        long delay = 1L + random.nextInt(3) + (random.nextInt(50) == 0 ? random.nextInt(3_000) : 0);
        time.after(delay, () -> deliver(sender, receiver, to, message));
        if (random.nextInt(100) == 0) {
            time.after(delay + random.nextInt(500), () -> deliver(sender, receiver, to, message));
        }
    }

    /** Extends a message to the start of its first expired range, which the receiver must split. */
    private static ReplicationMessage withWholeRun(ReplicationMessage message, SimulatedLog log) {
        if (!(message instanceof ReplicationMessage.Append append) || append.entries().isEmpty()) {
            return message;
        }
        long first = log.runStartOf(append.previous().index() + 1);
        List<ReplicaLog.Entry> entries = new ArrayList<>(append.entries());
        entries.set(0, log.toSend(first));
        TermIndex previous = new TermIndex(log.termAt(first - 1), first - 1);
        return new ReplicationMessage.Append(
                append.term(), append.round(), previous, entries, append.watermark());
    }

    private void deliver(
            Member sender, SimulatedNode receiver, Member to, ReplicationMessage message) {
        if (receiver.replica != null && receiver.member.equals(to)) {
            receiver.replica.onMessage(time.now(), sender, message);
            receiver.settle(time.now());
        }
    }

    @Override
    public void sync(SimulatedNode node, int start, int writes, int promises, long write) {
        long delay = 1L + random.nextInt(4) + (random.nextInt(100) == 0 ? random.nextInt(500) : 0);
        Member member = node.member;
        time.after(
                delay,
                () -> {
                    if (node.isUp() && node.start() == start && node.member.equals(member)) {
                        node.onSynced(time.now(), writes, promises, write);
                        node.settle(time.now());
                    }
                });
    }

    InvariantChecker history() {
        return history;
    }

    int clones() {
        return clones;
    }

    String summary() {
        long diverged =
                nodes.stream()
                        .filter(node ->
                                node.replica != null && node.replica.firstDivergentIndex() > 0)
                        .count();
        return ("%d replicas, %d leaderships, %d events confirmed, %d acknowledged, %d refused,"
                        + " %d logs with events that others have forgotten,"
                        + " %d runs sent, %d cut, %d events stored again, %d clones")
                .formatted(
                        nodes.size(),
                        history.leaderships(),
                        history.committedEvents(),
                        history.acknowledgedEvents(),
                        clients.rejections(),
                        diverged,
                        history.runsSent(),
                        history.runsCut(),
                        history.eventsStoredAgain(),
                        clones);
    }
}
