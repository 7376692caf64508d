package io.sierra.storage.meta;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Determines and stores the {@link StoreLineage} of a data directory. The store's id is derived
 * from the cluster's id, or else from {@code history-id}, or else from {@code meta.json}. The file
 * {@value #PATH} only supplies the ancestors. Without an intact file, as in a store of a release
 * before 0.12.0, the store has the ancestors that its other files reveal.
 */
public final class StoreLineageFile {
    public static final String PATH = "store-lineage";

    private StoreLineageFile() {}

    /** Returns the lineage of a directory in any {@link DirectoryRole}. */
    public static StoreLineage ofDirectory(Device device, StoreMetadata meta) throws IOException {
        if (DirectoryRole.of(device) == DirectoryRole.INDEPENDENT) {
            return ofSingleServer(device, meta);
        }
        Optional<StoreLineage> lineage =
                clusterIdIn(device)
                        .map(clusterId -> ofClusterNode(device, clusterId))
                        .or(() -> readIfIntact(device, PATH));
        return lineage.isPresent() ? lineage.get() : ofSingleServer(device, meta);
    }

    /** Returns the lineage of a store that belongs to no cluster. */
    public static StoreLineage ofSingleServer(Device device, StoreMetadata meta)
            throws IOException {
        StoreLineage root = StoreLineage.of(StoreLineage.idOfHistory(meta.storeId()));
        Optional<UUID> history = HistoryIdFile.HISTORY.read(device);
        if (history.isEmpty()) {
            return root;
        }
        return readIfIntact(device, PATH)
                .or(() -> idOfRestoredStore(device).map(root::leadingTo))
                .orElse(root)
                .leadingTo(StoreLineage.idOfHistory(history.get()));
    }

    /**
     * Returns the lineage of a node's cluster. Ignores {@code meta.json}, in which nodes differ.
     */
    public static StoreLineage ofClusterNode(Device device, UUID clusterId) {
        UUID id = StoreLineage.idOfCluster(clusterId);
        return readIfIntact(device, PATH)
                .or(() -> idOfRestoredStore(device).map(StoreLineage::of))
                .orElse(StoreLineage.of(id))
                .leadingTo(id);
    }

    /** Starts a new history, which makes the directory a new store that descends from a parent. */
    public static void fork(Device device, StoreLineage parent) throws IOException {
        HistoryIdFile.HISTORY.create(device);
        UUID history = HistoryIdFile.HISTORY.read(device).orElseThrow();
        write(device, PATH, parent.leadingTo(StoreLineage.idOfHistory(history)));
    }

    /**
     * Returns true after a {@link #fork}, unless the store is known to have founded a cluster
     * since.
     */
    static boolean isForkOutsideCluster(Device device) throws IOException {
        List<UUID> ancestors =
                readIfIntact(device, PATH).map(StoreLineage::ancestors).orElse(List.of());
        return HistoryIdFile.HISTORY
                .read(device)
                .filter(history -> !ancestors.contains(StoreLineage.idOfHistory(history)))
                .isPresent();
    }

    /** Atomically writes a file of this format, in a data directory or in a backup target. */
    public static void write(Device device, String path, StoreLineage lineage) throws IOException {
        ChecksummedFile.write(
                device, path, (lineage.encode() + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Reads a file of this format.
     *
     * @throws CorruptFileException if the file is corrupt
     */
    public static StoreLineage read(Device device, String path) throws IOException {
        byte[] file = AtomicFile.read(device, path);
        if (!ChecksummedFile.hasChecksum(file)) {
            throw new CorruptFileException("the checksum is missing");
        }
        try {
            return StoreLineage.decode(
                    new String(ChecksummedFile.verifyAndStrip(file), StandardCharsets.US_ASCII));
        } catch (IllegalArgumentException _) {
            throw new CorruptFileException("expected a list of ids");
        }
    }

    /** Returns empty if the file is missing, corrupt or unreadable. */
    public static Optional<StoreLineage> readIfIntact(Device device, String path) {
        try {
            return device.exists(path) ? Optional.of(read(device, path)) : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // reported by verify
        }
    }

    /** Returns the id of the store whose continuous backup was restored, if that is recorded. */
    private static Optional<UUID> idOfRestoredStore(Device device) {
        try {
            return Optional.ofNullable(new RestoreStateFile(device).state().origin())
                    .map(RestoreOrigin::chain)
                    .map(chain -> StoreLineage.idOfHistory(chain.history()));
        } catch (IOException _) {
            return Optional.empty(); // reported by verify and at startup
        }
    }

    private static Optional<UUID> clusterIdIn(Device device) {
        try {
            byte[] identity = ChecksummedFile.read(device, DirectoryRole.IDENTITY);
            return Optional.ofNullable(
                            new ObjectMapper().readTree(identity).path("cluster_id").textValue())
                    .map(UUID::fromString);
        } catch (IOException | IllegalArgumentException _) {
            return Optional.empty(); // `cluster recover` and backups accept such a directory
        }
    }
}
