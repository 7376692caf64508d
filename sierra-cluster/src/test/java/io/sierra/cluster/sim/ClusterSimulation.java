package io.sierra.cluster.sim;

import static io.sierra.cluster.sim.SimulatedLog.PLENTY;

import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Message;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.sim.Links.Topology;
import io.sierra.storage.SimulationTrace;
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
 * The replicas of one partition in one thread and in virtual time. A seed decides their number, the
 * faults of the network and the disks, crashes and joins, and always tells the same story.
 *
 * <p>Faults stay within what the protocol promises to survive: a disk is lost only while all other
 * voters have theirs and make a majority without it.
 */
public final class ClusterSimulation implements SimulatedNode.Network {
    /** Events expire in the stories from this seed on, but for every fourth one. */
    static final long FIRST_SEED_WITH_EXPIRY = 10_000;

    private static final int TICK_MILLIS = 20;
    private static final int CLIENT_MILLIS = 50;
    private static final int TROUBLES = 8;

    /** Time within which a connected majority has a leader and stores events again. */
    private static final int RECOVERY_MILLIS = 8_000;

    private static final int QUIET_MILLIS = 4_000;

    private final Random random;
    private final History history = new History();
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final VirtualTime time = new VirtualTime();
    private final Clients clients;
    private final Links links;
    private final Map<SimulatedNode, SimulatedNode.Copy> copies = new LinkedHashMap<>();
    private final boolean hasFixedMembers;
    private final boolean hasExpiry;
    private final int replicas;
    private final Topology lastTopology;
    private int lossPercent = 2;
    private @Nullable SimulatedNode mustNotLead;
    private long lives;

    ClusterSimulation(long seed) {
        this(new Random(seed), seed >= FIRST_SEED_WITH_EXPIRY && seed % 4 != 3);
    }

    private ClusterSimulation(Random random, boolean hasExpiry) {
        this(
                random,
                random.nextInt(4) == 0 ? 5 : 3,
                random.nextInt(3) > 0,
                Topology.any(random),
                hasExpiry);
    }

    /** A story with fixed members, whose network ends like this. */
    ClusterSimulation(long seed, int replicas, Topology topology) {
        this(
                new Random(seed),
                replicas,
                /* hasFixedMembers= */ true,
                topology,
                /* hasExpiry= */ false);
    }

    private ClusterSimulation(
            Random random,
            int replicas,
            boolean hasFixedMembers,
            Topology lastTopology,
            boolean hasExpiry) {
        this.random = random;
        this.replicas = replicas;
        this.hasFixedMembers = hasFixedMembers;
        this.lastTopology = hasFixedMembers ? lastTopology : Topology.FULL;
        this.hasExpiry = hasExpiry;
        clients = new Clients(random, hasExpiry);
        int count = hasFixedMembers ? replicas : replicas + random.nextInt(2);
        boolean grows = !hasFixedMembers && random.nextBoolean();
        for (int i = 0; i < count; i++) {
            nodes.add(new SimulatedNode(i, ++lives, List.of(), history, this, random));
        }
        List<Member> founders =
                nodes.stream().limit(grows ? 1 : replicas).map(node -> node.member).toList();
        SimulatedEntry first =
                new SimulatedEntry(0, 0, new Configuration(founders, /* serveFrom= */ 0));
        for (SimulatedNode node : nodes) {
            if (founders.contains(node.member)) {
                node.log.write(1, List.of(first));
                node.log.synced(1);
            }
            node.start(0);
        }
        links = new Links(count, random);
        time.after(random.nextInt(TICK_MILLIS), this::tick);
        time.after(CLIENT_MILLIS, this::actAsClients);
    }

    /** Tells the story of a seed. */
    public static void tell(long seed, SimulationTrace trace) {
        ClusterSimulation simulation = new ClusterSimulation(seed);
        simulation.run();
        simulation.setDisksBack();
        trace.note("%s", simulation.summary());
    }

    /** Runs the whole story; throws if something happens that must not. */
    void run() {
        for (int trouble = 0; trouble < TROUBLES; trouble++) {
            runFor(200 + random.nextInt(1_500));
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

    /**
     * Goes on after {@link #run} with disks that are set back to old copies, one after the other or
     * together. Events may then be lost, but nodes that still have them must say so.
     */
    void setDisksBack() {
        if (hasFixedMembers) {
            links.connect(Topology.FULL);
            mustNotLead = null;
            nodes.forEach(node -> node.log.room = PLENTY);
            new OldCopies(random, nodes, history, clients, time).setBack(copies);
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
                    node.replica.setTarget(target());
                }
                if (random.nextInt(5) == 0) {
                    node.replica.setFullNodes(time.now(), fullNodes());
                }
                node.replica.onTick(time.now());
                node.settle(time.now());
                if (node == mustNotLead && node.replica.isLeading()) {
                    throw History.violation("a node leads that has no room, and others have some");
                }
            }
        }
    }

    /** The first nodes, or others once one has been moved. */
    private List<Member> target() {
        return IntStream.range(0, replicas)
                .mapToObj(i -> nodes.get((i + moved) % nodes.size()).member)
                .toList();
    }

    private Set<Integer> fullNodes() {
        return nodes.stream()
                .filter(node -> node.log.room != PLENTY)
                .map(node -> node.index)
                .collect(Collectors.toSet());
    }

    /** A node tells that its disk is full before it is. */
    private int roomLeft() {
        return random.nextInt(3) * random.nextInt(500);
    }

    private int moved;

    private void actAsClients() {
        time.after(CLIENT_MILLIS, this::actAsClients);
        clients.act(time.now(), nodes);
        nodes.forEach(SimulatedNode::rewriteSometimes);
        for (SimulatedNode node : nodes) {
            if (hasExpiry && random.nextInt(2 << node.index) == 0) { // some are much slower
                node.makeSomeRuns();
            }
        }
    }

    // ---- Trouble

    private void makeTrouble() {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(hasFixedMembers ? 10 : 12)) {
            case 0, 1, 2 -> crash(node);
            case 3 -> nodes.forEach(this::crash);
            case 4, 5 -> links.cutSome();
            case 6 -> links.connect(Topology.any(random));
            case 7 -> links.connect(Topology.FULL);
            case 8 -> failDisk(node);
            case 9 -> node.log.room = node.log.room == PLENTY ? roomLeft() : PLENTY;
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

    /**
     * Lets a node lag, and forget how much is confirmed: it is sent runs of which it has a part.
     */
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
        if (isEverybodyThere && nodes.stream().allMatch(SimulatedNode::isUp)) {
            node.loseDisk(++lives);
            time.after(50 + random.nextInt(1_000), () -> restart(node));
        }
    }

    /** Whether all its voters have their disks, and any one could be missing. */
    private boolean isWholeFor(Configuration configuration) {
        return configuration.voters().isEmpty()
                || (configuration.voters().size() >= 3
                        && configuration.voters().stream()
                                .allMatch(voter -> nodes.get(voter.node()).member.equals(voter)));
    }

    /**
     * Leaves the network as it is: events are stored again, and leaders change no more. If all
     * nodes hear each other, one may lack room, and must not lead.
     */
    private void settleDown() {
        SimulatedNode full = nodes.get(random.nextInt(nodes.size()));
        boolean isFull = hasFixedMembers && lastTopology == Topology.FULL && random.nextInt(3) == 0;
        nodes.forEach(node -> node.log.room = isFull && node == full ? roomLeft() : PLENTY);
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
        long confirmed = history.confirmedIndex();
        runFor(QUIET_MILLIS);
        requireErased(confirmed);
        if (history.acknowledgedEvents() < events + QUIET_MILLIS / CLIENT_MILLIS / 4) {
            throw History.violation(
                    "%d events in %d ms, though the network (%s) has been quiet"
                            .formatted(
                                    history.acknowledgedEvents() - events,
                                    QUIET_MILLIS,
                                    lastTopology));
        }
    }

    /** Requires that each replica has followed all orders up to an index, if it hears of them. */
    private void requireErased(long confirmed) {
        for (SimulatedNode node : nodes) {
            long watermark = node.replica == null ? 0 : node.replica.watermark();
            if (watermark >= confirmed) {
                node.log.rewrite(watermark);
                node.log.makeRuns(1, watermark);
                history.requireContent(node.log, watermark);
            } else if (lastTopology == Topology.FULL
                    && target().contains(node.member)
                    && node.log.room == PLENTY) {
                throw History.violation("%s has not heard of all orders".formatted(node.member));
            }
        }
    }

    /** Leaderships that begin while nothing happens to the network. */
    int leadershipsWhileQuiet(long millis) {
        int before = history.leaderships();
        runFor(millis);
        return history.leaderships() - before;
    }

    // ---- Network and disks

    @Override
    public void send(SimulatedNode from, Member to, Message sent) {
        Message message = hasExpiry && random.nextBoolean() ? withWholeRun(sent, from.log) : sent;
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

    /** Lets a message that begins within a run begin before it, so that the receiver has to cut. */
    private static Message withWholeRun(Message message, SimulatedLog log) {
        if (!(message instanceof Message.Append append) || append.entries().isEmpty()) {
            return message;
        }
        long first = log.runStartOf(append.previous().index() + 1);
        List<ReplicaLog.Entry> entries = new ArrayList<>(append.entries());
        entries.set(0, log.toSend(first));
        LogPoint previous = new LogPoint(log.termAt(first - 1), first - 1);
        return new Message.Append(
                append.term(), append.round(), previous, entries, append.watermark());
    }

    private void deliver(Member sender, SimulatedNode receiver, Member to, Message message) {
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

    History history() {
        return history;
    }

    /** Summary for people. */
    String summary() {
        long diverged =
                nodes.stream()
                        .filter(node -> node.replica != null && node.replica.divergedFrom() > 0)
                        .count();
        return ("%d replicas, %d leaderships, %d events confirmed, %d acknowledged, %d refused,"
                        + " %d logs with events that others have forgotten,"
                        + " %d runs sent, %d cut, %d events stored again")
                .formatted(
                        nodes.size(),
                        history.leaderships(),
                        history.confirmedEvents(),
                        history.acknowledgedEvents(),
                        clients.refusals(),
                        diverged,
                        history.runsSent(),
                        history.runsCut(),
                        history.eventsStoredAgain());
    }
}
