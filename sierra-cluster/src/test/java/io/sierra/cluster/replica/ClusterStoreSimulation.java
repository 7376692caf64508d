package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.sim.SimulatedNetworkTopology;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.DiskFault;
import io.sierra.storage.testing.SimulatedDisk;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic, single-threaded simulation of a cluster with real stores on simulated disks. The
 * seed determines all network, disk and process faults. At the end the faults stop, and the cluster
 * must make progress.
 *
 * <p>Faults stay within the guarantees: at most one disk is lost, and only when fully replicated.
 */
final class ClusterStoreSimulation {
    /** Simulations with a seed below this value do not trim any events. */
    static final long FIRST_SEED_WITH_TRIMS = 10_000;

    /** Even seeds from this value on use up to twelve nodes, zones, cells and removals. */
    static final long FIRST_SEED_WITH_ZONES = 20_000;

    /** From this value on, every third seed ends with accepted losses. */
    static final long FIRST_SEED_WITH_LOSSES = 40_000;

    private static final int MAX_TROUBLES = 12;
    private static final long WATCH_EVERY = 10 * MILLI;

    /** Deadline for all nodes to recover and accept appends again. */
    private static final long RECOVERY = 10_000 * MILLI;

    /** Deadline for a clone, which exceeds the receiver's timeouts for two donors. */
    private static final long CLONING = 90_000 * MILLI;

    /** The kinds of {@link #injectFault} below this number cause no I/O errors. */
    private static final int KINDS_WITHOUT_DISK_ERRORS = 10;

    private static final int ALL_KINDS = 14;

    private static final long STEP = 100 * MILLI;

    private final SimulationEnvironment world;
    private final CommittedEventsModel confirmed;
    private final SimulatedNetwork network;
    private final List<SimulatedServer> servers = new ArrayList<>();
    private final SimulatedClients clients;
    private final DiskRollbackScenario oldDisks;
    private final Deque<Wanted> sizes;

    /** The cluster size that nodes are started with. */
    private Wanted wanted;

    /** Indexes of the nodes that the cluster must end up with. */
    private List<Integer> indexes = List.of();

    /** Node i is in zone i modulo this number; 0 without zones. */
    private int zones;

    private final boolean isScaledOut;
    private final boolean hasLosses;
    private ReplicaPlacement placement;
    private boolean isQuiet;
    private boolean hasLostDisk;

    /** Runs the simulation for one seed, and traces a summary. */
    static void tell(long seed, SimulationTrace trace) throws IOException {
        ClusterStoreSimulation simulation = new ClusterStoreSimulation(seed, trace);
        simulation.run();
        trace.note("%s", simulation.summary());
    }

    /** Runs only the accepted losses, on a number of replicas that the seed determines. */
    static void tellLosses(long seed, SimulationTrace trace) throws IOException {
        new ClusterStoreSimulation(seed, trace).runWithLosses(1 + Math.floorMod(seed, 3));
    }

    /** Runs only the corruption of replicas, amid the other faults. */
    static void tellHealing(long seed, SimulationTrace trace) throws IOException {
        new ClusterStoreSimulation(seed, trace).runWithCorruption();
    }

    /** Runs only the cloning of emptied nodes, amid the other faults. */
    static void tellClones(long seed, SimulationTrace trace) throws IOException {
        new ClusterStoreSimulation(seed, trace, /* clones= */ true).runWithClones();
    }

    /** Runs only the loss of bucket directories and small files, amid the other faults. */
    static void tellLostFiles(long seed, SimulationTrace trace) throws IOException {
        new ClusterStoreSimulation(seed, trace).runWithLostFiles();
    }

    /** Returns true for half of the even seeds and half of the odd seeds. */
    static boolean compresses(long seed) {
        return Long.bitCount(seed) % 2 == 1;
    }

    ClusterStoreSimulation(long seed, SimulationTrace trace) {
        this(seed, trace, /* clones= */ false);
    }

    private ClusterStoreSimulation(long seed, SimulationTrace trace, boolean clones) {
        this.isScaledOut = !clones && seed >= FIRST_SEED_WITH_ZONES && seed % 2 == 0;
        this.hasLosses = seed >= FIRST_SEED_WITH_LOSSES && seed % 3 == 0;
        SimulationEnvironment small =
                SimulationEnvironment.create(
                        RandomGeneratorFactory.of("L64X128MixRandom").create(seed),
                        compresses(seed),
                        trace);
        if (clones) {
            this.world = small.fullyReplicated();
        } else {
            this.world = isScaledOut ? small.scaledOut() : small;
        }
        this.zones = isScaledOut && world.isOneIn(2) ? world.random().nextInt(3, 5) : 0;
        this.confirmed = new CommittedEventsModel(world.partitioning().partitionCount());
        this.network = new SimulatedNetwork(world);
        this.sizes = new ArrayDeque<>(world.sizes());
        this.wanted = sizes.removeFirst();
        this.placement = placement();
        addServers();
        this.clients =
                new SimulatedClients(world, servers, confirmed, seed >= FIRST_SEED_WITH_TRIMS);
        this.oldDisks = new DiskRollbackScenario(world, servers, confirmed);
        world.time().after(WATCH_EVERY, this::watch);
        trace.note(
                "%s, %s, %s, %s, %s",
                world.sizes(), world.options(), world.lengths(), world.limits(), world.times());
    }

    /** Runs the simulation; throws if an invariant is violated. */
    void run() throws IOException {
        for (SimulatedServer server : servers) {
            server.start(DiskFault.NONE);
        }
        for (int i = world.random().nextInt(MAX_TROUBLES); i >= 0; i--) {
            pass(world.random().nextLong(100, 1_500) * MILLI);
            if (!sizes.isEmpty() && world.random().nextInt(3) == 0) {
                resize();
            } else {
                injectFault();
            }
            if (world.isOneIn(2) && incomplete() == null) { // the cluster has formed
                oldDisks.copy(members().get(world.random().nextInt(wanted.nodeCount())));
            }
        }
        while (!sizes.isEmpty()) {
            resize();
            pass(world.random().nextLong(100, 5_000) * MILLI);
        }
        stopFaults();
        if (isScaledOut) {
            changeTopology();
        }
        stopSurplusNodes();
        requireProgress();
        if (world.random().nextBoolean()) {
            continueWithMinorityDown();
            requireProgress();
        }
        if (world.random().nextBoolean()) {
            continueWithFullDisk();
        }
        settle();
        clients.check();
        if (isScaledOut) {
            readAtEveryNode();
        }
        awaitCleanup();
        requireErased();
        if (hasLosses) {
            acceptLosses(world.random().nextInt(1, 4));
        } else if (!isScaledOut && servers.size() == wanted.nodeCount()) {
            confirmed.forget();
            clients.forget();
            oldDisks.setBack();
        }
    }

    private void runWithCorruption() throws IOException {
        for (SimulatedServer server : servers) {
            server.start(DiskFault.NONE);
        }
        await("all copies are there", this::incomplete);
        requireProgress();
        hasLostDisk = true; // a lost disk could take the last intact copy of an entry
        CorruptionScenario corruption = new CorruptionScenario(world, network, servers);
        // While the leader's reads fail, the model learns late that a trim is committed.
        confirmed.excuse((_, event) -> confirmed.mayHaveExpired(event));
        for (int i = world.random().nextInt(MAX_TROUBLES); i >= 0; i--) {
            for (int left = world.random().nextInt(5); left >= 0; left--) {
                corruption.corrupt();
            }
            pass(world.random().nextLong(1_500) * MILLI);
            injectFault();
            pass(world.random().nextLong(1_500) * MILLI);
        }
        stopFaults();
        clients.stop();
        pass(60 * STEP);
        corruption.suspectAll();
        pass(20 * STEP);
        await("the corruption is healed", corruption::unhealed);
        pass(160 * STEP); // replicas retry their failed reads
        for (SimulatedServer server : servers) {
            if (corruption.needsEmptyDisk(server)) {
                server.loseDisk();
                server.startNow();
            }
        }
        clients.resumeWithoutTombstones();
        requireProgress();
        confirmed.excuse((_, _) -> false);
        settle();
        clients.check();
        requireErased();
        corruption.verify();
    }

    private void runWithLostFiles() throws IOException {
        for (SimulatedServer server : servers) {
            server.start(DiskFault.NONE);
        }
        hasLostDisk = true; // each round may lose a disk
        new SimulatedHealers(world, network, servers).start();
        stopFaults();
        for (int round = world.random().nextInt(1, 3); round >= 0; round--) {
            await("all copies are there", this::incomplete);
            loseFilesWhileReplicaLags(/* losesBucket= */ round == 1);
        }
        requireProgress();
        settle();
        clients.check();
        requireErased();
    }

    /**
     * Damages a node, and leaves it alone with a node that lacks acknowledged events. If the
     * damaged node still voted, the lagging node would lead.
     */
    private void loseFilesWhileReplicaLags(boolean losesBucket) throws IOException {
        List<SimulatedServer> others = new ArrayList<>(members());
        Collections.shuffle(others, world.random());
        LostFileScenario loss = new LostFileScenario(world, others.removeLast());
        SimulatedServer lagging = others.removeLast();
        lagging.hold();
        requireProgress();
        others.forEach(SimulatedServer::hold);
        loss.corruptAndStart(losesBucket);
        lagging.startNow();
        pass(40 * STEP);

        others.forEach(SimulatedServer::release);
        isQuiet = false;
        for (int i = world.random().nextInt(4); i > 0; i--) {
            injectFault();
            pass(world.random().nextLong(1_500) * MILLI);
        }
        stopFaults();
        pass(50 * STEP); // outlasts the restarts and repairs that earlier faults have scheduled
        requireProgress();
        await("the node reports its missing bucket", loss::missingAdvice);
        loss.remedy();
    }

    private void runWithClones() throws IOException {
        CloneScenario clones = new CloneScenario(world, servers);
        for (SimulatedServer server : servers) {
            server.start(DiskFault.NONE);
        }
        hasLostDisk = true; // each round loses its own disks
        pass(world.random().nextLong(3_000) * MILLI);
        stopFaults();
        for (int round = world.random().nextInt(3); round >= 0; round--) {
            await("segments are sealed", CLONING, clones::nodeWithoutSealedSegment);
            await("all copies are there", this::incomplete);
            cloneAmidFaults(clones, /* hasDiskErrors= */ round > 0 && !world.isOneIn(3));
        }
        continueWithMinorityDown();
        requireProgress();
        settle();
        clients.check();
        requireErased();
        servers.forEach(CloneScenario::verify);
        world.note("-- %d clones are installed: %s", clones.installedClones(), summary());
    }

    /** Empties a minority of the nodes. Only a disk error excuses a fallback to the logs. */
    private void cloneAmidFaults(CloneScenario clones, boolean hasDiskErrors) throws IOException {
        List<SimulatedServer> emptied = new ArrayList<>(servers);
        Collections.shuffle(emptied, world.random());
        emptied.subList(1 + world.random().nextInt(servers.size() / 2), servers.size()).clear();
        int expected = clones.installedClones() + emptied.size();
        for (SimulatedServer server : emptied) {
            server.loseDisk();
            server.startNow();
        }
        isQuiet = false;
        network.setFaultyOneIn(world.random().nextInt(10, 200));
        for (int i = world.random().nextInt(8); i >= 0; i--) {
            pass(world.random().nextLong(50, 900) * MILLI);
            if (world.isOneIn(4)) {
                emptied.getFirst()
                        .disk()
                        .injectFault(
                                hasDiskErrors ? DiskFault.any(world.random()) : DiskFault.CRASH);
            } else {
                injectFault(hasDiskErrors ? ALL_KINDS : KINDS_WITHOUT_DISK_ERRORS);
            }
        }
        pass(world.random().nextLong(1_000) * MILLI);
        stopFaults();
        for (SimulatedServer server : emptied) {
            await("the clone ends", CLONING, () -> CloneScenario.unfinishedAt(server));
        }
        if (!hasDiskErrors && clones.installedClones() != expected) {
            throw violation(
                    "%d clones are installed instead of %d", clones.installedClones(), expected);
        }
    }

    /** Runs only the scenario of {@link #acceptLosses}, on a new cluster. */
    private void runWithLosses(int replicas) throws IOException {
        for (SimulatedServer server : servers) {
            server.start(DiskFault.NONE);
        }
        stopFaults();
        await("all copies are there", this::incomplete);
        if (replicas == 1 && wanted.replicationFactor() >= 3) {
            acceptLossAtEnd();
        }
        acceptLosses(replicas);
    }

    /**
     * Makes one replica lose the end of its log, while another may lag. The others must continue
     * with all events and without a conflict. Then empties the node, as its report advises.
     */
    private void acceptLossAtEnd() throws IOException {
        int partitionId = world.random().nextInt(world.partitioning().partitionCount());
        List<SimulatedServer> intact =
                new ArrayList<>(
                        placement.replicasOf(partitionId).stream().map(servers::get).toList());
        Collections.shuffle(intact, world.random());
        SimulatedServer corrupted = intact.removeFirst();
        clients.resumeWithoutTombstones();
        requireProgress();
        if (world.isOneIn(2)) {
            intact.getLast().hold();
        }
        requireProgress();
        clients.stop();
        await("all clients have an answer", () -> clients.open().isEmpty() ? null : "appends");
        pass(30 * STEP);
        corrupted.hold();
        if (!world.isOneIn(3)) {
            intact.forEach(SimulatedServer::hold);
        }
        AcceptedLossScenario losses = new AcceptedLossScenario(world, confirmed, partitionId);
        losses.acceptAtEnd(corrupted);
        corrupted.startNow();
        intact.forEach(SimulatedServer::release);
        pass(30 * STEP);
        clients.resumeWithoutTombstones();
        requireProgress();
        losses.verify(intact);
        await("the damaged replica reports its loss", () -> losses.unreportedAt(corrupted));
        corrupted.loseDisk();
        confirmed.ignore(/* node= */ -1);
        corrupted.startNow();
        settle();
    }

    /**
     * Accepts losses on one, two or (with 3) all replicas of a partition, while one replica may
     * lag. Then replaces a disk, and stops a minority.
     */
    private void acceptLosses(int replicas) throws IOException {
        int partitionId = world.random().nextInt(world.partitioning().partitionCount());
        List<SimulatedServer> copies =
                new ArrayList<>(
                        placement.replicasOf(partitionId).stream().map(servers::get).toList());
        Collections.shuffle(copies, world.random());
        AcceptedLossScenario losses = new AcceptedLossScenario(world, confirmed, partitionId);
        clients.resumeWithoutTombstones();
        requireProgress();
        if (world.isOneIn(2)) {
            copies.getLast().hold();
        }
        requireProgress();
        if (world.isOneIn(2)) {
            restart(copies.getFirst()); // the loss may span several terms
        }
        pass(10 * STEP);
        requireProgress();
        clients.stop();
        await("all clients have an answer", () -> clients.open().isEmpty() ? null : "appends");
        pass(5 * STEP);
        losses.accept(copies, replicas < 3 ? replicas : copies.size());
        for (SimulatedServer copy : copies) {
            copy.startNow();
        }
        clients.resumeWithoutTombstones();
        requireProgress();
        settle();

        SimulatedServer replaced = copies.get(world.random().nextInt(copies.size()));
        losses.beforeReplacing(replaced, copies);
        replaced.loseDisk();
        replaced.startLater(DiskFault.NONE);
        clients.resumeWithoutTombstones();
        pass(20 * STEP);
        continueWithMinorityDown();
        requireProgress();
        settle();
        clients.check();
        losses.verify(copies);
    }

    private ReplicaPlacement placement() {
        return ReplicaPlacement.of(
                world.partitioning().partitionCount(),
                wanted.nodeCount(),
                wanted.replicationFactor());
    }

    private void addServers() {
        indexes = Topology.nodesAfterResize(indexes, wanted.nodeCount());
        while (servers.size() < wanted.nodeCount()) {
            servers.add(
                    new SimulatedServer(
                            world, network, confirmed, servers, servers.size(), wanted));
            servers.getLast().setZone(zoneOf(servers.size() - 1));
        }
    }

    /** Returns the servers within the target cluster size. */
    private List<SimulatedServer> members() {
        return indexes.stream().map(servers::get).toList();
    }

    private String zoneOf(int node) {
        return zones == 0 ? "" : "zone-" + (node % zones);
    }

    /**
     * Adopts zones, removes a running or dead node, resizes, and adopts cells, each amid faults.
     */
    private void changeTopology() throws IOException {
        hasLostDisk = true; // a dead node and a lost disk together exceed the guarantees
        awaitMoves();
        if (zones == 0 && !world.isOneIn(3)) {
            zones = 3;
            servers.forEach(server -> server.setZone(zoneOf(server.index())));
            servers.forEach(this::restart);
            moveAmidFaults();
        }
        loseEachZone();
        SimulatedServer removed = members().get(world.random().nextInt(indexes.size()));
        world.note("-- node %d is removed", removed.index());
        if (world.isOneIn(2)) {
            removed.hold();
        }
        pass(10 * STEP);
        indexes = indexes.stream().filter(node -> node != removed.index()).toList();
        wanted = new Wanted(indexes.size(), wanted.replicationFactor());
        firstMember()
                .remove(
                        removed.index(),
                        IntStream.range(0, world.partitioning().partitionCount())
                                .mapToObj(placement::replicasOf)
                                .toList());
        moveAmidFaults();
        removed.release();
        wanted =
                new Wanted(
                        world.random().nextInt(wanted.replicationFactor(), world.nodes() + 1),
                        wanted.replicationFactor());
        world.note("-- %s", wanted);
        firstMember().resize(wanted.nodeCount());
        addServers();
        servers.forEach(server -> server.startLater(DiskFault.NONE));
        moveAmidFaults();
        loseEachZone();
        moveIntoCells();
    }

    private void moveIntoCells() {
        await("the cluster accepts or rules out cells", this::requestCells);
        moveAmidFaults();
        Topology topology = firstMember().state().topology();
        if (topology.exists() && topology.steps().getLast().hasCells()) {
            List<List<Integer>> cells = topology.steps().getLast().cells();
            for (int id = 0; id < world.partitioning().partitionCount(); id++) {
                List<Integer> replicas = placement.replicasOf(id);
                if (cells.stream().noneMatch(cell -> cell.containsAll(replicas))) {
                    throw violation("partition %d is on %s, in none of %s", id, replicas, cells);
                }
            }
            loseEachZone();
        }
    }

    /** Returns why the request must be repeated, or null. */
    private @Nullable String requestCells() {
        try {
            world.note("-- cells from %s", firstMember().state().topology());
            firstMember().moveIntoCells();
        } catch (IOException e) {
            return e.getMessage();
        } catch (IllegalArgumentException e) {
            if (zones == 0) {
                throw e;
            }
            world.note("-- %s", e.toString());
        }
        return null;
    }

    private SimulatedMembership firstMember() {
        return Objects.requireNonNull(members().getFirst().process()).membership();
    }

    private void moveAmidFaults() {
        isQuiet = false;
        for (int i = 0; i < 3; i++) {
            pass(world.random().nextLong(500) * MILLI);
            injectFault();
        }
        stopFaults();
        awaitMoves();
        readAtEveryNode();
    }

    private void awaitCleanup() {
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            int partitionId = id;
            await("moved partitions are deleted", () -> formerReplicaOf(partitionId));
        }
    }

    /**
     * Names a node that holds other partitions and still stores this one; null if there is none.
     */
    private @Nullable String formerReplicaOf(int partitionId) {
        for (SimulatedServer server : members()) {
            SimulatedProcess node = server.process();
            if (node != null
                    && !placement.replicasOf(partitionId).contains(server.index())
                    && node.store().reader().watermark(partitionId) > 0
                    && IntStream.range(0, world.partitioning().partitionCount())
                            .anyMatch(node::readsLocally)) {
                return "partition %d at %s".formatted(partitionId, node.self());
            }
        }
        return null;
    }

    private void awaitMoves() {
        pass(50 * STEP); // outlasts the restarts and repairs that earlier faults have scheduled
        await("all copies are there", this::incomplete);
    }

    /** Stops each zone in turn, if the zones have enough nodes to keep every quorum. */
    private void loseEachZone() {
        Map<String, List<SimulatedServer>> byZone =
                new TreeMap<>(
                        members().stream()
                                .collect(Collectors.groupingBy(server -> zoneOf(server.index()))));
        int copies = wanted.replicationFactor();
        if (byZone.values().stream().mapToInt(zone -> Math.min(zone.size(), copies / 2)).sum()
                < copies) {
            return;
        }
        byZone.forEach((name, zone) -> {
            world.note("-- %s fails", name);
            zone.forEach(SimulatedServer::hold);
            if (!IntStream.range(0, world.partitioning().partitionCount())
                    .allMatch(this::hasMajority)) {
                throw violation("a partition has no quorum without %s", name);
            }
            requireProgress();
            readAtEveryNode();
            zone.forEach(SimulatedServer::release);
            await("all copies are there", this::incomplete);
        });
    }

    /** Requires every running node, also a removed one, to see all events committed so far. */
    private void readAtEveryNode() {
        Set<String> open = new TreeSet<>();
        for (SimulatedServer server : servers) {
            SimulatedProcess node = server.process();
            for (int id = 0; node != null && id < world.partitioning().partitionCount(); id++) {
                read(node, id, open);
            }
        }
        await("all reads are answered", () -> open.isEmpty() ? null : open.toString());
    }

    private void read(SimulatedProcess node, int partitionId, Set<String> open) {
        String name = "partition %d at %s".formatted(partitionId, node.self());
        long committed = confirmed.end(partitionId);
        open.add(name);
        node.findLatestEnd(
                partitionId,
                (end, failure) -> {
                    if (failure != null || end < committed) {
                        throw violation(
                                "%s ends at %d instead of %d: %s",
                                name, end, committed, String.valueOf(failure));
                    }
                    if (node.readsLocally(partitionId)
                            && !placement.replicasOf(partitionId).contains(node.self().node())) {
                        throw violation("%s is read from a former replica", name);
                    }
                    open.remove(name);
                });
    }

    /** Adopts the agreed placement; describes a member that has not agreed yet, or returns null. */
    private @Nullable String disagreement() {
        Topology agreed = firstMember().state().topology();
        for (SimulatedServer server : members()) {
            Membership state = Objects.requireNonNull(server.process()).membership().state();
            if (!state.topology().equals(agreed)
                    || !agreed.nodesForClusterSize(state.size().nodeCount()).equals(indexes)
                    || !agreed.zoneOf(server.index()).equals(zoneOf(server.index()))) {
                return "node %d has %s and %s"
                        .formatted(server.index(), state.size(), state.topology());
            }
        }
        placement = Objects.requireNonNull(firstMember().state().placement());
        return null;
    }

    /** Changes the cluster size through a rolling restart. */
    private void resize() {
        wanted = sizes.removeFirst();
        placement = placement();
        int before = servers.size();
        addServers();
        world.note("-- %s", wanted);
        for (SimulatedServer server : members()) {
            if (server.index() >= before) {
                server.startLater(DiskFault.NONE);
            } else {
                world.time()
                        .after(
                                world.random().nextLong(3_000) * MILLI,
                                () -> {
                                    if (members()
                                            .contains(server)) { // unless a later resize removed it
                                        server.want(wanted);
                                        restart(server);
                                    }
                                });
            }
        }
    }

    /** Stops the surplus nodes once their partitions have moved. */
    private void stopSurplusNodes() {
        if (servers.size() > wanted.nodeCount()) {
            await("all copies are there", this::incomplete);
            servers.stream()
                    .filter(server -> !indexes.contains(server.index()))
                    .forEach(SimulatedServer::hold);
        }
    }

    private void pass(long duration) {
        world.time().pass(duration, () -> {});
    }

    /** Restarts processes that have crashed. */
    private void watch() {
        world.time().after(WATCH_EVERY, this::watch);
        for (SimulatedServer server : servers) {
            if (server.hasEnded()) {
                restart(server);
            }
        }
    }

    private void restart(SimulatedServer server) {
        server.crash();
        server.startLater(
                isQuiet || world.random().nextBoolean() ? DiskFault.NONE : DiskFault.CRASH);
    }

    private void injectFault() {
        injectFault(ALL_KINDS);
    }

    private void injectFault(int kinds) {
        SimulatedServer server = servers.get(world.random().nextInt(servers.size()));
        int kind = world.random().nextInt(kinds);
        world.note("-- trouble %d for node %d", kind, server.index());
        switch (kind) {
            case 0, 1 -> restart(server);
            case 2 -> servers.forEach(this::restart);
            case 3 -> network.links().cutSome();
            case 4 ->
                    network.links().connect(SimulatedNetworkTopology.Topology.any(world.random()));
            case 5, 6 -> network.links().connect(SimulatedNetworkTopology.Topology.FULL);
            case 7 -> network.setFaultyOneIn(world.random().nextInt(4, 200));
            case 8 -> server.stop();
            case 9 -> freeze(server);
            case 10 -> failDisk(server);
            case 11, 12 -> fillDisk(server);
            default -> loseDisk(server);
        }
    }

    private void freeze(SimulatedServer server) {
        SimulatedProcess running = server.process();
        if (running != null) {
            running.freeze(world.random().nextLong(3_000) * MILLI);
        }
    }

    /** Injects a disk fault, and repairs it after a random delay. */
    private void failDisk(SimulatedServer server) {
        server.disk().injectFault(DiskFault.any(world.random()));
        world.time().after(world.random().nextLong(3_000) * MILLI, () -> repair(server));
    }

    /** Repairs the disk, and restarts the process if the fault affected it. */
    private void repair(SimulatedServer server) {
        server.disk().heal();
        SimulatedProcess running = server.process();
        if (running != null && (server.disk().hits() > 0 || running.failure() != null)) {
            restart(server);
        }
    }

    /** Fills the disk for a while; freeing space must suffice to recover, without a restart. */
    private void fillDisk(SimulatedServer server) {
        SimulatedDisk disk = server.disk();
        disk.injectFault(DiskFault.FULL);
        for (int i = world.random().nextInt(3); i > 0; i--) {
            world.time().after(world.random().nextLong(2_000) * MILLI, disk::changeRoom);
        }
        world.time().after(2_000 * MILLI, disk::heal);
    }

    private void loseDisk(SimulatedServer server) {
        if (!hasLostDisk && incomplete() == null) {
            hasLostDisk = true;
            server.loseDisk();
            server.startLater(DiskFault.NONE);
        }
    }

    /** Describes a replica that is missing or not yet a voter; returns null if there is none. */
    private @Nullable String incomplete() {
        for (SimulatedServer server : members()) {
            if (server.process() == null) {
                return "node %d is down".formatted(server.index());
            }
        }
        String disagreement = isScaledOut ? disagreement() : null;
        if (disagreement != null) {
            return disagreement;
        }
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            List<SimulatedProcess> copies = copiesOf(id);
            List<Member> members = copies.stream().map(SimulatedProcess::self).toList();
            for (SimulatedProcess copy : copies) {
                if (!copy.hasVoters(id, members)) {
                    return "%s sees others than %s in partition %d: %s"
                            .formatted(copy.self(), members, id, copy.viewOf(id));
                }
            }
        }
        return null;
    }

    private List<SimulatedProcess> copiesOf(int partitionId) {
        return placement.replicasOf(partitionId).stream()
                .map(node -> Objects.requireNonNull(servers.get(node).process()))
                .toList();
    }

    // ---- Final checks

    /** Stops injecting faults, and repairs all disks and links. */
    private void stopFaults() {
        world.note("-- quiet");
        isQuiet = true;
        network.heal();
        servers.forEach(this::repair);
    }

    /** Stops a minority of nodes, and requires progress in partitions that still have a quorum. */
    private void continueWithMinorityDown() {
        await("all copies are there", this::incomplete);
        int gone = world.random().nextInt(1, wanted.nodeCount() / 2 + 1);
        List<SimulatedServer> held = new ArrayList<>(members());
        Collections.shuffle(held, world.random());
        held.subList(gone, held.size()).clear();
        held.forEach(SimulatedServer::hold);
        requireProgress();
        held.forEach(SimulatedServer::release);
    }

    /** Fills one disk, and requires its node to give up its leaderships. */
    private void continueWithFullDisk() {
        await("all copies are there", this::incomplete);
        SimulatedServer full = members().get(world.random().nextInt(members().size()));
        world.note("-- node %d is full", full.index());
        full.disk().fill();
        requireProgress();
        await("others lead", () -> ledDespiteFullDisk(full));
        requireProgress();
        await("others still lead", () -> ledDespiteFullDisk(full));
        full.disk().heal();
        requireProgress();
    }

    /** Names a partition that the server leads despite a full disk; returns null if none. */
    private @Nullable String ledDespiteFullDisk(SimulatedServer server) {
        SimulatedProcess running = server.process();
        if (running == null || !running.hello().room().isFull()) {
            return null;
        }
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            Member leader = running.viewOf(id).leader();
            if (leader != null && leader.node() == server.index()) {
                return "partition " + id;
            }
        }
        return null;
    }

    /** Waits for new events in every partition that has a quorum. */
    private void requireProgress() {
        long[] before = stored();
        await(
                "events are stored",
                () -> {
                    long[] now = stored();
                    for (int id = 0; id < now.length; id++) {
                        if (now[id] < before[id] + 3 && hasMajority(id)) {
                            return "%d appends to partition %d".formatted(now[id] - before[id], id);
                        }
                    }
                    return null;
                });
    }

    private boolean hasMajority(int partitionId) {
        List<Integer> nodes = placement.replicasOf(partitionId);
        return nodes.stream().filter(node -> !servers.get(node).isHeld()).count()
                > nodes.size() / 2;
    }

    private long[] stored() {
        long[] stored = new long[world.partitioning().partitionCount()];
        for (int id = 0; id < stored.length; id++) {
            stored[id] = clients.stored(id);
        }
        return stored;
    }

    /** Waits until all appends are answered and all replicas have caught up. */
    private void settle() throws IOException {
        clients.stop();
        await(
                "all clients have an answer",
                () -> clients.open().isEmpty() ? null : clients.open().toString());
        await("all nodes show everything", this::missing);
        if (world.random().nextBoolean()) {
            servers.forEach(this::restart);
            await("all nodes show everything after a restart", this::missing);
        }
        await("all copies are there", this::incomplete);
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            for (SimulatedProcess copy : copiesOf(id)) {
                long _ = confirmed.show(copy.self(), copy.store(), id, 0);
            }
        }
    }

    private static @Nullable String workLeft(SimulatedServer server) {
        SimulatedProcess process = server.process();
        if (process == null) {
            return "node " + server.index() + " is down";
        }
        EraseStatus status = process.store().eraseStatus(null);
        return status.waiting() == 0 ? null : process.self() + ": " + status;
    }

    /** Waits until erasures are complete, and checks that no disk contains erased payloads. */
    private void requireErased() throws IOException {
        await(
                "erasures are carried out",
                () ->
                        members().stream()
                                .map(ClusterStoreSimulation::workLeft)
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElse(null));
        for (SimulatedServer server : members()) {
            List<byte[]> erased =
                    clients.erasedPayloads(id -> placement.replicasOf(id).contains(server.index()));
            List<String> found = DiskContentSearcher.in(server.disk().memory(), erased);
            if (!found.isEmpty()) {
                throw violation("node %d still has erased events: %s", server.index(), found);
            }
        }
    }

    private @Nullable String missing() {
        for (SimulatedServer server : members()) {
            SimulatedProcess running = server.process();
            if (running == null) {
                return "node %d is down".formatted(server.index());
            }
            String failure = running.failure();
            if (failure != null) {
                return "node %d: %s".formatted(server.index(), failure);
            }
            for (int id = 0; id < world.partitioning().partitionCount(); id++) {
                long end = running.store().reader().watermark(id);
                if (end != confirmed.end(id) && placement.replicasOf(id).contains(server.index())) {
                    return "node %d shows %d of %d events of partition %d"
                            .formatted(server.index(), end, confirmed.end(id), id);
                }
            }
        }
        return null;
    }

    private interface AwaitedCondition {
        /** Describes what is still missing; returns null once the condition holds. */
        @Nullable String find();
    }

    private void await(String what, AwaitedCondition condition) {
        await(what, RECOVERY, condition);
    }

    private void await(String what, long timeout, AwaitedCondition condition) {
        long deadline = world.time().now() + timeout;
        String found = condition.find();
        while (found != null) {
            if (world.time().now() >= deadline) {
                String nodes =
                        servers.stream()
                                .map(server -> server.index() + ": " + server.process())
                                .collect(Collectors.joining("\n  ", "\n  ", ""));
                throw violation("not within %d ms: %s: %s%s", timeout / MILLI, what, found, nodes);
            }
            pass(STEP);
            found = condition.find();
        }
    }

    String summary() {
        return "%s, %s, %d events, %s, %d ms"
                .formatted(
                        world.sizes(),
                        world.partitioning(),
                        confirmed.count(),
                        clients.summary(),
                        world.time().now() / MILLI);
    }
}
