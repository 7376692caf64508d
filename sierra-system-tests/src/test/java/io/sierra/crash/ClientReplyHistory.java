package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireNoProblems;

import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Records the replies to all clients of a cluster, with timestamps, and checks that they are
 * linearizable. Thread-safe.
 */
final class ClientReplyHistory {
    private final Map<String, LinearizabilityChecker> histories = new ConcurrentHashMap<>();

    /** Number of acknowledged events by stream. */
    private final Map<String, Long> lengths = new ConcurrentHashMap<>();

    /** Events that readers have received, by id. */
    private final Map<UUID, StoredEvent> seen = new ConcurrentHashMap<>();

    /** Time of the last acknowledged append, by partition. */
    private final AtomicLongArray lastAcknowledged;

    /** Longest time between two acknowledgements, by partition. */
    private final AtomicLongArray longestGap;

    /** The most recently acknowledged event of each partition's shared stream. */
    private final Map<Integer, SharedEvent> lastShared = new ConcurrentHashMap<>();

    private final AtomicReference<CompletableFuture<SharedEvent>> nextShared =
            new AtomicReference<>(new CompletableFuture<>());

    /** An acknowledged event of a partition's shared stream. */
    record SharedEvent(int partition, UUID id, long version) {}

    ClientReplyHistory(int partitionCount) {
        lastAcknowledged = new AtomicLongArray(partitionCount);
        longestGap = new AtomicLongArray(partitionCount);
    }

    private LinearizabilityChecker stream(String name) {
        return histories.computeIfAbsent("stream " + name, LinearizabilityChecker::new);
    }

    private LinearizabilityChecker partition(int id) {
        return histories.computeIfAbsent("partition " + id, LinearizabilityChecker::new);
    }

    /** Records an append that was first sent at {@code begin} and has just been acknowledged. */
    void acknowledged(AppendAttempt attempt, List<Position> positions, long begin, int node) {
        acknowledged(attempt, positions, begin, "stored by node " + node);
    }

    /** Records an acknowledged append of a client that does not know which node has replied. */
    void acknowledged(AppendAttempt attempt, List<Position> positions, long begin, String by) {
        long now = System.nanoTime();
        for (int i = 0; i < positions.size(); i++) {
            SentEvent event = attempt.events().get(i);
            Position position = positions.get(i);
            stream(event.stream()).written(position.streamVersion(), begin, now, by);
            partition(position.partitionId()).written(position.partitionSequence(), begin, now, by);
            lengths.merge(event.stream(), position.streamVersion() + 1, Math::max);
            if (event.stream().equals(ClusterWriter.sharedStream(position.partitionId()))) {
                SharedEvent shared =
                        new SharedEvent(
                                position.partitionId(), event.id(), position.streamVersion());
                lastShared.put(shared.partition(), shared);
                nextShared.getAndSet(new CompletableFuture<>()).complete(shared);
            }
        }
        int partition = positions.getFirst().partitionId();
        long last = lastAcknowledged.getAndSet(partition, now);
        longestGap.accumulateAndGet(partition, now - last, Math::max);
    }

    @Nullable SharedEvent lastShared(int partition) {
        return lastShared.get(partition);
    }

    /** Waits until an append to any shared stream is acknowledged. Returns null on timeout. */
    @Nullable SharedEvent awaitShared(long timeoutMillis) throws InterruptedException {
        try {
            return nextShared.get().get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException _) {
            return null;
        }
    }

    /** Records the reply to a query for a stream's version that was sent at {@code begin}. */
    void observedLatest(String stream, long version, long begin, String source) {
        stream(stream).observedLatest(version, begin, System.nanoTime(), source);
    }

    /** Records the reply to a query for a partition's sequence that was sent at {@code begin}. */
    void observedLatestSequence(int partition, long sequence, long begin, String source) {
        partition(partition).observedLatest(sequence, begin, System.nanoTime(), source);
    }

    /** Records an event that a node has just returned. The event's position must never change. */
    void seen(StoredEvent event, int node) {
        long now = System.nanoTime();
        stream(event.stream()).wasSeen(event.streamVersion(), now, "shown by node " + node);
        partition(event.partitionId())
                .wasSeen(event.partitionSequence(), now, "shown by node " + node);
        StoredEvent before = seen.putIfAbsent(event.id(), event);
        require(
                before == null || before.isSameAs(event),
                "node %d shows %s, which was %s",
                node,
                event,
                before);
    }

    /** Returns a lower bound for the number of events in a stream. */
    long lengthOf(String stream) {
        return lengths.getOrDefault(stream, 0L);
    }

    /** Resets the measurement of the times between acknowledgements. */
    void measureGaps() {
        long now = System.nanoTime();
        for (int partition = 0; partition < longestGap.length(); partition++) {
            lastAcknowledged.set(partition, now);
            longestGap.set(partition, 0);
        }
    }

    /** Returns true if every partition has acknowledged an append since {@code nanos}. */
    boolean hasAcknowledgedSince(long nanos) {
        for (int partition = 0; partition < lastAcknowledged.length(); partition++) {
            if (lastAcknowledged.get(partition) - nanos <= 0) {
                return false;
            }
        }
        return true;
    }

    /** Longest time without an acknowledgement in any partition, since the last reset. */
    long longestGapMillis() {
        long now = System.nanoTime();
        long longest = 0;
        for (int partition = 0; partition < longestGap.length(); partition++) {
            long open = now - lastAcknowledged.get(partition);
            longest = Math.max(longest, Math.max(open, longestGap.get(partition)));
        }
        return TimeUnit.NANOSECONDS.toMillis(longest);
    }

    /** Fails if an event once read is now missing, or if the replies are not linearizable. */
    void check(List<List<StoredEvent>> partitions) {
        List<String> problems = new ArrayList<>();
        for (StoredEvent event : seen.values()) {
            List<StoredEvent> events = partitions.get(event.partitionId());
            if (event.partitionSequence() >= events.size()
                    || !events.get((int) event.partitionSequence()).isSameAs(event)) {
                problems.add("was read earlier, but is missing: " + event);
            }
        }
        problems.addAll(linearizabilityViolations());
        requireNoProblems(problems);
    }

    List<String> linearizabilityViolations() {
        List<String> problems = new ArrayList<>();
        histories.values().forEach(history -> history.check(problems));
        return problems;
    }
}
