package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/**
 * Whether a data directory belongs to a cluster. A store that was part of a cluster founds a new
 * one only after a restore or {@code cluster recover}, never because it has lost a file (rule F1 in
 * docs/internals/replication.md).
 */
public enum DirectoryRole {
    /** Empty, a single server's, restored or recovered. May run alone, or found a cluster. */
    INDEPENDENT,

    /**
     * A replica's data without any cluster file, as releases before 0.5.0 restored it. May run
     * alone, but not found a cluster, because an incomplete copy of a node looks the same.
     */
    UNMARKED_COPY,

    /** A cluster node's directory that has its identity file, intact or not. */
    CLUSTER_NODE,

    /**
     * A cluster node's directory without its identity file. A recovery before 0.11.0 left the same
     * files, and must be repeated.
     */
    LOST_IDENTITY;

    /** The file that identifies a cluster node. */
    public static final String IDENTITY = "cluster.json";

    /** Shows that {@value #IDENTITY} was deleted on purpose. Void while that file exists. */
    private static final String RECOVERED = "cluster.recovered";

    private static final String OTHER_CLUSTER_FILES = "cluster-[a-z-]+\\.json|cluster\\.reserve";

    /** Determines the role without changing any file. */
    public static DirectoryRole of(Device device) throws IOException {
        if (device.exists(IDENTITY)) {
            return CLUSTER_NODE;
        }
        if (!hasBeenReplica(device) || device.exists(RECOVERED)) {
            return INDEPENDENT;
        }
        if (device.list("").stream().anyMatch(name -> name.matches(OTHER_CLUSTER_FILES))) {
            return LOST_IDENTITY;
        }
        return StoreLineageFile.isForkOutsideCluster(device) ? INDEPENDENT : UNMARKED_COPY;
    }

    private static boolean hasBeenReplica(Device device) throws IOException {
        return StoreMetadata.readIfIntact(device)
                .filter(meta -> meta.features().contains(FormatFeatures.REPLICAS))
                .isPresent();
    }

    /** Returns true if the store may run as a single server or embedded. */
    public boolean mayRunStandalone() {
        return this == INDEPENDENT || this == UNMARKED_COPY;
    }

    /** Throws unless the store may run without a cluster. */
    public static void requireMayRunStandalone(Device device) throws IOException {
        if (device.exists(IDENTITY)) {
            throw new WrongSettingException(
                    device.describe("")
                            + " belongs to a cluster node: start the server with its previous"
                            + " node.count and node.index");
        }
        requireIdentityFileIfClustered(device);
    }

    public static void requireMayRunInCluster(Device device) throws IOException {
        DirectoryRole role = of(device);
        if (role == LOST_IDENTITY || role == UNMARKED_COPY) {
            throw missingIdentity(device);
        }
    }

    /** Throws if the directory is a cluster node's, but lacks the identity file. */
    public static void requireIdentityFileIfClustered(Device device) throws IOException {
        if (of(device) == LOST_IDENTITY) {
            throw missingIdentity(device);
        }
    }

    private static IOException missingIdentity(Device device) {
        return new IOException(
                """
                %s is missing, but the directory has the data of a cluster node. If a release \
                before 0.11.0 recovered or restored this directory, and it has not run in a \
                cluster since, run `sierradb cluster recover --dir %s` once, which keeps all its \
                events. If the node still belongs to a cluster, put its file back if you can. \
                Otherwise keep the data directory, which may have the last copy of some events. \
                If other nodes run with their data, restart this node with its cluster settings \
                and an empty data directory, and check `sierradb cluster status`. If no other \
                node can start, run `sierradb cluster recover`\
                """
                        .formatted(device.describe(IDENTITY), device.describe("")));
    }

    /** Makes a cluster node's directory independent. A crash leaves the old role or the new. */
    public static void leaveCluster(Device device) throws IOException {
        AtomicFile.write(device, RECOVERED, new byte[0]);
        device.delete(IDENTITY);
        device.syncDirectory("");
    }

    /** Forgets an earlier {@link #leaveCluster}. Call once the identity file exists again. */
    public static void clearLeftClusterMarker(Device device) throws IOException {
        if (device.exists(RECOVERED)) {
            device.delete(RECOVERED);
            device.syncDirectory("");
        }
    }
}
