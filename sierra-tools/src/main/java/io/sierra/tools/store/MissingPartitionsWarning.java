package io.sierra.tools.store;

import io.sierra.backup.BackupManifest;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.RemovedReplicas;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.IntStream;

/** Warns when a tool reads the data directory of a cluster node that lacks partitions. */
final class MissingPartitionsWarning {
    private MissingPartitionsWarning() {}

    static void print(StoreFiles store, PrintWriter err) {
        if (mayLackPartitions(store)) {
            err.println(
                    "sierradb: warning: this cluster node may not hold every partition, so its data"
                            + " directory can lack events. To read the whole cluster, use `sierradb"
                            + " backup --address` or `sierradb export`");
        }
    }

    /** Warns about a restored backup that is marked as partial. */
    static void printForPartialBackup(BackupManifest backup, PrintWriter err) {
        err.printf(
                "sierradb: warning: backup %s is PARTIAL: it was made from one cluster node, has"
                        + " events of %d of %d partitions, and may lack acknowledged events%n",
                backup.id(), backup.partitions().size(), backup.store().partitionCount());
    }

    /** Releases up to 0.4.0 did not mark partial backups, so the warning states the condition. */
    static void printForBackup(StoreMetadata store, PrintWriter err) {
        if (store.features().contains(FormatFeatures.REPLICAS)) {
            err.println(
                    "sierradb: warning: this backup was made with --dir from the data of one"
                            + " cluster node. If that cluster had more nodes than replicas, the"
                            + " restored store lacks events: restore a backup made with --address"
                            + " instead");
        }
    }

    static boolean mayLackPartitions(StoreFiles store) {
        try {
            if (DirectoryRole.of(store.device()).mayRunStandalone()) {
                return false;
            }
            NodeIdentity identity = NodeIdentity.read(store.device());
            ClusterSize size =
                    ClusterSize.read(store.device(), identity, new ClusterSize.Wanted(0, 0));
            List<Integer> nodes =
                    TopologyAgreement.read(store.device(), identity.clusterId())
                            .nodesForClusterSize(size.nodeCount());
            RemovedReplicas removed = new RemovedReplicas();
            removed.load(store.device(), identity.clusterId());
            return size.nodeCount() > size.replicationFactor()
                    || (size.isAgreed() && !nodes.contains(identity.nodeIndex()))
                    || IntStream.range(0, store.metadata().partitioning().partitionCount())
                            .anyMatch(id -> removed.removalOf(id) != null);
        } catch (IOException _) {
            return true; // a lost or corrupt cluster file must not prevent a backup
        }
    }
}
