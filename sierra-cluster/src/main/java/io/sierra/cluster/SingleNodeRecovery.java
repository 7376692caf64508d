package io.sierra.cluster;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ConfigurationCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.SequenceJumps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a node whose cluster has permanently lost its quorum. Like a restored store, the node
 * then founds a new cluster from everything in its logs. Other nodes join with empty disks, and
 * nodes of the old cluster are rejected.
 */
public final class SingleNodeRecovery implements AutoCloseable {
    private final Device device;
    private final StoreEngine store;

    /** Null if the file is missing or corrupt. */
    private final @Nullable NodeIdentity identity;

    /**
     * What this node stores of one partition.
     *
     * @param endSequence the exclusive end of the events that are known to be committed
     * @param events the number of these sequences, without jumps
     * @param laterEntries log entries after the commit index. They may never have been
     *     acknowledged, and the cluster may have replaced or extended them
     */
    public record Partition(int id, long endSequence, long events, long laterEntries) {
        /** Returns true if the node stores any data of the partition. */
        public boolean hasLocalData() {
            return events > 0 || laterEntries > 0;
        }
    }

    private SingleNodeRecovery(Device device, StoreEngine store, @Nullable NodeIdentity identity) {
        this.device = device;
        this.store = store;
        this.identity = identity;
    }

    /** Opens a stopped node's data directory; throws if it is in use or not a cluster node's. */
    public static SingleNodeRecovery open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw notAClusterNode(directory);
        }
        Device device = FileDevice.open(directory);
        StoreOptions options;
        try {
            if (DirectoryRole.of(device) == DirectoryRole.INDEPENDENT) {
                throw notAClusterNode(directory);
            }
            options = optionsFor(StoreMetadata.read(device));
        } catch (IOException e) {
            device.close();
            throw e;
        }
        StoreEngine store = StoreEngine.openReplica(device, options, InstantSource.system());
        return new SingleNodeRecovery(device, store, identityIn(device));
    }

    private static IOException notAClusterNode(Path directory) {
        return new IOException(directory + " is not the data directory of a cluster node");
    }

    private static @Nullable NodeIdentity identityIn(Device device) {
        try {
            return NodeIdentity.read(device);
        } catch (IOException _) {
            return null; // only the report needs the identity
        }
    }

    /** Returns options that load the whole store at open, however long that takes. */
    private static StoreOptions optionsFor(StoreMetadata meta) {
        StoreOptions defaults = StoreOptions.defaults();
        return new StoreOptions(
                meta.partitioning(),
                meta.segmentSizeBytes(),
                defaults.cacheBytes(),
                defaults.indexBytes(),
                defaults.maxMappings(),
                /* maxRebuildBytesAtOpen= */ Long.MAX_VALUE,
                defaults.eraseDelayMillis());
    }

    /** Returns the node's index; empty if its identity file is missing or corrupt. */
    public OptionalInt nodeIndex() {
        return identity == null ? OptionalInt.empty() : OptionalInt.of(identity.nodeIndex());
    }

    /** Returns what this node stores of each partition, ordered by id. */
    public List<Partition> partitions() {
        List<Partition> partitions = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            BucketStore bucket = store.bucket(store.partitioning().bucketOf(id));
            long end = bucket.watermark(id).endSequence();
            SequenceJumps jumps = jumpsOf(id);
            partitions.add(
                    new Partition(
                            id,
                            jumps.skipBackward(end),
                            jumps.forCounts().countSequencesBefore(end),
                            bucket.lastLogIndex(id) - bucket.committedLogIndex(id)));
        }
        return partitions;
    }

    private SequenceJumps jumpsOf(int partitionId) {
        try {
            return store.reader().sequenceJumps(partitionId);
        } catch (IOException _) {
            return SequenceJumps.NONE; // the partition is reported as corrupt
        }
    }

    /** Returns true if another node may have had the only copy of some restored events. */
    public boolean isCopyingRestore() {
        return store.restoreState().state().isCopyingRestore();
    }

    /**
     * Returns the assigned nodes of each partition whose local copy may be outdated or absent. The
     * result is empty if the {@link #nodeIndex} is unknown.
     */
    public SortedMap<Integer, List<Integer>> assignedNodesOfStalePartitions() throws IOException {
        return identity == null ? new TreeMap<>() : assignedNodesOfStalePartitions(identity);
    }

    private SortedMap<Integer, List<Integer>> assignedNodesOfStalePartitions(NodeIdentity self)
            throws IOException {
        int count = store.partitioning().partitionCount();
        ClusterSize size = ClusterSize.read(device, self, new ClusterSize.Wanted(0, 0));
        SortedMap<Integer, List<Integer>> elsewhere = new TreeMap<>();
        if (self.clusterId() == null || !size.isAgreed()) {
            return elsewhere;
        }
        Topology topology = TopologyAgreement.read(device, self.clusterId());
        ReplicaPlacement placement =
                topology.exists()
                        ? ReplicaPlacement.of(count, topology)
                        : ReplicaPlacement.of(count, size.nodeCount(), size.replicationFactor());
        RemovedReplicas removed = new RemovedReplicas();
        removed.load(device, self.clusterId());
        for (int id = 0; id < count; id++) {
            byte[] configuration =
                    store.bucket(store.partitioning().bucketOf(id))
                            .replicatedLogs()
                            .configuration(id);
            boolean isVoter =
                    ConfigurationCodec.decode(ByteBuffer.wrap(configuration))
                            .voters()
                            .contains(new Member(self.nodeIndex(), self.incarnation()));
            if (!isVoter
                    || removed.removalOf(id) != null
                    || !placement.replicasOf(id).contains(self.nodeIndex())) {
                elsewhere.put(id, placement.replicasOf(id));
            }
        }
        return elsewhere;
    }

    /** Returns the ids of the partitions that are offline because of corruption. */
    public List<Integer> corruptPartitions() {
        return IntStream.range(0, store.partitioning().partitionCount())
                .filter(id -> store.failureOf(id) != null)
                .boxed()
                .toList();
    }

    /** Makes the node start independently from now on. Can be repeated after a crash. */
    public void leaveCluster() throws IOException {
        StoreLineage cluster = StoreLineageFile.ofDirectory(device, store.metadata());
        var _ = PendingRewind.create(device, committedEnds());
        if (!ClusterSize.isStored(device)) {
            ClusterSize.NONE.write(device); // lets a node other than node 0 found a cluster
        }
        StoreLineageFile.fork(device, cluster);
        DirectoryRole.leaveCluster(device);
    }

    private Map<Integer, Long> committedEnds() {
        Map<Integer, Long> ends = new TreeMap<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            ends.put(
                    id,
                    store.bucket(store.partitioning().bucketOf(id)).watermark(id).endSequence());
        }
        return ends;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
