package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real clone service of every node, installs the complete clones, and verifies each
 * installed store. The {@link CommittedEventsModel} checks what the store shows afterwards.
 */
final class CloneScenario {
    /** Exceeds the number of file operations of a typical installation. */
    private static final int INSTALLATION_OPERATIONS = 100;

    private final SimulationEnvironment world;
    private final List<SimulatedServer> servers;

    /** The nodes that have begun an installation, and have not run since. */
    private final Set<Integer> installing = new HashSet<>();

    private int installedClones;

    /** Call before the servers start. */
    CloneScenario(SimulationEnvironment world, List<SimulatedServer> servers) {
        this.world = world;
        this.servers = servers;
        for (SimulatedServer server : servers) {
            server.enableCloning(() -> onStarted(server));
            run(server);
        }
    }

    private void run(SimulatedServer server) {
        world.time().after(world.random().nextLong(1, 6) * MILLI, () -> run(server));
        SimulatedProcess node = server.process();
        if (node == null || node.isFrozen()) {
            return;
        }
        if (node.isCloning()) {
            adoptFeatures(node);
        }
        node.cloning().step();
        if (node.cloning().completion().isDone() && !node.isDown()) {
            install(server);
        }
    }

    /** Takes the place of the handshakes, which carry the features of a real cluster. */
    private void adoptFeatures(SimulatedProcess receiver) {
        try {
            for (SimulatedServer server : servers) {
                SimulatedProcess other = server.process();
                if (other != null && world.isOneIn(10)) {
                    for (String feature : new TreeSet<>(other.store().features())) {
                        receiver.store().addFeature(feature);
                    }
                }
            }
        } catch (IOException e) {
            world.note("%s cannot add a feature: %s", receiver.self(), e);
        }
    }

    private void install(SimulatedServer server) {
        world.note("-- node %d installs its clone", server.index());
        installing.add(server.index());
        if (world.isOneIn(3)) {
            server.disk().crashAfter(world.random().nextInt(INSTALLATION_OPERATIONS));
        }
        server.restartToInstall();
    }

    private void onStarted(SimulatedServer server) {
        SimulatedProcess node = server.process();
        if (node != null
                && installing.remove(server.index())
                && !node.store().hasNoEntriesOrVotes()) {
            installedClones++;
            world.note("-- node %d runs on clone number %d", server.index(), installedClones);
            verify(server);
        }
    }

    int installedClones() {
        return installedClones;
    }

    /** Names a node whose store is too small to be cloned, or returns null. */
    @Nullable String nodeWithoutSealedSegment() {
        for (SimulatedServer server : servers) {
            SimulatedProcess node = server.process();
            if (node == null
                    || node.store().buckets().stream().noneMatch(CloneScenario::hasSealedSegment)) {
                return "node " + server.index();
            }
        }
        return null;
    }

    private static boolean hasSealedSegment(Bucket bucket) {
        return bucket.state() instanceof Bucket.Open(BucketStore store) && store.segmentCount() > 1;
    }

    /** Describes a clone that is neither installed nor abandoned, or returns null. */
    static @Nullable String unfinishedAt(SimulatedServer server) {
        SimulatedProcess node = server.process();
        if (node == null) {
            return "node %d is down".formatted(server.index());
        }
        return node.isCloning() ? String.valueOf(node.cloning().progress()) : null;
    }

    /** Requires that {@code verify} finds nothing, and that no received file is left over. */
    static void verify(SimulatedServer server) {
        try {
            MemoryDevice disk = server.disk().copy();
            Collection<StoreCheckFinding> findings = CheckFindingRecorder.ofVerify(disk).findings;
            if (!findings.isEmpty()) {
                throw violation("node %d has %s", server.index(), findings);
            }
            if (new CloneStagingDirectory(disk).exists()) {
                throw violation("node %d still has a clone directory", server.index());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
