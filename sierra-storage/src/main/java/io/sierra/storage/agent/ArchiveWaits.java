package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.Predicate;

/**
 * Appends that wait for a frame from the archive, and the later appends of the same caller to the
 * same partition, which must not overtake them. Other callers are not held up.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ArchiveWaits {
    private record Key(int partitionId, Object origin) {}

    private final Partitioning partitioning;
    private final Map<Key, Queue<AppendRequest>> queues = new LinkedHashMap<>();

    ArchiveWaits(Partitioning partitioning) {
        this.partitioning = partitioning;
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    /** Whether an earlier append that this one must follow is waiting. */
    boolean holdsBack(AppendRequest request) {
        return !queues.isEmpty() && queues.containsKey(keyOf(request));
    }

    void add(AppendRequest request) {
        queues.computeIfAbsent(keyOf(request), _ -> new ArrayDeque<>()).add(request);
    }

    /**
     * Offers the appends of each queue in order, until {@code attempt} returns false for one that
     * must wait on.
     */
    void retry(Predicate<AppendRequest> attempt) {
        queues.values()
                .removeIf(queue -> {
                    while (!queue.isEmpty() && attempt.test(queue.element())) {
                        queue.remove();
                    }
                    return queue.isEmpty();
                });
    }

    private Key keyOf(AppendRequest request) {
        return new Key(partitioning.partitionOf(request.partitionKey()), request.origin());
    }
}
