package io.sierra.storage.catchup;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.PagePreloader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads batches of log entries for lagging replicas on a background thread, so that the bucket's
 * writer thread does not wait for the disk. One job runs at a time, and the next starts only when
 * the result is collected, which bounds the memory in flight.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LogEntryBatchLoader {
    private static final Logger LOG = LoggerFactory.getLogger(LogEntryBatchLoader.class);

    private final Supplier<FrameCursor> cursors;
    private final Executor executor;
    private final Runnable onResult;
    private final LongSupplier maxJobBytes;

    /** The requests whose batches have not been collected, oldest first. */
    private final Deque<Request> requests = new ArrayDeque<>();

    private @Nullable CompletableFuture<List<LogEntryBatch>> job;

    /** Asks for the entries at the given offsets of a segment, up to about {@code maxBytes}. */
    @SuppressWarnings("ArrayRecordComponent") // requests are never compared
    record Request(int partitionId, long firstIndex, int segment, long[] offsets, int maxBytes) {}

    LogEntryBatchLoader(
            Supplier<FrameCursor> cursors,
            Executor executor,
            Runnable onResult,
            LongSupplier maxJobBytes) {
        this.cursors = cursors;
        this.executor = executor;
        this.onResult = onResult;
        this.maxJobBytes = maxJobBytes;
    }

    void add(Request request) {
        requests.addLast(request);
        startJob();
    }

    /** Returns the batches of a finished job, if there is one, and starts the next job. */
    List<LogEntryBatch> collect() {
        if (job == null || !job.isDone()) {
            return List.of();
        }
        List<LogEntryBatch> batches = job.join();
        job = null;
        batches.forEach(_ -> requests.removeFirst());
        startJob();
        return batches;
    }

    void cancel() {
        requests.clear();
        if (job != null) {
            job.cancel(/* mayInterruptIfRunning= */ false);
            job = null;
        }
    }

    private void startJob() {
        if (job == null && !requests.isEmpty()) {
            List<Request> waiting = List.copyOf(requests);
            long maxBytes = maxJobBytes.getAsLong();
            job = CompletableFuture.supplyAsync(() -> loadUpTo(maxBytes, waiting), executor);
            var _ = job.whenComplete((_, _) -> onResult.run());
        }
    }

    // ---- On the executor's thread

    private List<LogEntryBatch> loadUpTo(long maxBytes, List<Request> waiting) {
        List<LogEntryBatch> batches = new ArrayList<>();
        long bytes = 0;
        do {
            LogEntryBatch batch = load(waiting.get(batches.size()));
            batches.add(batch);
            bytes += batch.lengthBytes();
        } while (batches.size() < waiting.size() && bytes < maxBytes);
        return batches;
    }

    private LogEntryBatch load(Request request) {
        PagePreloader.invalidateResidencyCache();
        try (FrameCursor cursor = cursors.get()) {
            cursor.setSequential(/* sequential= */ true, /* isBackwards= */ false);
            return MappedPageGuard.read(() -> read(request, cursor));
        } catch (IOException e) {
            LOG.debug("failed to read ahead in partition {}", request.partitionId, e);
            return new LogEntryBatch(request.partitionId, request.firstIndex, List.of(), 0);
        }
    }

    private static LogEntryBatch read(Request request, FrameCursor cursor) throws IOException {
        List<EncodedEntry> entries = new ArrayList<>();
        long bytes = 0;
        long next = request.firstIndex;
        for (long offset : request.offsets) {
            // A lost run is sent together with the next entry (rule L3).
            if (bytes >= request.maxBytes && entries.getLast().kind() != FrameKind.LOST) {
                break;
            }
            FrameReader frame =
                    cursor.moveToUnlessCompacted(FrameLocation.pack(request.segment, offset));
            if (frame == null || !holds(frame, request.partitionId, next)) {
                break; // compaction has merged frames since the segment was scanned
            }
            EncodedEntry entry = EncodedEntry.ofStored(frame);
            entries.add(entry);
            bytes += entry.lengthBytes();
            next = entry.lastLogIndex() + 1;
        }
        return new LogEntryBatch(request.partitionId, request.firstIndex, entries, bytes);
    }

    private static boolean holds(FrameReader frame, int partitionId, long logIndex) {
        return frame.kind().isLogEntry()
                && frame.partitionId() == partitionId
                && frame.logIndex() <= logIndex
                && logIndex <= frame.lastLogIndex();
    }
}
