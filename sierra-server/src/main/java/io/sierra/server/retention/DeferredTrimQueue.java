package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Queues the trims that clients request with {@code XADD … MAXLEN} or {@code MINID}, for streams
 * whose retention policy ({@code ASKED}) allows them. Only the latest request per stream is kept,
 * and only in memory, because the next append repeats the request.
 */
final class DeferredTrimQueue {
    /** The size of a request with the longest stream id. */
    private static final int HEAP_BYTES_PER_REQUEST = 500;

    /** Maximum number of streams with a queued request. Further requests are dropped. */
    private static final int MAX_WAITING =
            Math.clamp(
                    Share.DEFERRED_TRIMS.limitBytes() / HEAP_BYTES_PER_REQUEST,
                    1,
                    Integer.MAX_VALUE);

    private final Node node;
    private final PolicyStore policyStore;
    private final TombstoneWriter tombstoneWriter;
    private final TrimPlanner trimPlanner;
    private final Map<StreamIdWithPartitionKey, RetentionManager.Wish> waiting =
            new ConcurrentHashMap<>();

    /** The streams left in this pass over the queue. Requests coalesce between passes. */
    private Iterator<StreamIdWithPartitionKey> round = Collections.emptyIterator();

    DeferredTrimQueue(
            Node node,
            PolicyStore policyStore,
            TombstoneWriter tombstoneWriter,
            TrimPlanner trimPlanner) {
        this.node = node;
        this.policyStore = policyStore;
        this.tombstoneWriter = tombstoneWriter;
        this.trimPlanner = trimPlanner;
    }

    /** Queues a trim request. Thread-safe; never blocks. */
    void add(StreamIdWithPartitionKey stream, RetentionManager.Wish request) {
        if (waiting.size() < MAX_WAITING || waiting.containsKey(stream)) {
            waiting.put(stream, request);
        }
    }

    /** Executes a batch of trims; returns true if the current pass has more. Not thread-safe. */
    boolean step() throws IOException, RetentionException {
        if (!round.hasNext()) {
            round = waiting.keySet().iterator();
        }
        Map<StreamIdWithPartitionKey, RetentionManager.Wish> taken = new HashMap<>();
        for (int i = 0; i < TombstoneWriter.BATCH && round.hasNext(); i++) {
            StreamIdWithPartitionKey stream = round.next();
            if (tombstoneWriter.hasCapacity(trimPlanner.partitionOf(stream))) {
                taken.put(stream, Objects.requireNonNull(waiting.get(stream)));
            }
        }
        PolicySet rules = policyStore.rules(); // at least as recent as the requests
        List<PreparedTombstone> found = new ArrayList<>();
        trimPlanner.beginBatch();
        FailureCollector failures = new FailureCollector();
        taken.forEach((stream, request) -> {
            var _ = failures.attempt(() -> addTombstone(rules, stream, request, found));
        });
        if (tombstoneWriter.write(rules, found)) {
            taken.forEach(waiting::remove);
        }
        return round.hasNext() || failures.throwIfAny();
    }

    private boolean addTombstone(
            PolicySet rules,
            StreamIdWithPartitionKey stream,
            RetentionManager.Wish request,
            List<PreparedTombstone> found)
            throws IOException, RetentionException {
        RetentionPolicy rule = rules.of(stream.id());
        if (rule == null
                || rule.keep() != RetentionPolicy.Keep.ASKED
                || !rules.appliesTo(rule, stream, node)) {
            return false;
        }
        long before = Math.max(0, request.firstVersionToKeep());
        long kept = Math.max(0, trimPlanner.nextVersion(stream) - before);
        return trimPlanner
                .before(rule, stream, before, RetentionPolicy.excessOf(kept))
                .map(found::add)
                .orElse(false);
    }
}
