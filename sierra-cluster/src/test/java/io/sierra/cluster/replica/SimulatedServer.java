package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.DiskFault;
import io.sierra.storage.testing.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A simulated machine: a disk, and the successive server processes that use it. */
final class SimulatedServer {
    private static final long LOOK_EVERY = 200 * MILLI;
    private static final long BACKGROUND_EVERY = 5 * MILLI;

    private final SimulationEnvironment world;
    private final SimulatedNetwork network;
    private final CommittedEventsModel confirmed;
    private final List<SimulatedServer> all;
    private final int index;
    private Wanted wanted;
    private String zone = "";
    private SimulatedDisk disk;
    private @Nullable SimulatedProcess process;
    private long starts;
    private boolean isHeld;
    private boolean clones;
    private Runnable onStarted = () -> {};

    /** Creates a stopped server with an empty disk; {@code all} will also contain this server. */
    SimulatedServer(
            SimulationEnvironment world,
            SimulatedNetwork network,
            CommittedEventsModel confirmed,
            List<SimulatedServer> all,
            int index,
            Wanted wanted) {
        this.world = world;
        this.network = network;
        this.confirmed = confirmed;
        this.all = all;
        this.index = index;
        this.wanted = wanted;
        this.disk = newDisk();
    }

    private SimulatedDisk newDisk() {
        return new SimulatedDisk(world.random(), world.trace(), world.random().nextBoolean());
    }

    int index() {
        return index;
    }

    /** Changes the settings for the next start. */
    void want(Wanted changed) {
        wanted = changed;
    }

    /** Changes the zone for the next start. */
    void setZone(String changed) {
        zone = changed;
    }

    /** Gives later processes a clone service. The listener runs before their first step. */
    void enableCloning(Runnable startListener) {
        clones = true;
        onStarted = startListener;
    }

    SimulatedDisk disk() {
        return disk;
    }

    /** Returns the running process, or null. */
    @Nullable SimulatedProcess process() {
        SimulatedProcess running = process;
        return running == null || running.isDown() ? null : running;
    }

    /** Returns true if the process has crashed and the simulation has not yet handled that. */
    boolean hasEnded() {
        SimulatedProcess running = process;
        return running != null && running.isDown();
    }

    // ---- Starting and stopping

    /** Starts a process unless one is running; retries later if a disk fault prevents that. */
    void start(DiskFault trouble) throws IOException {
        if (process != null || isHeld) {
            return;
        }
        world.note("node %d starts", index);
        disk.begin(trouble);
        long start = ++starts;
        try {
            process =
                    new SimulatedProcess(
                            world, index, wanted, zone, disk, confirmed, this::send, clones);
        } catch (IOException e) {
            world.note("node %d does not start: %s", index, e);
            disk.requireExcuse(e);
            var _ = disk.end();
            startLater(DiskFault.NONE);
            return;
        }
        onStarted.run();
        lookAround(start);
        workInBackground(start);
    }

    /** Starts a process even if the server is being held down. */
    void startNow() throws IOException {
        isHeld = false;
        start(DiskFault.NONE);
    }

    void startLater(DiskFault trouble) {
        world.time()
                .after(
                        world.random().nextLong(50, 1_500) * MILLI,
                        () -> {
                            try {
                                start(trouble);
                            } catch (IOException e) {
                                throw new AssertionError(e);
                            }
                        });
    }

    /** Kills the process or cuts its power, or cleans up after a crash. */
    void crash() {
        SimulatedProcess ended = process;
        if (ended == null) {
            return;
        }
        process = null;
        world.note("node %d ends", index);
        var _ = disk.end();
        close(ended);
        tellOthersThatItIsGone();
    }

    /** Crashes the server and keeps it down until {@link #release}. */
    void hold() {
        crash();
        isHeld = true;
    }

    /** Schedules the restart of a server that was held down. */
    void release() {
        if (isHeld) {
            isHeld = false;
            startLater(DiskFault.NONE);
        }
    }

    boolean isHeld() {
        return isHeld;
    }

    /** Shuts down gracefully, after transferring leaderships, and restarts later. */
    void stop() {
        SimulatedProcess stopping = process();
        if (stopping != null) {
            world.note("node %d stops", index);
            stopping.stop();
            awaitStop(stopping);
        }
    }

    /** Closes a process whose clone is complete, and crashes before the next start. */
    void restartToInstall() {
        close(Objects.requireNonNull(process));
        process = null;
        var _ = disk.end();
        tellOthersThatItIsGone();
        startLater(DiskFault.NONE);
    }

    private void awaitStop(SimulatedProcess stopping) {
        world.time()
                .after(
                        10 * MILLI,
                        () -> {
                            if (process != stopping || stopping.isDown()) {
                                return;
                            }
                            if (!stopping.hasStopped()) {
                                awaitStop(stopping);
                                return;
                            }
                            process = null;
                            close(stopping);
                            world.note("node %d has stopped", index);
                            tellOthersThatItIsGone();
                            startLater(DiskFault.NONE);
                        });
    }

    private void close(SimulatedProcess ended) {
        try {
            ended.close();
        } catch (IOException e) {
            world.note("node %d: %s", index, e);
            try {
                disk.requireExcuse(e);
            } catch (IOException noExcuse) {
                throw new AssertionError(noExcuse);
            }
        }
    }

    /** Crashes the server and replaces its disk with an empty one. */
    void loseDisk() {
        crash();
        world.note("node %d has lost its disk", index);
        disk = newDisk();
    }

    /** Crashes the server and rolls its disk back to an old copy. */
    void setBack(MemoryDevice copy) {
        crash();
        world.note("node %d has an old copy of its disk", index);
        disk.setBack(copy);
    }

    // ---- Other nodes

    private void tellOthersThatItIsGone() {
        long incarnation = starts;
        for (SimulatedServer other : all) {
            if (other != this) {
                network.send(
                        index,
                        other.index,
                        () -> {
                            SimulatedProcess running = other.process();
                            if (running != null) {
                                running.onGone(index, incarnation);
                            }
                        });
            }
        }
    }

    private boolean send(int node, byte[] message) {
        world.note("%d > %d: %s", index, node, new LazyMessageFormatter(message));
        network.send(
                index,
                node,
                () -> {
                    SimulatedProcess running = all.get(node).process();
                    if (running != null) {
                        running.receive(index, message);
                    }
                });
        return true;
    }

    private void lookAround(long start) {
        SimulatedProcess running = process();
        if (running == null || start != starts) {
            return;
        }
        running.look();
        byte[] hello = running.membership().handshake();
        for (SimulatedServer other : all) {
            if (other != this) {
                network.send(
                        index,
                        other.index,
                        () -> {
                            SimulatedProcess receiver = other.process();
                            if (receiver != null && start == starts) {
                                receiver.onHello(index, start, hello);
                            }
                        });
            }
        }
        world.time().after(LOOK_EVERY, () -> lookAround(start));
    }

    private void workInBackground(long start) {
        SimulatedProcess running = process();
        if (running != null && start == starts) {
            running.stepBackground();
            world.time().after(BACKGROUND_EVERY, () -> workInBackground(start));
        }
    }
}
