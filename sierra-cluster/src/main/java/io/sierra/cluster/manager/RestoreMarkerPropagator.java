package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Handshake;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.clone.Seed;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import java.io.IOException;
import java.util.Base64;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies the marker files of a restore from backup to all members of the restored cluster, so that
 * they outlive the restored node. A marker records that the restore was a test (a drill), or that
 * it undid erasures. The markers and the {@link RestoreState} travel among the known features of a
 * {@link Handshake}. Confined to the {@link ClusterThread}.
 *
 * <p>A cluster stems from at most one restore, so its {@link Drill} only advances, and the latest
 * state of any member wins.
 */
final class RestoreMarkerPropagator {
    /** Exists once this node has known of a drill, so that a missing mark means a promotion. */
    private static final String WITNESS = "cluster.drill";

    /** Always announced, although no supported release reads it. */
    private static final String ADOPTS_MARKS = "restore-marks";

    /** Announced for any mark, including the local mark that release 0.8.0 has stored. */
    private static final String MARKED = "restore-drill";

    private static final String RUNNING = "restore-drill-running";
    private static final String PROMOTED = "restore-drill-promoted";
    private static final String AS_IT_WAS = "restore-as-it-was";

    /** Followed by the {@link RestoreState} in Base64. */
    private static final String STATE_PREFIX = "restore-state:";

    private enum Drill {
        NONE,
        RUNNING,
        PROMOTED
    }

    private final Device device;
    private final RestoreStateFile restoreState;
    private final boolean hasSeed;
    private final boolean hasOlderMark;
    @Published private volatile Drill drill;
    private boolean isAsItWas;

    RestoreMarkerPropagator(Device device, RestoreStateFile restoreState) throws IOException {
        this.device = device;
        this.restoreState = restoreState;
        this.hasSeed = new Seed(device).exists();
        this.isAsItWas = SkippedErasuresMarkerFile.existsIn(device);
        boolean isRunning = RestoreDrillArchiveGuard.hasClusterDrillMarker(device);
        this.hasOlderMark = !isRunning && RestoreDrillArchiveGuard.hasDrillMarker(device);
        if (isRunning) {
            createWitness(device);
            this.drill = Drill.RUNNING;
        } else {
            this.drill = device.exists(WITNESS) ? Drill.PROMOTED : Drill.NONE;
        }
    }

    /** Returns true while the cluster is a drill. Thread-safe. */
    boolean isDrill() {
        return drill == Drill.RUNNING;
    }

    /** Returns the names that this node announces. */
    Set<String> names() {
        Set<String> names = new TreeSet<>(Set.of(ADOPTS_MARKS));
        if (hasOlderMark || drill == Drill.RUNNING) {
            names.add(MARKED);
        }
        if (drill != Drill.NONE) {
            names.add(drill == Drill.RUNNING ? RUNNING : PROMOTED);
        }
        if (isAsItWas) {
            names.add(AS_IT_WAS);
        }
        if (hasSeed) {
            names.add(Handshake.HAS_SEED);
        }
        RestoreState state = restoreState.state();
        if (!state.equals(RestoreState.INITIAL)) {
            names.add(STATE_PREFIX + Base64.getEncoder().encodeToString(state.encode()));
        }
        return names;
    }

    /** Returns true if the sender has a drill mark that the other members do not adopt. */
    static boolean hasLocalDrillMark(@Nullable Handshake hello) {
        return hello != null
                && hello.knowledge().known().contains(MARKED)
                && !hello.knowledge().known().contains(RUNNING);
    }

    /** Durably adopts the marks among the names that the other members announce. */
    void adopt(Set<String> announced) throws IOException {
        for (String name : announced) {
            if (name.startsWith(STATE_PREFIX)) {
                RestoreState other =
                        RestoreState.decode(
                                Base64.getDecoder().decode(name.substring(STATE_PREFIX.length())));
                restoreState.update(state -> state.merge(other));
            }
        }
        if (!isAsItWas && announced.contains(AS_IT_WAS)) {
            SkippedErasuresMarkerFile.create(device);
            isAsItWas = true;
        }
        if (drill != Drill.PROMOTED && announced.contains(PROMOTED)) {
            RestoreDrillArchiveGuard.removeDrillMarker(device);
            createWitness(device);
            drill = Drill.PROMOTED;
        } else if (drill == Drill.NONE && announced.contains(RUNNING)) {
            RestoreDrillArchiveGuard.markAsDrill(
                    device); // first, or a crash would look like a promotion
            createWitness(device);
            drill = Drill.RUNNING;
        }
    }

    /**
     * Deletes the files that record a restore drill or a restore that undid erasures. A node
     * without data calls this before it joins a cluster, whose members would otherwise adopt that
     * state.
     */
    void clear() throws IOException {
        restoreState.update(_ -> RestoreState.INITIAL);
        if (drill == Drill.NONE && !isAsItWas) {
            return;
        }
        device.delete(WITNESS);
        device.syncDirectory(""); // first, or a crash would look like a promotion
        device.delete(SkippedErasuresMarkerFile.PATH);
        RestoreDrillArchiveGuard.removeDrillMarker(device);
        drill = Drill.NONE;
        isAsItWas = false;
    }

    private static void createWitness(Device device) throws IOException {
        if (!device.exists(WITNESS)) {
            AtomicFile.write(device, WITNESS, new byte[0]);
        }
    }
}
