package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Caches the loaded state of consumer groups that have parked or retrying streams, because such a
 * state can be large. A request then reads only the newest changes from the store, and holds no
 * copy of its own. Thread-safe.
 */
final class GroupCache {
    private static final Map<Node, GroupCache> BY_NODE =
            Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * How long a cached state is trusted although readers do not see its record. Readers see a new
     * record sooner than this. A recovery from data loss, which can remove the record, takes
     * longer.
     */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Entry(SoftReference<StoredGroup> stored, long nanos) {}

    private final Map<StreamId, Entry> states = new ConcurrentHashMap<>();

    /** Keeps concurrent requests from each loading a copy of one group. */
    private final Map<StreamId, CompletableFuture<Void>> loads = new ConcurrentHashMap<>();

    interface Load {
        void from(StoredGroup cached) throws IOException;
    }

    static GroupCache of(Node node) {
        return BY_NODE.computeIfAbsent(node, _ -> new GroupCache());
    }

    StoredGroup get(StreamId id) {
        Entry known = states.get(id);
        return Objects.requireNonNullElse(
                known == null ? null : known.stored.get(), StoredGroup.NONE);
    }

    /** Returns true if the cached state is valid even if readers do not see its record yet. */
    boolean isRecent(StreamId id, long nowNanos) {
        Entry known = states.get(id);
        return known != null && nowNanos - known.nanos < RECENT_NANOS;
    }

    void put(StreamId id, StoredGroup stored, long nowNanos) {

        if (stored.form() == StoredGroup.Form.COMPLETE && stored.failedCount() == 0) {
            states.remove(id);
        } else {
            states.put(id, new Entry(new SoftReference<>(stored), nowNanos));
        }
    }

    Set<StreamId> ids() {
        return states.keySet();
    }

    /** Drops the groups that were deleted through another node, and have no records left. */
    void dropDeleted(Node node) throws IOException {
        EventReader reader = node.reader();
        for (Map.Entry<StreamId, Entry> known : Map.copyOf(states).entrySet()) {
            StreamId id = known.getKey();
            PartitionKey key = id.defaultPartitionKey();
            int partitionId = node.partitioning().partitionOf(key);
            if (node.failureOf(partitionId) == null) {
                long watermark = reader.watermark(partitionId);
                if (reader.streamVersion(id, key, watermark) > get(id).version()
                        && reader.firstVersion(id, key, watermark) < 0) {
                    states.remove(id, known.getValue());
                }
            }
        }
    }

    /** Runs a load after the group's earlier loads. */
    void load(StreamId id, Load load) throws IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> earlier = loads.put(id, done);
        try {
            if (earlier != null) {
                earlier.join();
            }
            load.from(get(id));
        } finally {
            loads.remove(id, done);
            done.complete(null);
        }
    }
}
