package io.sierra.cluster.manager;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives all members of a cluster the {@link StoreLineage} of its founder. The lineage travels among
 * the known features of a handshake, so a node has it before it joins. A member that has lost its
 * file, or has joined with an older release, knows fewer ancestors, so the longest lineage wins.
 * Confined to the {@link ClusterThread}, except for {@link #lineage}.
 */
final class LineagePropagator {
    private static final String PREFIX = "store-lineage:";

    private static final Comparator<StoreLineage> COMPLETENESS =
            Comparator.<StoreLineage>comparingInt(lineage -> lineage.ids().size())
                    .thenComparing(StoreLineage::encode);

    private final Device device;

    @Published private volatile @Nullable StoreLineage lineage;
    private @Nullable StoreLineage saved;

    /**
     * Reads the node's lineage.
     *
     * @param clusterId null if the node has not joined a cluster
     */
    LineagePropagator(Device device, @Nullable UUID clusterId) {
        this.device = device;
        this.saved = StoreLineageFile.readIfIntact(device, StoreLineageFile.PATH).orElse(null);
        this.lineage = clusterId == null ? null : StoreLineageFile.ofClusterNode(device, clusterId);
    }

    /** Returns null until the node founds or joins a cluster. Thread-safe. */
    @Nullable StoreLineage lineage() {
        return lineage;
    }

    /** Returns the names that this node announces. */
    Set<String> names() {
        StoreLineage own = lineage;
        return own == null ? Set.of() : Set.of(PREFIX + own.encode());
    }

    /** Makes a new cluster descend from the node's store, which may have clients even if empty. */
    void found(UUID clusterId) throws IOException {
        StoreLineage parent = StoreLineageFile.ofSingleServer(device, StoreMetadata.read(device));
        set(parent.leadingTo(StoreLineage.idOfCluster(clusterId)));
    }

    /**
     * Replaces the node's lineage with that of a cluster. Call once the node has the cluster's
     * restore state, which names an ancestor if no member announces a lineage.
     */
    void join(UUID clusterId, Collection<String> announced) throws IOException {
        device.delete(StoreLineageFile.PATH); // from an interrupted attempt to join another cluster
        saved = null;
        set(mostComplete(StoreLineageFile.ofClusterNode(device, clusterId), announced));
    }

    /** Adopts a member's lineage if it is more complete, even if it cannot be saved yet. */
    void adopt(Collection<String> announced) throws IOException {
        StoreLineage own = lineage;
        if (own != null) {
            set(mostComplete(own, announced));
        }
    }

    private static StoreLineage mostComplete(StoreLineage own, Collection<String> announced) {
        return Stream.concat(Stream.of(own), announced.stream().flatMap(it -> decode(it).stream()))
                .filter(candidate -> candidate.id().equals(own.id()))
                .max(COMPLETENESS)
                .orElseThrow();
    }

    private static Optional<StoreLineage> decode(String name) {
        return name.startsWith(PREFIX)
                ? Optional.of(StoreLineage.decode(name.substring(PREFIX.length())))
                : Optional.empty();
    }

    private void set(StoreLineage next) throws IOException {
        lineage = next;
        if (!next.equals(saved)) {
            StoreLineageFile.write(device, StoreLineageFile.PATH, next);
            saved = next;
        }
    }
}
