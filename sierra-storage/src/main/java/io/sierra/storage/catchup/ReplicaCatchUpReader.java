package io.sierra.storage.catchup;

import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.BucketWriter;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * Prefetches committed log entries for replicas that are catching up, so that the bucket's writer
 * thread can send them from memory. A {@link SegmentEntryScan} locates the entries, and an {@link
 * LogEntryBatchLoader} reads them, both on other threads.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class ReplicaCatchUpReader {
    private static final int MIN_BATCH_BYTES = 32 << 10;
    private static final int MAX_BATCH_BYTES = 256 << 10;
    private static final int MAX_JOB_BYTES = 512 << 10;

    private final IntFunction<PartitionLog> logs;
    private final BucketWriter writer;
    private final ArchiveFrameFetcher archive;
    private final ReplicaCatchUpExecutor thread = new ReplicaCatchUpExecutor();
    private final LogEntryReader stored;
    private final LogEntryBatchCache cache = new LogEntryBatchCache();
    private final Set<Position> requested = new HashSet<>();
    private final LogEntryBatchLoader localLoader;

    /** Separate from {@link #localLoader}, because cold storage may hang. */
    private final LogEntryBatchLoader coldLoader;

    /** The limit of the cache, which the newest batches may exceed. */
    private long maxCacheBytes = MAX_BATCH_BYTES;

    private record Position(int partitionId, long logIndex) {}

    public ReplicaCatchUpReader(
            int bucketId,
            BucketFiles files,
            IntFunction<PartitionLog> logs,
            BucketWriter writer,
            ArchiveFrameFetcher archive) {
        this.logs = logs;
        this.writer = writer;
        this.archive = archive;
        this.stored = new LogEntryReader(bucketId, files, logs, archive, thread);
        this.localLoader =
                new LogEntryBatchLoader(
                        archive::openCursor, thread, thread::signalResult, this::jobBytes);
        this.coldLoader =
                new LogEntryBatchLoader(
                        archive::openCursor,
                        archive.executor(),
                        thread::signalResult,
                        this::jobBytes);
    }

    /**
     * Gives this reader its thread. Without a thread, {@link #poll} reads in short steps.
     *
     * @param cacheBytes the limit for entries that wait in memory
     * @param wakeUp called on another thread when {@link #poll} has a result
     */
    public void start(long cacheBytes, Runnable wakeUp) {
        maxCacheBytes = cacheBytes;
        thread.start(wakeUp);
    }

    /**
     * Returns true if the entry is in memory, or is uncommitted or unreadable and needs no scan.
     * Otherwise starts to read the entry; ask again after {@link #poll} has returned true, or at
     * the next heartbeat.
     */
    public boolean checkOrStartLoad(int partitionId, long logIndex) {
        LogEntryBatch batch = cache.find(partitionId, logIndex);
        if (batch != null) {
            return !batch.entries().isEmpty() || checkOrStartLocate(partitionId, logIndex);
        }
        if (requested.contains(new Position(partitionId, logIndex))
                || !checkOrStartLocate(partitionId, logIndex)) {
            return false;
        }
        return !isCommitted(partitionId, logIndex) || !request(partitionId, logIndex);
    }

    /** Returns true if reading the entry needs no long scan. Otherwise starts the scan. */
    public boolean checkOrStartLocate(int partitionId, long logIndex) {
        return stored.isLocated(partitionId, logIndex, lastSegment(), writer.writtenEndOffset());
    }

    /** Requests the batch that starts at a located entry; returns false if the entry is missing. */
    private boolean request(int partitionId, long logIndex) {
        SegmentEntryIndex segment;
        try {
            segment =
                    stored.segmentWith(
                            partitionId, logIndex, lastSegment(), writer.writtenEndOffset());
        } catch (IOException _) {
            return false; // read() reports the error
        }
        if (!segment.has(partitionId, logIndex)) {
            return false;
        }
        long equalPart = maxCacheBytes / 2 / (cache.size() + requested.size() + 1);
        int bytes = Math.clamp(equalPart, MIN_BATCH_BYTES, MAX_BATCH_BYTES);
        long[] offsets =
                segment.offsets(
                        partitionId,
                        logIndex,
                        logs.apply(partitionId).committedLogIndex(),
                        bytes / FrameLayout.HEADER_LENGTH);
        LogEntryBatchLoader loader =
                archive.isArchived(segment.number()) ? coldLoader : localLoader;
        loader.add(
                new LogEntryBatchLoader.Request(
                        partitionId, logIndex, segment.number(), offsets, bytes));
        requested.add(new Position(partitionId, logIndex));
        stored.scanAfter(segment, lastSegment());
        return true;
    }

    /**
     * Collects the finished reads; returns true if {@link #checkOrStartLoad} may have a new answer.
     */
    public boolean poll() {
        if (thread.needsOwner()) {
            thread.runNext();
        }
        boolean hasScanned = stored.collectScan(lastSegment());
        List<LogEntryBatch> local = localLoader.collect();
        List<LogEntryBatch> cold = coldLoader.collect();
        if (local.isEmpty() && cold.isEmpty()) {
            return hasScanned;
        }
        cache.evictOldest(
                maxCacheBytes); // first, so that each batch can be sent before its eviction
        local.forEach(this::onLoaded);
        cold.forEach(this::onLoaded);
        if (cold.stream().anyMatch(batch -> batch.entries().isEmpty())) {
            stored.evictArchived(); // a background scan must first show that cold storage responds
        }
        return true;
    }

    private void onLoaded(LogEntryBatch batch) {
        requested.remove(new Position(batch.partitionId(), batch.firstIndex()));
        cache.add(batch);
    }

    /** Returns true if this reader has no thread, and waits for {@link #poll}. */
    public boolean needsPoll() {
        return thread.needsOwner();
    }

    /** Returns true if a scan is in progress, which {@link #poll} must advance. */
    public boolean isScanning() {
        return stored.isScanning();
    }

    /** Frees the entries that no replica has asked for since the last call. */
    public void evictUnused() {
        cache.evictUnused();
    }

    /** Returns loaded entries. Reads other entries from the file, which also reports any error. */
    public List<EncodedEntry> read(int partitionId, long logIndex, int maxBytes)
            throws IOException {
        LogEntryBatch batch = cache.find(partitionId, logIndex);
        if (batch == null || batch.entries().isEmpty()) {
            cache.evict(partitionId, logIndex);
            return stored.read(
                    partitionId, logIndex, maxBytes, lastSegment(), writer.writtenEndOffset());
        }
        List<EncodedEntry> entries = batch.from(logIndex, maxBytes);
        if (maxBytes > 0) { // not a probe or the lookup of a term
            EncodedEntry last = entries.getLast();
            // A lost run is read repeatedly, while the leader asks other replicas for its events.
            if (last.lastLogIndex() == batch.lastIndex()
                    && !logs.apply(partitionId).hasLosses()
                    && entries.stream().noneMatch(entry -> entry.kind() == FrameKind.LOST)) {
                cache.evict(partitionId, logIndex);
            }
            readAhead(partitionId, batch.lastIndex() + 1);
        }
        return entries;
    }

    private void readAhead(int partitionId, long logIndex) {
        if (isCommitted(partitionId, logIndex) && cache.lengthBytes() < maxCacheBytes / 2) {
            var _ = checkOrStartLoad(partitionId, logIndex);
        }
    }

    /** See {@link LogEntryReader#segmentOf}. */
    public int segmentOf(int partitionId, long logIndex) {
        return stored.segmentOf(partitionId, logIndex, lastSegment());
    }

    private long jobBytes() {
        return Math.min(MAX_JOB_BYTES, maxCacheBytes / 2);
    }

    private boolean isCommitted(int partitionId, long logIndex) {
        return logIndex <= logs.apply(partitionId).committedLogIndex();
    }

    private int lastSegment() {
        return writer.segmentCount() - 1;
    }

    /** Discards all entries and closes all files, because segments may have been replaced. */
    public void reset() throws IOException {
        localLoader.cancel();
        coldLoader.cancel();
        requested.clear();
        cache.clear();
        stored.close();
    }

    public void close() throws IOException {
        try {
            reset();
        } finally {
            thread.drain();
        }
    }
}
