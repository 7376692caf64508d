package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.read.ArchivedFrames;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Reads in the archive for the bucket's thread, on other threads. An append needs a frame from
 * there if it repeats the id of an archived event, or if the end of its stream is archived. If that
 * frame does not come at once, the append is held back ({@link BucketStore#WAITS_FOR_ARCHIVE}), and
 * a later attempt finds the frame in memory.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ArchiveReads implements ArchivedFrames {
    /** Wait for a frame, about that for a sync: enough for a disk, and not for a network. */
    private static final long PATIENCE_MILLIS = 5;

    /** Time for which the pages of a frame that was read are taken to be in memory. */
    private static final long FRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Time for which a failure is told to further attempts: the archive may be back. */
    private static final long FAILED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Time without a completed read after which waiting appends fail. */
    private static final long TIMEOUT_SECONDS = 5;

    /** Frames that are remembered: those of a client's longest pipeline. */
    private static final int MAX_FRAMES = 4_096;

    private static final int THREADS = 4;
    private static final long IDLE_SECONDS = 10;

    private final BucketArchive archive;
    private final BucketReader reader;
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(
                    THREADS,
                    THREADS,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    Thread.ofPlatform().daemon().name("sierra-archive-read").factory());

    /** Reads of frames, by their locations, the oldest first. */
    private final LinkedHashMap<Long, CompletableFuture<Outcome>> frames = new LinkedHashMap<>();

    private final AtomicInteger framesUnderWay = new AtomicInteger();

    /** When a read last completed, or began while none was in flight. */
    @Published private volatile long lastProgressNanos;

    /** End of the read of a frame. */
    private record Outcome(long nanos, @Nullable IOException failure) {
        boolean isStale() {
            return System.nanoTime() - nanos > (failure == null ? FRESH_NANOS : FAILED_NANOS);
        }
    }

    /** A frame is on its way from the archive. */
    static final class NotYetException extends IOException {
        private static final long serialVersionUID = 1;

        NotYetException() {
            super("a frame is being read from cold storage");
        }
    }

    ArchiveReads(BucketArchive archive, BucketReader reader) {
        this.archive = archive;
        this.reader = reader;
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public boolean areIn(int segmentNumber) {
        return archive.has(segmentNumber);
    }

    /** Number of the first segment behind all archived ones. */
    int end() {
        return archive.end();
    }

    @Override
    public void requireAtHand(long location) throws IOException {
        if (!areIn(FrameLocation.segmentNumber(location))) {
            return;
        }
        CompletableFuture<Outcome> read = frames.get(location);
        long patienceMillis = 0;
        if (read == null || isStale(read)) {
            // Frames that are still under way show that the archive is slow.
            patienceMillis = framesUnderWay.get() == 0 ? PATIENCE_MILLIS : 0;
            read = begin(location);
        }
        try {
            IOException failure = read.get(patienceMillis, TimeUnit.MILLISECONDS).failure;
            if (failure != null) {
                frames.remove(location);
                throw failure;
            }
        } catch (TimeoutException _) {
            throw notYet();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new NotYetException();
        } catch (ExecutionException e) {
            frames.remove(location);
            throw new IOException(e.getCause());
        }
    }

    private IOException notYet() {
        return System.nanoTime() - lastProgressNanos < TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)
                ? new NotYetException()
                : new UnreachableException(
                        "cold storage has not responded for %d seconds; nothing was written"
                                .formatted(TIMEOUT_SECONDS));
    }

    private static boolean isStale(CompletableFuture<Outcome> read) {
        return read.state() == CompletableFuture.State.SUCCESS && read.resultNow().isStale();
    }

    private CompletableFuture<Outcome> begin(long location) throws IOException {
        if (framesUnderWay.get() >= MAX_FRAMES) {
            throw notYet();
        }
        if (framesUnderWay.getAndIncrement() == 0) {
            lastProgressNanos = System.nanoTime();
        }
        CompletableFuture<Outcome> read =
                submit(() -> {
                    try (FrameCursor cursor = reader.cursor()) {
                        MappedPages.read(() ->
                                cursor.moveToUnlessGone(location)
                                        != null); // its checksum needs every page
                        return new Outcome(System.nanoTime(), /* failure= */ null);
                    } catch (IOException e) {
                        return new Outcome(System.nanoTime(), e);
                    } finally {
                        lastProgressNanos = System.nanoTime();
                        framesUnderWay.decrementAndGet();
                    }
                });
        frames.putLast(location, read);
        if (frames.size() > MAX_FRAMES) {
            frames.pollFirstEntry();
        }
        return read;
    }

    /** Has another thread read. */
    <T> CompletableFuture<T> submit(Callable<T> read) {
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

    /** Begins no more reads, and waits for none: the archive may hang. */
    void close() {
        threads.getQueue().clear();
        threads.shutdown();
    }
}
