package io.sierra.storage.archive;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.read.ArchivedFrameAvailability;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Fetches frames (stored transactions) from cold storage on background threads, so that the
 * bucket's writer thread never blocks. Validating an append needs such a frame if the append reuses
 * the id of an archived event, or if its stream's latest event is archived. If the frame does not
 * arrive quickly, the append is held back ({@link BucketStore#WAITS_FOR_ARCHIVE}), and a later
 * attempt finds the frame in memory.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class ArchiveFrameFetcher implements ArchivedFrameAvailability {
    /** How long the bucket thread waits for a frame: enough for a disk, but not a network. */
    private static final long WAIT_MILLIS = 5;

    /** How long the pages of a fetched frame are assumed to stay in the page cache. */
    private static final long FRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long a failed read is cached. After that, cold storage is tried again. */
    private static final long FAILED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Time without a completed read after which waiting appends fail. */
    private static final long TIMEOUT_SECONDS = 5;

    /** Maximum number of tracked frames; enough for a client's longest pipeline. */
    private static final int MAX_FRAMES = 4_096;

    private static final int THREADS = 4;
    private static final long IDLE_SECONDS = 10;

    private final BucketArchiver archive;
    private final BucketReader reader;
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(
                    THREADS,
                    THREADS,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    Thread.ofPlatform().daemon().name("sierra-archive-read").factory());

    /** Pending and completed reads by frame location, oldest first. */
    private final LinkedHashMap<Long, CompletableFuture<Outcome>> frames = new LinkedHashMap<>();

    private final AtomicInteger readsInFlight = new AtomicInteger();

    /** Time of the last progress: a read completed, or started while none was in flight. */
    @Published private volatile long lastProgressNanos;

    /** Completion time of a read, and its exception if it failed. */
    private record Outcome(long nanos, @Nullable IOException failure) {
        boolean isStale() {
            return System.nanoTime() - nanos > (failure == null ? FRESH_NANOS : FAILED_NANOS);
        }
    }

    /** Thrown while a frame is still being fetched from cold storage. */
    public static final class FetchPendingException extends IOException {
        public FetchPendingException() {
            super("a frame is being read from cold storage");
        }
    }

    public ArchiveFrameFetcher(BucketArchiver archive, BucketReader reader) {
        this.archive = archive;
        this.reader = reader;
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public boolean isArchived(int segmentNumber) {
        return archive.isArchived(segmentNumber);
    }

    /** See {@link BucketReader#reportUnreadable}. Any thread. */
    public void reportUnreadable(long location) {
        reader.reportUnreadable(location);
    }

    /** Returns the highest archived segment number plus one, or 0 if none is archived. */
    public int archivedSegmentsEnd() {
        return archive.end();
    }

    @Override
    public void requireAvailableLocally(long location) throws IOException {
        if (!isArchived(FrameLocation.segmentNumber(location))) {
            return;
        }
        CompletableFuture<Outcome> read = frames.get(location);
        long waitMillis = 0;
        if (read == null || isStale(read)) {
            // If earlier reads are still in flight, cold storage is slow, so do not wait.
            waitMillis = readsInFlight.get() == 0 ? WAIT_MILLIS : 0;
            read = begin(location);
        }
        try {
            IOException failure = read.get(waitMillis, TimeUnit.MILLISECONDS).failure;
            if (failure != null) {
                frames.remove(location);
                throw failure;
            }
        } catch (TimeoutException _) {
            throw pendingOrTimedOut();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new FetchPendingException();
        } catch (ExecutionException e) {
            frames.remove(location);
            throw new IOException(e.getCause());
        }
    }

    private IOException pendingOrTimedOut() {
        return System.nanoTime() - lastProgressNanos < TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)
                ? new FetchPendingException()
                : new StorageUnavailableException(
                        "cold storage has not responded for %d seconds; nothing was written"
                                .formatted(TIMEOUT_SECONDS));
    }

    private static boolean isStale(CompletableFuture<Outcome> read) {
        return read.state() == CompletableFuture.State.SUCCESS && read.resultNow().isStale();
    }

    private CompletableFuture<Outcome> begin(long location) throws IOException {
        if (readsInFlight.get() >= MAX_FRAMES) {
            throw pendingOrTimedOut();
        }
        if (readsInFlight.getAndIncrement() == 0) {
            lastProgressNanos = System.nanoTime();
        }
        CompletableFuture<Outcome> read =
                submit(() -> {
                    try (FrameCursor cursor = reader.cursor()) {
                        MappedPageGuard.read(() ->
                                cursor.moveToUnlessCompacted(location)
                                        != null); // the checksum faults in every page
                        return new Outcome(System.nanoTime(), /* failure= */ null);
                    } catch (IOException e) {
                        return new Outcome(System.nanoTime(), e);
                    } finally {
                        lastProgressNanos = System.nanoTime();
                        readsInFlight.decrementAndGet();
                    }
                });
        frames.putLast(location, read);
        if (frames.size() > MAX_FRAMES) {
            frames.pollFirstEntry();
        }
        return read;
    }

    /** Opens a cursor for a background thread, which may wait for cold storage. */
    public FrameCursor openCursor() {
        return reader.cursor();
    }

    /** Returns the threads that may wait for cold storage. */
    public Executor executor() {
        return threads;
    }

    public <T> CompletableFuture<T> submit(Callable<T> read) {
        CompletableFuture<T> result = new CompletableFuture<>();
        threads.execute(() -> {
            try {
                result.complete(read.call());
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Cancels queued reads, without waiting for running reads: cold storage may hang. */
    public void close() {
        threads.getQueue().clear();
        threads.shutdown();
    }
}
