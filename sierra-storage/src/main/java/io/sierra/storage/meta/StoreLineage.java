package io.sierra.storage.meta;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The id by which clients know a store, and the ids of the stores that it descends from. A store
 * gets a new id whenever its history can fork: in a restore, in {@code cluster recover}, and when
 * it founds a cluster.
 *
 * @param ids the store's id, followed by those of its ancestors, nearest first
 */
public record StoreLineage(List<UUID> ids) {
    /** A longer lineage keeps the nearest ancestors and the root. */
    public static final int MAX_ANCESTORS = 16;

    private static final String SEPARATOR = ",";

    public StoreLineage {
        ids = List.copyOf(ids);
    }

    /**
     * Derives a store's id from the id of its history, by which a continuous backup knows the
     * store. A {@linkplain StoreMetadata#storeIdOfLogicalCopy logical copy} gives the same result
     * as its source. The id is a hash, because clients log it, and a cluster's id is a secret.
     */
    public static UUID idOfHistory(UUID history) {
        UUID copy = StoreMetadata.storeIdOfLogicalCopy(history);
        String name = "store " + (history.compareTo(copy) < 0 ? history : copy);
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.US_ASCII));
    }

    public static UUID idOfCluster(UUID clusterId) {
        return idOfHistory(StoreMetadata.storeIdOfCluster(clusterId));
    }

    /** Returns the lineage of a store without ancestors. */
    public static StoreLineage of(UUID id) {
        return new StoreLineage(List.of(id));
    }

    /**
     * Parses the result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static StoreLineage decode(String text) {
        return new StoreLineage(
                Stream.of(text.strip().split(SEPARATOR, -1)).map(UUID::fromString).toList());
    }

    /** Returns one word of ASCII text. */
    public String encode() {
        return ids.stream().map(UUID::toString).collect(Collectors.joining(SEPARATOR));
    }

    public UUID id() {
        return ids.getFirst();
    }

    public List<UUID> ancestors() {
        return ids.subList(1, ids.size());
    }

    /** Returns the lineage of a store that is part of this lineage, or else is its next member. */
    public StoreLineage leadingTo(UUID id) {
        int index = ids.indexOf(id);
        if (index >= 0) {
            return new StoreLineage(ids.subList(index, ids.size()));
        }
        List<UUID> longer = new ArrayList<>(ids);
        while (longer.size() > MAX_ANCESTORS) {
            longer.remove(longer.size() - 2);
        }
        longer.addFirst(id);
        return new StoreLineage(longer);
    }
}
