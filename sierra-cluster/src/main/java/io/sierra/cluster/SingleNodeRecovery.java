package io.sierra.cluster;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Placement;
import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.membership.internal.Topology;
import io.sierra.cluster.membership.internal.TopologyAgreement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ConfigurationCodec;
import io.sierra.protocol.internal.Internal;
import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Recovers a node whose cluster has permanently lost its quorum. Like a restored store, the node
 * then founds a new cluster from everything in its logs. Other nodes join with empty disks, and
 * nodes of the old cluster are rejected.
 */
public final class SingleNodeRecovery implements AutoCloseable {
    private final Device device;
    private final EventStore store;
    private final Identity identity;

    /**
     * What this node stores of one partition.
     *
     * @param events number of events known to be committed; this prefix has no gaps
     * @param laterEntries log entries after the commit index. They may never have been
     *     acknowledged, and the cluster may have replaced or extended them
     */
    public record Partition(int id, long events, long laterEntries) {
        /** Returns true if the node stores any data of the partition. */
        public boolean isHere() {
            return events > 0 || laterEntries > 0;
        }
    }

    private SingleNodeRecovery(Device device, EventStore store, Identity identity) {
        this.device = device;
        this.store = store;
        this.identity = identity;
    }

    /** Opens a stopped node's data directory; throws if it is in use or not a cluster node's. */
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

    /** Returns options that load the whole store at open, however long that takes. */
    private static StoreOptions optionsFor(MetaFile meta) {
        StoreOptions defaults = StoreOptions.defaults();
        return new StoreOptions(
                meta.partitioning(),
                meta.segmentSizeBytes(),
                defaults.cacheBytes(),
                defaults.indexBytes(),
                defaults.maxMappings(),
                /* maxRebuildBytesAtOpen= */ Long.MAX_VALUE);
    }

    public int nodeIndex() {
        return identity.nodeIndex();
    }

    /** Returns what this node stores of each partition, ordered by id. */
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

    /** Returns the assigned nodes of each partition whose local copy may be outdated or absent. */
    @Internal
    public SortedMap<Integer, List<Integer>> heldElsewhere() throws IOException {
        int count = store.partitioning().partitionCount();
        ClusterSize size = ClusterSize.read(device, identity, new ClusterSize.Wanted(0, 0));
        SortedMap<Integer, List<Integer>> elsewhere = new TreeMap<>();
        if (identity.clusterId() == null || !size.isAgreed()) {
            return elsewhere;
        }
        Topology topology = TopologyAgreement.read(device, identity.clusterId());
        Placement placement =
                topology.exists()
                        ? Placement.of(count, topology)
                        : Placement.of(count, size.nodeCount(), size.replicationFactor());
        RemovedReplicas removed = new RemovedReplicas();
        removed.load(device, identity.clusterId());
        for (int id = 0; id < count; id++) {
            byte[] configuration =
                    store.bucket(store.partitioning().bucketOf(id))
                            .replicatedLogs()
                            .configuration(id);
            boolean isVoter =
                    ConfigurationCodec.decode(ByteBuffer.wrap(configuration))
                            .voters()
                            .contains(new Member(nodeIndex(), identity.incarnation()));
            if (!isVoter
                    || removed.of(id) != null
                    || !placement.replicasOf(id).contains(nodeIndex())) {
                elsewhere.put(id, placement.replicasOf(id));
            }
        }
        return elsewhere;
    }

    /** Returns the ids of the partitions that are offline because of corruption. */
    public List<Integer> damagedPartitions() {
        List<Integer> damaged = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            if (store.failureOf(id) != null) {
                damaged.add(id);
            }
        }
        return damaged;
    }

    /** Deletes the node's cluster identity, so that it next starts independently. */
    public void leaveCluster() throws IOException {
        var _ = PendingRewind.create(device, committedEnds(store));
        if (!ClusterSize.isStored(device)) {
            ClusterSize.NONE.write(device); // lets a node other than node 0 found a cluster
        }
        device.delete(Identity.PATH);
        device.syncDirectory("");
    }

    /** Completes the recovery of a node whose operator has deleted the identity file. */
    static void storeRewindIfIdentityWasDeleted(Device device, EventStore store)
            throws IOException {
        if (!device.exists(Identity.PATH) && ClusterSize.isStored(device)) {
            Map<Integer, Long> ends = committedEnds(store);
            // An empty node joins the existing cluster, which has lost nothing.
            if (ends.values().stream().anyMatch(end -> end > 0)
                    && PendingRewind.readAll(device).stream()
                            .noneMatch(rewind -> rewind.ends().equals(ends))) {
                var _ = PendingRewind.create(device, ends);
            }
        }
    }

    private static Map<Integer, Long> committedEnds(EventStore store) {
        Map<Integer, Long> ends = new TreeMap<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            ends.put(id, store.bucket(store.partitioning().bucketOf(id)).watermark(id).end());
        }
        return ends;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
