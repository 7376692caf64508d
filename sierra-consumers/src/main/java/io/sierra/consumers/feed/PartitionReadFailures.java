package io.sierra.consumers.feed;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.storage.read.ReaderPoolGuard;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which partitions a consumer group member has failed to read, for example because of
 * corruption, so that it can continue with its other partitions. Thread-safe.
 */
public final class PartitionReadFailures {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private record Problem(Failure failure, long atNanos) {}

    private final Map<Integer, Problem> problems = new ConcurrentHashMap<>();
    private final LongSupplier nanoClock;

    PartitionReadFailures(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Reads a page from one partition. */
    public interface Probe {
        void read(int partitionId) throws IOException;
    }

    /** Returns the failure of a partition's last read, or null. */
    @Nullable Failure last(int partitionId) {
        Problem problem = problems.get(partitionId);
        return problem == null ? null : problem.failure();
    }

    /** Like {@link #last}, but returns null once the partition is due for another read. */
    public @Nullable Failure recentFailureOf(int partitionId) {
        Problem problem = problems.get(partitionId);
        return problem == null || nanoClock.getAsLong() - problem.atNanos() >= RETRY_NANOS
                ? null
                : problem.failure();
    }

    /** Finds the partitions that made a merge fail. Rethrows {@code cause} if there are none. */
    public void findFailedPartitions(IOException cause, List<Integer> partitionIds, Probe probe)
            throws IOException {
        if (cause instanceof ReaderPoolGuard.InArchiveException) {
            throw cause;
        }
        Map<Integer, Failure> found = new HashMap<>();
        for (int id : partitionIds) {
            try {
                probe.read(id);
            } catch (ReaderPoolGuard.InArchiveException e) {
                throw e;
            } catch (IOException e) {
                found.put(id, ReadExceptionMapper.toFailure(e));
            }
        }
        if (found.isEmpty()) {
            throw cause;
        }
        long now = nanoClock.getAsLong();
        // All retries become due together. Otherwise, slow failures could take turns forever.
        problems.replaceAll((_, known) -> new Problem(known.failure(), now));
        found.forEach((id, failure) -> problems.put(id, new Problem(failure, now)));
    }

    /** Forgets the partitions that a merge has read, and those that the member no longer has. */
    public void onMerged(List<Integer> read, Set<Integer> assigned) {
        problems.keySet().removeIf(id -> read.contains(id) || !assigned.contains(id));
    }
}
