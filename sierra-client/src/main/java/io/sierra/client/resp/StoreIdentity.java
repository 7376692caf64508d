package io.sierra.client.resp;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The store that a node serves, according to its {@code HELLO} reply.
 *
 * @param id empty before release 0.12.0
 * @param ancestors the ids of the stores that this one was restored or grown from
 * @param clusterId empty for a single server
 */
public record StoreIdentity(String id, List<String> ancestors, String clusterId) {

    /** Returns the store of a node, or nothing if the node is fenced or has not joined. */
    public static Optional<StoreIdentity> of(RespValue.Dictionary hello) {
        Map<String, RespValue> fields = hello.entries();
        String id = Objects.toString(fields.get("store_id"), "");
        String clusterId = Objects.toString(fields.get("cluster_id"), "");
        if ((id.isEmpty() && fields.containsKey("store_id"))
                || (clusterId.isEmpty() && fields.containsKey("cluster_id"))) {
            return Optional.empty();
        }
        List<String> ancestors =
                fields.get("store_ancestors") instanceof RespValue.Array array
                        ? array.elements().stream().map(RespValue::toString).toList()
                        : List.of();
        return Optional.of(new StoreIdentity(id, ancestors, clusterId));
    }

    public boolean hasId() {
        return !id.isEmpty();
    }

    /** Compares the ids, or the cluster ids if either store reports no id. */
    public boolean isSameAs(StoreIdentity other) {
        return (hasId() && other.hasId()) ? id.equals(other.id) : clusterId.equals(other.clusterId);
    }

    /** Returns true if this store has an origin in common with another, and is not its ancestor. */
    public boolean isSuccessorOf(StoreIdentity other) {
        return !other.ancestors.contains(id) && !Collections.disjoint(lineage(), other.lineage());
    }

    private List<String> lineage() {
        return Stream.concat(Stream.of(id), ancestors.stream()).toList();
    }

    /** Returns the name of the store in messages. */
    @Override
    public String toString() {
        if (hasId()) {
            return id;
        }
        return clusterId.isEmpty() ? "(no id)" : clusterId;
    }
}
