package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.SECOND;

import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ManuallySteppedReplica;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A disk, a network address and the settings of a node. Several machines may have one index. */
final class SimulatedMachine {
    final String name;
    final int index;
    final int nodeCount;
    final long clockSkew;

    /** Machines reach each other if they are in the same network. */
    int network;

    /** A machine that cannot be reached even in the same network. */
    @Nullable SimulatedMachine unreachable;

    int installedClones;

    private final SimulatedSite site;
    private MemoryDevice disk = new MemoryDevice();
    private @Nullable SimulatedClusterNode process;

    SimulatedMachine(SimulatedSite site, String name, int index, int nodeCount, int network) {
        this.site = site;
        this.name = name;
        this.index = index;
        this.nodeCount = nodeCount;
        this.network = network;
        this.clockSkew = site.random().nextLong(SECOND / 10);
    }

    @Nullable SimulatedClusterNode process() {
        return process;
    }

    SimulatedClusterNode node() {
        return Objects.requireNonNull(process);
    }

    /** Starts a process, unless one is running. */
    void start() throws IOException {
        if (process == null) {
            site.note("%s starts", this);
            process = new SimulatedClusterNode(site, this, disk);
        }
    }

    /** Gives the empty disk an event, so that node 0 founds a cluster as a growing server does. */
    void storeEvent() throws IOException {
        try (ManuallySteppedReplica replica = site.open(disk, InstantSource.fixed(Instant.EPOCH))) {
            BucketStore bucket = replica.store().engine().buckets().getFirst().store();
            var _ =
                    bucket.stageAppend(
                            site.appendTo(0, SimulatedSite.sinkOf(_ -> {})),
                            new BucketStore.Leader(
                                    1, /* nowMillis= */ 1, /* newAppendRejection= */ null));
            bucket.write();
            bucket.sync();
        }
        disk = disk.crashKeepingAllUnsynced();
    }

    /** Cuts the power, unless the machine is stopped. */
    void kill() {
        if (process != null) {
            site.note("%s is killed", this);
            disk = disk.crashLosingAllUnsynced();
            process.discard();
            process = null;
        }
    }

    void restart() throws IOException {
        kill();
        site.pass(site.random().nextLong(SECOND / 5, 2 * SECOND));
        start();
    }

    /** Installs a complete clone, and starts the next process immediately. */
    void install(CloneInstaller installer, StoreEngine store) throws IOException {
        site.note("%s installs a clone", this);
        installer.closeAndInstall(store, disk);
        installedClones++;
        kill();
        start();
    }

    /** Returns the stored cluster id, or null if the machine has joined no cluster. */
    @Nullable UUID clusterId() throws IOException {
        return NodeIdentity.read(disk).clusterId();
    }

    MemoryDevice snapshot() {
        return disk.copy();
    }

    /** Kills the process and exchanges the disk; returns the previous disk. */
    MemoryDevice swapDisk(MemoryDevice other) {
        kill();
        MemoryDevice before = disk;
        disk = other;
        return before;
    }

    @Override
    public String toString() {
        return "%s (node %d)".formatted(name, index);
    }
}
