package io.sierra.cluster;

import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.check.CheckCounts;
import io.sierra.storage.check.CheckListener;
import io.sierra.storage.check.Finding;
import io.sierra.storage.check.Finding.Kind;
import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the sealed segments of a store from the disk, slowly and again and again, on a thread of
 * its own. It rebuilds bad indexes. A partition that has lost acknowledged entries goes out of
 * service, but only after a second check has found the same.
 *
 * <p>A segment in which a read or the pass itself meets damage is checked at once: the pass may
 * come to it days later, and reports what is lost only at the end of a bucket. A read saw the page
 * cache; only what is on the disk counts.
 */
final class Scrubber {
    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    /** Limit of damaged frames to check early; any further ones are left to the next pass. */
    private static final int MAX_SUSPECTS = 1_000;

    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final Path directory;
    private final EventStore store;
    private final ScrubOptions options;
    private final Set<String> known = new HashSet<>();

    /** Damage that reads and passes have met; {@link #waiting} has what is checked next. */
    private final Set<Suspect> suspects = ConcurrentHashMap.newKeySet();

    private final BlockingQueue<Suspect> waiting = new LinkedBlockingQueue<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread;
    @Published private volatile ScrubStatus status;

    /** A frame that is not as it was written. */
    private record Suspect(int bucketId, long frameLocation) {
        /** Wakes the thread. */
        static final Suspect NOBODY = new Suspect(-1, FrameLocation.NONE);
    }

    /**
     * Starts the thread. It checks damage that reads meet from now on; the first pass, if any,
     * begins after a delay.
     */
    Scrubber(Path directory, EventStore store, ScrubOptions options) {
        this.directory = directory;
        this.store = store;
        this.options = options;
        this.status = options.bytesPerSecond() > 0 ? ScrubStatus.WAITING : ScrubStatus.OFF;
        this.thread =
                Thread.ofPlatform().daemon().name("sierra-scrub").start(this::scrubUntilClosed);
    }

    ScrubStatus status() {
        return status;
    }

    /** Takes the report of a read or a pass that this frame is damaged. Any thread. */
    void onDamagedFrame(int bucketId, long frameLocation) {
        Suspect suspect = new Suspect(bucketId, frameLocation);
        if (suspects.size() < MAX_SUSPECTS && suspects.add(suspect)) {
            waiting.add(suspect);
        }
    }

    private void scrubUntilClosed() {
        try {
            rest(options.delay().toNanos());
            while (true) {
                if (options.bytesPerSecond() > 0) {
                    scrubOnce();
                }
                rest(options.interval().toNanos());
            }
        } catch (CancellationException _) {
            return;
        }
    }

    /**
     * Waits, and meanwhile checks damage that reads and passes have met.
     *
     * @throws CancellationException once it is closed
     */
    private void rest(long nanos) {
        long start = System.nanoTime();
        try {
            for (long left = nanos; left > 0; left = nanos - (System.nanoTime() - start)) {
                requireOpen();
                Suspect suspect = waiting.poll(left, TimeUnit.NANOSECONDS);
                if (suspect != null && !suspect.equals(Suspect.NOBODY)) {
                    lookInto(suspect);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
        requireOpen();
    }

    private void requireOpen() {
        if (closing.getCount() == 0) {
            throw new CancellationException();
        }
    }

    private void lookInto(Suspect suspect) {
        int segmentNumber = FrameLocation.segmentNumber(suspect.frameLocation());
        try (StoreFiles files = StoreFiles.open(directory)) {
            lookTwice(
                    files,
                    /* leisurely= */ false,
                    check -> check.scrub(suspect.bucketId(), segmentNumber));
        } catch (CancellationException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "cannot read segment {} of bucket {} to check it for corruption: {}",
                    segmentNumber,
                    suspect.bucketId(),
                    e.toString());
            suspects.remove(suspect); // the next read of it tries again
        }
    }

    private void scrubOnce() {
        suspects.clear(); // healthy ones may be damaged by now
        try (StoreFiles files = StoreFiles.open(directory)) {
            status = status.begun(StoreCheck.bytesToScrub(files));
            for (Bucket bucket : store.buckets()) {
                awaitLoaded(bucket);
                if (bucket.state() instanceof Bucket.Open) {
                    lookTwice(
                            files, /* leisurely= */ true, check -> check.scrub(bucket.bucketId()));
                }
            }
            status = status.ended("waiting", System.currentTimeMillis(), status.lastFinding());
        } catch (CancellationException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            LOG.warn("scrub failed and will be retried in {}", options.interval(), e);
            status = status.ended("failed", System.currentTimeMillis(), e.toString());
        }
    }

    private void awaitLoaded(Bucket bucket) {
        while (bucket.state() instanceof Bucket.Loading) {
            rest(NANOS_PER_SECOND);
        }
    }

    private interface Scrub {
        CheckCounts run(StoreCheck check) throws IOException;
    }

    /** Checks twice: damage that is gone the second time was not on the disk. */
    private void lookTwice(StoreFiles files, boolean leisurely, Scrub scrub) throws IOException {
        List<Finding> first = look(files, leisurely, scrub);
        if (first.isEmpty()) {
            return;
        }
        awaitEndOfDoubt();
        Set<Finding> again = new HashSet<>(look(files, leisurely, scrub));
        for (Finding finding : first) {
            if (again.contains(finding)) {
                takeOutOfService(finding);
            }
        }
    }

    private void awaitEndOfDoubt() {
        try {
            if (closing.await(options.doubt().toNanos(), TimeUnit.NANOSECONDS)) {
                throw new CancellationException();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
    }

    /** Finds damaged frames, and rebuilds bad indexes on the way. */
    private List<Finding> look(StoreFiles files, boolean leisurely, Scrub scrub)
            throws IOException {
        Pass pass = new Pass(leisurely);
        scrub.run(new StoreCheck(files, pass));
        return pass.damages;
    }

    private void takeOutOfService(Finding finding) throws IOException {
        if (isNew(finding)) {
            LOG.error("scrub found corruption: {}; lost: {}", finding.problem(), finding.losses());
        }
        for (Loss loss : finding.losses()) {
            store.reportDamage(loss.partitionId(), finding.problem());
        }
    }

    private boolean isNew(Finding finding) {
        if (!known.add(finding.problem())) {
            return false;
        }
        status = status.found(known.size(), finding.problem());
        return true;
    }

    /** A check of a bucket or a segment. */
    private final class Pass implements CheckListener {
        final List<Finding> damages = new ArrayList<>();
        private final boolean leisurely;

        /**
         * Begins with nothing found.
         *
         * @param leisurely whether it keeps to the rate of the options, and reports progress
         */
        Pass(boolean leisurely) {
            this.leisurely = leisurely;
        }

        @Override
        public void read(long lengthBytes) {
            if (leisurely) {
                status = status.read(lengthBytes);
                rest(lengthBytes * NANOS_PER_SECOND / options.bytesPerSecond());
            } else {
                requireOpen();
            }
        }

        @Override
        public void found(Finding finding) {
            if (finding.kind() == Kind.DATA) {
                damages.add(finding);
            } else if (finding.kind() == Kind.INDEX && isNew(finding)) {
                LOG.warn("scrub: {}", finding.problem());
            }
        }

        @Override
        public void metDamage(SegmentId segment, long fileOffset) {
            if (leisurely) {
                int segmentNumber = segment.segmentNumber();
                onDamagedFrame(segment.bucketId(), FrameLocation.pack(segmentNumber, fileOffset));
            }
        }

        @Override
        public void badIndex(int bucketId, int firstSegment, int lastSegment) {
            try {
                store.bucket(bucketId).rebuildIndex(firstSegment, lastSegment);
                LOG.info(
                        "rebuilt the index of segments {} to {} of bucket {}",
                        firstSegment,
                        lastSegment,
                        bucketId);
            } catch (IOException e) {
                LOG.warn("failed to rebuild an index: {}", e.toString());
            }
        }

        @Override
        public void noted(String note) {
            LOG.debug("scrub: {}", note);
        }
    }

    /** Ends after the read that is under way. */
    void stop() throws InterruptedException {
        closing.countDown();
        waiting.add(Suspect.NOBODY);
        thread.join();
    }
}
