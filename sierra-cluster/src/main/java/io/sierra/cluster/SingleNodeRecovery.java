package io.sierra.cluster;

import io.sierra.cluster.membership.Identity;
import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The data of a node whose cluster has lost so many disks that the others have no majority. It can
 * go on alone, as a store that was restored does: it begins a cluster of its own, with all that is
 * in its logs, and others join that with empty disks. Nodes of the old cluster are refused.
 */
public final class SingleNodeRecovery implements AutoCloseable {
    private final Device device;
    private final EventStore store;
    private final Identity identity;

    /**
     * Data of a partition on this node.
     *
     * @param events that were confirmed, as far as it knows; none before these is missing
     * @param laterEntries of its log, which may not have been acknowledged; there may have been
     *     others in their place, or after them
     */
    public record Partition(int id, long events, long laterEntries) {
        /** Whether the node has anything of it. */
        public boolean isHere() {
            return events > 0 || laterEntries > 0;
        }
    }

    private SingleNodeRecovery(Device device, EventStore store, Identity identity) {
        this.device = device;
        this.store = store;
        this.identity = identity;
    }

    /**
     * Opens the data of a node that has stopped.
     *
     * @throws IOException if it runs, or belongs to no cluster; the message says so
     */
    public static SingleNodeRecovery open(Path directory) throws IOException {
        if (!Files.exists(directory.resolve(Identity.PATH))) {
            throw new IOException(directory + " is not the data directory of a cluster node");
        }
        Device device = FileDevice.open(directory);
        Identity identity;
        StoreOptions options;
        try {
            identity = Identity.read(device);
            options = optionsFor(MetaFile.read(device));
        } catch (IOException e) {
            device.close();
            throw e;
        }
        return new SingleNodeRecovery(device, EventStore.openReplica(device, options), identity);
    }

    /** Options that load all of the store, however long that takes. */
    private static StoreOptions optionsFor(MetaFile meta) {
        StoreOptions usual = StoreOptions.defaults();
        return new StoreOptions(
                meta.partitioning(),
                meta.segmentSizeBytes(),
                usual.cacheBytes(),
                usual.indexBytes(),
                usual.maxMappings(),
                /* maxRebuildBytesAtOpen= */ Long.MAX_VALUE);
    }

    /** Index of the node in its cluster. */
    public int nodeIndex() {
        return identity.nodeIndex();
    }

    /** Data of all partitions, by id. */
    public List<Partition> partitions() {
        List<Partition> partitions = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            BucketStore bucket = store.bucket(store.partitioning().bucketOf(id));
            partitions.add(
                    new Partition(
                            id,
                            bucket.watermark(id).end(),
                            bucket.lastLogIndex(id) - bucket.confirmedLogIndex(id)));
        }
        return partitions;
    }

    /** Partitions that are damaged here, and so out of service. */
    public List<Integer> damagedPartitions() {
        List<Integer> damaged = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            if (store.failureOf(id) != null) {
                damaged.add(id);
            }
        }
        return damaged;
    }

    /** Makes it go on alone at its next start. */
    public void leaveCluster() throws IOException {
        device.delete(Identity.PATH);
        device.syncDirectory("");
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
