package io.sierra.storage.compaction;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.compaction.OffHeapRangeIndex.Range;
import io.sierra.storage.compaction.TombstoneFile.Query;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The committed tombstones of a bucket that do not fit in the heap. They hide their events like any
 * other, and wait in a queue on disk until {@link PendingTombstones} has room for them. Each
 * startup builds the queue from the log again. Thread-safe.
 *
 * <p>A tombstone that leaves the queue stays in effect here for the readers' grace period, so a
 * reader that checks the heap first and these files second cannot miss the tombstone. An unreadable
 * file causes an {@link UncheckedIOException}, never a wrong answer.
 */
public final class TombstoneOverflowQueue implements TombstoneSet.Overflow, AutoCloseable {
    private static final int MAX_BLOCK_BYTES = 1 << 20;
    private static final int MIN_BLOCK_BYTES = 1 << 10;
    private static final int MAX_SLOTS = 1 << 15;

    /** Bytes of the bucket's share of the heap per hash slot, which itself takes eight. */
    private static final int SHARE_BYTES_PER_SLOT = 256;

    private final Device device;
    private final String path;
    private final int blockBytes;
    private final int slots;
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    /** Oldest first. Only the last file grows. */
    private final List<UsedFile> files = new ArrayList<>();

    /** By partition, a summary of the tombstones in the queue. */
    private final Map<Integer, Backlog> backlogs = new ConcurrentHashMap<>();

    private boolean isClosed;
    @Published private volatile boolean isEmpty = true;
    @Published private volatile boolean hasExpiries;
    private final AtomicInteger queued = new AtomicInteger();

    /** A file, and when a tombstone last entered or left it. */
    private static final class UsedFile {
        final TombstoneFile file;
        long usedMillis;

        UsedFile(TombstoneFile file) {
            this.file = file;
        }

        boolean isObsolete(long nowMillis) {
            return !file.hasQueued()
                    && nowMillis - usedMillis > PendingTombstones.READER_GRACE_MILLIS;
        }
    }

    /**
     * The queued tombstones of one partition.
     *
     * @param firstNumber no queued tombstone has a lower number
     * @param isAscending true if the tombstones were added in the order of their numbers
     */
    private record Backlog(
            int count, long firstNumber, long lastNumber, long oldestNanos, boolean isAscending) {
        static Backlog of(Tombstone tombstone) {
            long number = tombstone.number();
            return new Backlog(1, number, number, tombstone.timeNanos(), /* isAscending= */ true);
        }

        Backlog plus(Backlog newer) {
            return new Backlog(
                    count + newer.count,
                    Math.min(firstNumber, newer.firstNumber),
                    newer.lastNumber,
                    Math.min(oldestNanos, newer.oldestNanos),
                    isAscending && lastNumber < newer.firstNumber);
        }

        Backlog without(Tombstone oldest) {
            return isAscending
                    ? new Backlog(
                            count - 1, oldest.number() + 1, lastNumber, oldest.timeNanos(), true)
                    : new Backlog(count - 1, firstNumber, lastNumber, oldestNanos, false);
        }
    }

    /** Creates an empty queue, for a bucket whose tombstones may use this much heap. */
    TombstoneOverflowQueue(Device device, int bucketId, long shareBytes) {
        this.device = device;
        this.path = SegmentId.bucketDirectory(bucketId) + "/tombstones.tmp";
        this.blockBytes = Math.clamp(shareBytes / 4, MIN_BLOCK_BYTES, MAX_BLOCK_BYTES);
        this.slots = Math.clamp(shareBytes / SHARE_BYTES_PER_SLOT, 1, MAX_SLOTS);
    }

    /** Hides a tombstone's events, and queues the tombstone unless it is applied. */
    void add(PendingTombstone pending, long nowMillis) {
        withLock(
                lock.writeLock(),
                () -> {
                    if (files.isEmpty() || files.getLast().file.isFull()) {
                        files.add(new UsedFile(new TombstoneFile(this::newSpace, slots)));
                    }
                    files.getLast().file.add(pending);
                    files.getLast().usedMillis = nowMillis;
                    if (!pending.isApplied()) {
                        Tombstone tombstone = pending.tombstone();
                        backlogs.merge(
                                tombstone.partitionId(), Backlog.of(tombstone), Backlog::plus);
                        queued.incrementAndGet();
                    }
                    publish();
                    return true;
                });
    }

    /** Deletes the file that a crash has left between the writing and the mapping of a block. */
    void deleteLeftOver() {
        try {
            device.delete(path);
        } catch (IOException _) {
            // The file is harmless, and the next block replaces it.
        }
    }

    private OffHeapRecordList newSpace() {
        return new OffHeapRecordList(device, path, blockBytes);
    }

    /** Removes the oldest tombstone from the queue, which must not be empty. */
    PendingTombstone take(long nowMillis) {
        return withLock(
                lock.writeLock(),
                () -> {
                    UsedFile oldest =
                            files.stream()
                                    .filter(used -> used.file.hasQueued())
                                    .findFirst()
                                    .orElseThrow();
                    PendingTombstone next = oldest.file.take();
                    oldest.usedMillis = nowMillis;
                    backlogs.computeIfPresent(
                            next.tombstone().partitionId(),
                            (_, backlog) ->
                                    backlog.count == 1 ? null : backlog.without(next.tombstone()));
                    queued.decrementAndGet();
                    return next;
                });
    }

    boolean hasObsoleteFile(long nowMillis) {
        return !isEmpty
                && withLock(
                        lock.readLock(),
                        () -> files.stream().anyMatch(used -> used.isObsolete(nowMillis)));
    }

    /** Deletes the files whose queue is empty, and that no reader needs any more. */
    void deleteObsoleteFiles(long nowMillis) {
        withLock(
                lock.writeLock(),
                () -> {
                    List<UsedFile> obsolete =
                            files.stream().filter(used -> used.isObsolete(nowMillis)).toList();
                    files.removeAll(obsolete);
                    obsolete.forEach(used -> used.file.close());
                    publish();
                    return true;
                });
    }

    private void publish() {
        hasExpiries = files.stream().anyMatch(used -> used.file.hasExpiries());
        isEmpty = files.isEmpty();
    }

    int queued() {
        return queued.get();
    }

    /** Returns a lower bound for the numbers of a partition's queued tombstones. */
    long firstQueuedNumber(int partitionId) {
        Backlog backlog = backlogs.get(partitionId);
        return backlog == null ? Long.MAX_VALUE : backlog.firstNumber;
    }

    /** Returns about the time of the oldest queued tombstone, or {@link Long#MAX_VALUE}. */
    long oldestQueuedNanos() {
        return backlogs.values().stream()
                .mapToLong(Backlog::oldestNanos)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Visits the queued tombstones that may cover events of a stream. */
    void forEachQueuedAbout(StreamId stream, Consumer<Tombstone> visitor) {
        Predicate<PendingTombstone> visit =
                pending -> {
                    if (pending.tombstone().mayCoverStream(stream)) {
                        visitor.accept(pending.tombstone());
                    }
                    return false;
                };
        for (int partitionId : backlogs.keySet()) {
            for (boolean isExpiry : List.of(false, true)) {
                Query query = new Query(partitionId, stream, Range.ALL, isExpiry);
                var _ = anyFile(file -> file.anyQueuedMatch(query, visit));
            }
        }
    }

    @Override
    public boolean isEmpty() {
        return isEmpty;
    }

    @Override
    public boolean hasExpiryTombstones() {
        return hasExpiries;
    }

    @Override
    public boolean isErased(FrameReader event) {
        return covers(
                event,
                /* isExpiry= */ false,
                /* watermark= */ Long.MAX_VALUE,
                TombstoneSet.NO_START);
    }

    @Override
    public boolean isExpired(FrameReader event, long watermark, long startMillis) {
        return covers(event, /* isExpiry= */ true, watermark, startMillis);
    }

    private boolean covers(FrameReader event, boolean isExpiry, long watermark, long startMillis) {
        long sequence = event.partitionSequence();
        Query query =
                new Query(
                        event.partitionId(),
                        event.streamId(),
                        new Range(sequence, sequence),
                        isExpiry);
        Predicate<PendingTombstone> isCovering =
                pending ->
                        pending.sequence() < watermark
                                && !pending.tombstone().isDeliveredSince(startMillis)
                                && (pending.tombstone().expiry() != null) == isExpiry
                                && pending.tombstone().covers(event);
        return anyFile(file -> file.anyMatch(query, isCovering));
    }

    @Override
    public boolean mayHaveExpiredEvents(StreamId stream, int partitionId) {
        Query query = new Query(partitionId, stream, Range.ALL, /* isExpiry= */ true);
        return anyFile(file ->
                file.anyMatch(query, pending -> pending.tombstone().mayCoverStream(stream)));
    }

    @Override
    public Set<StreamId> trimmedStreams() {
        return unionOf(TombstoneFile::trimmedStreams);
    }

    @Override
    public Set<String> expiringPrefixes() {
        return unionOf(TombstoneFile::prefixes);
    }

    private <T> Set<T> unionOf(Function<TombstoneFile, Set<T>> names) {
        return withLock(
                lock.readLock(),
                () ->
                        files.stream()
                                .flatMap(used -> names.apply(used.file).stream())
                                .collect(Collectors.toSet()));
    }

    private interface FileTest {
        boolean test(TombstoneFile file) throws IOException;
    }

    private boolean anyFile(FileTest test) {
        return withLock(
                lock.readLock(),
                () -> {
                    for (UsedFile used : files) {
                        if (test.test(used.file)) {
                            return true;
                        }
                    }
                    return false;
                });
    }

    private interface LockedWork<T> {
        T run() throws IOException;
    }

    private <T> T withLock(Lock held, LockedWork<T> work) {
        held.lock();
        try {
            if (isClosed) {
                throw new IOException("the bucket is closed");
            }
            return work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        } finally {
            held.unlock();
        }
    }

    /** Frees the files. A search that needed them fails from now on. */
    @Override
    public void close() {
        lock.writeLock().lock();
        try {
            isClosed = true;
            files.forEach(used -> used.file.close());
            files.clear();
        } finally {
            lock.writeLock().unlock();
        }
    }
}
