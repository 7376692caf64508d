package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.Predicate;

/**
 * Queues appends that wait for a frame from cold storage, and the same caller's later appends to
 * that partition, which must not overtake them. Other callers are not delayed.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ArchiveWaitQueue {
    private record Key(int partitionId, Object origin) {}

    private final Partitioning partitioning;
    private final Map<Key, Queue<AppendRequest>> queues = new LinkedHashMap<>();

    ArchiveWaitQueue(Partitioning partitioning) {
        this.partitioning = partitioning;
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    /** Returns true if the request must queue behind an earlier waiting append. */
    boolean holdsBack(AppendRequest request) {
        return !queues.isEmpty() && queues.containsKey(keyOf(request));
    }

    void add(AppendRequest request) {
        queues.computeIfAbsent(keyOf(request), _ -> new ArrayDeque<>()).add(request);
    }

    /** Retries each queue's appends in order, stopping when {@code attempt} returns false. */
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
