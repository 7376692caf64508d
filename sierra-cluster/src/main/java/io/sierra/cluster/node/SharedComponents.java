package io.sierra.cluster.node;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.transport.JGroupsTransport;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The components of a cluster node that exist before the node joins its cluster.
 *
 * @param identity this node's current identity
 * @param remote this node's view of all partitions, based on {@code table}
 */
public record SharedComponents(
        ClusterOptions options,
        NodeIdentity identity,
        PeerTransport transport,
        ReplicaStateTable table,
        RemoteReadManager remote,
        SegmentAges ages) {

    /** Marks a store as that of a cluster node, and creates the components without connecting. */
    public static SharedComponents create(
            ClusterOptions options, StoreEngine store, Device device, SegmentAges ages)
            throws IOException {
        // The identity comes first, because a replica without one does not start (rule F1).
        NodeIdentity identity =
                NodeIdentity.readOrCreate(
                        device, options.nodeIndex(), ThreadLocalRandom.current().nextLong());
        DirectoryRole.clearLeftClusterMarker(device);
        store.addFeature(FormatFeatures.REPLICAS);

        PeerTransport transport = new JGroupsTransport(options);
        ReplicaStateTable table = new ReplicaStateTable(store.partitioning().partitionCount());
        RemoteReadManager remote =
                new RemoteReadManager(
                        new Member(identity.nodeIndex(), identity.incarnation()),
                        store.partitioning(),
                        table,
                        store.reader(),
                        store::failureOf,
                        transport,
                        options.patience());
        return new SharedComponents(options, identity, transport, table, remote, ages);
    }
}
