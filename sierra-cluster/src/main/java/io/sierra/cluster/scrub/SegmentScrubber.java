package io.sierra.cluster.scrub;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreCheckTotals;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.SyncedLogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds corruption on disk by periodically rereading all durable data in the segment files, at a
 * limited rate, on its own thread. Rebuilds corrupt indexes, and takes a partition offline if two
 * checks find that it has lost acknowledged entries.
 *
 * <p>A segment in which a read or a pass hits corruption is checked immediately, because a pass may
 * reach it days later and reports losses only at the end of a bucket. The check reads the disk,
 * whereas the original read saw the page cache.
 *
 * <p>In a cluster, the scrub only reports corrupt segments to the healer, which checks them twice.
 */
public final class SegmentScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentScrubber.class);

    /** Maximum number of corrupt frames to check immediately; the rest wait for the next pass. */
    private static final int MAX_SUSPECTS = 1_000;

    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final Path directory;
    private final StoreEngine store;
    private final ScrubOptions options;
    private final boolean isReplica;
    private final Set<String> knownProblems = new HashSet<>();

    /** The corruption that the healer has confirmed, until the scrub thread counts it. */
    private final Queue<String> confirmed = new ConcurrentLinkedQueue<>();

    /** Frames reported as corrupt; {@link #waiting} holds the frames not yet checked. */
    private final Set<SuspectFrame> suspects = ConcurrentHashMap.newKeySet();

    private final BlockingQueue<SuspectFrame> waiting = new LinkedBlockingQueue<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread;
    @Published private volatile ScrubStatus status;

    private record SuspectFrame(int bucketId, long frameLocation) {
        /** Sentinel that only wakes the scrub thread. */
        static final SuspectFrame WAKE_UP = new SuspectFrame(-1, FrameLocation.NONE);
    }

    /** Starts the scrub thread. The first pass, if enabled, begins after the configured delay. */
    public SegmentScrubber(
            Path directory, StoreEngine store, ScrubOptions options, boolean isReplica) {
        this.isReplica = isReplica;
        this.directory = directory;
        this.store = store;
        this.options = options;
        this.status = options.bytesPerSecond() > 0 ? ScrubStatus.WAITING : ScrubStatus.OFF;
        this.thread =
                Thread.ofPlatform().daemon().name("sierra-scrub").start(this::scrubUntilClosed);
    }

    public ScrubStatus status() {
        return status;
    }

    /** Queues an immediate check of a frame that was reported as corrupt. Thread-safe. */
    public void onCorruptFrame(int bucketId, long frameLocation) {
        SuspectFrame suspect = new SuspectFrame(bucketId, frameLocation);
        if (isReplica) {
            store.healer().scheduleCheck(bucketId, FrameLocation.segmentNumber(frameLocation));
        } else if (suspects.size() < MAX_SUSPECTS && suspects.add(suspect)) {
            waiting.add(suspect);
        }
    }

    /** Counts corruption that the healer has confirmed. Thread-safe. */
    public void onCorruptionConfirmed(String problem) {
        confirmed.add(problem);
        waiting.add(SuspectFrame.WAKE_UP);
    }

    private void scrubUntilClosed() {
        try {
            idle(options.delay().toNanos());
            while (true) {
                if (options.bytesPerSecond() > 0) {
                    scrubOnce();
                }
                idle(options.interval().toNanos());
            }
        } catch (CancellationException _) {
            return;
        }
    }

    /** Checks reported frames while waiting; throws {@link CancellationException} once stopped. */
    private void idle(long nanos) {
        long start = System.nanoTime();
        try {
            for (long left = nanos; left > 0; left = nanos - (System.nanoTime() - start)) {
                requireOpen();
                SuspectFrame suspect = waiting.poll(left, TimeUnit.NANOSECONDS);
                if (suspect != null && !suspect.equals(SuspectFrame.WAKE_UP)) {
                    checkSuspect(suspect);
                }
                while (!confirmed.isEmpty()) {
                    var _ = isNew(confirmed.remove());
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

    private void checkSuspect(SuspectFrame suspect) {
        int segmentNumber = FrameLocation.segmentNumber(suspect.frameLocation());
        try (StoreFiles files = StoreFiles.open(directory)) {
            checkTwice(
                    files,
                    store.buckets().get(suspect.bucketId()),
                    /* isThrottled= */ false,
                    check -> check.scrub(suspect.bucketId(), segmentNumber));
        } catch (CancellationException e) {
            throw e;
        } catch (StorageUnavailableException _) {
            suspects.remove(suspect); // an outage of cold storage is not corruption
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "cannot read segment {} of bucket {} to check it for corruption: {}",
                    segmentNumber,
                    suspect.bucketId(),
                    e.toString());
            suspects.remove(suspect); // the next read of the frame triggers another check
        }
    }

    private void scrubOnce() {
        suspects.clear(); // frames that passed may be corrupt by now
        try (StoreFiles files = StoreFiles.open(directory)) {
            status = status.withPassStarted(StoreCheck.bytesToScrub(files, this::durableEndOf));
            for (Bucket bucket : store.buckets()) {
                awaitLoaded(bucket);
                if (bucket.state() instanceof Bucket.Open) {
                    checkTwice(
                            files,
                            bucket,
                            /* isThrottled= */ true,
                            check -> check.scrub(bucket.bucketId()));
                }
            }
            status =
                    status.withPassEnded(
                            "waiting", System.currentTimeMillis(), status.lastFinding());
        } catch (CancellationException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            LOG.warn("scrub failed and will be retried in {}", options.interval(), e);
            status = status.withPassEnded("failed", System.currentTimeMillis(), e.toString());
        }
    }

    private void awaitLoaded(Bucket bucket) {
        while (bucket.state() instanceof Bucket.Loading) {
            idle(NANOS_PER_SECOND);
        }
    }

    private interface Scrub {
        StoreCheckTotals run(StoreCheck check) throws IOException;
    }

    /** Repeats a check that finds corruption, so that transient read errors are ignored. */
    private void checkTwice(StoreFiles files, Bucket bucket, boolean isThrottled, Scrub scrub)
            throws IOException {
        Bucket.State before = bucket.state();
        BooleanSupplier isSwapped = () -> bucket.wasReopenedSince(before);
        List<StoreCheckFinding> first =
                checkOnce(files, new FindingCollector(isThrottled, isSwapped), scrub);
        if (first.isEmpty()) {
            return;
        }
        if (isReplica) {
            first.forEach(finding -> reportToHealer(bucket.bucketId(), finding));
            return;
        }
        if (OpenSegmentScrub.sealIfCorrupt(bucket, first, this::pause)) {
            // The next segment's checkpoint now also shows the loss of a log's last entries.
            first = checkOnce(files, new FindingCollector(isThrottled, isSwapped), scrub);
        }
        pause(options.doubt());
        Set<StoreCheckFinding> again =
                new HashSet<>(
                        checkOnce(files, new FindingCollector(isThrottled, isSwapped), scrub));
        for (StoreCheckFinding finding : first) {
            if (again.contains(finding)) {
                takeOffline(finding);
            }
        }
    }

    /** A checkpoint that does not continue a log shows a loss in the previous segment. */
    private void reportToHealer(int bucketId, StoreCheckFinding finding) {
        int segment = SegmentId.findSegmentNumberIn(finding.file());
        store.healer().scheduleCheck(bucketId, segment);
        if (finding.fileOffset() == SegmentHeader.LENGTH_BYTES) {
            store.healer().scheduleCheck(bucketId, segment - 1);
        }
    }

    private void pause(Duration time) {
        try {
            if (closing.await(time.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new CancellationException();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
    }

    /** Returns the corrupt frames found, and rebuilds corrupt indexes along the way. */
    private List<StoreCheckFinding> checkOnce(StoreFiles files, FindingCollector pass, Scrub scrub)
            throws IOException {
        scrub.run(new StoreCheck(files, this::durableEndOf, pass));
        return pass.corruptions;
    }

    private SyncedLogPosition durableEndOf(int bucketId) {
        return OpenSegmentScrub.durableEndOf(store.buckets().get(bucketId), isReplica);
    }

    private void takeOffline(StoreCheckFinding finding) throws IOException {
        if (isNew(finding.problem())) {
            LOG.error("scrub found corruption: {}; lost: {}", finding.problem(), finding.losses());
        }
        for (Loss loss : finding.losses()) {
            store.reportCorruption(loss.partitionId(), finding.problem());
        }
    }

    private boolean isNew(String problem) {
        if (!knownProblems.add(problem)) {
            return false;
        }
        status = status.withFindings(knownProblems.size(), problem);
        return true;
    }

    /** Collects the findings of one check of a bucket or segment. */
    private final class FindingCollector implements StoreCheckListener {
        final List<StoreCheckFinding> corruptions = new ArrayList<>();
        private final boolean isThrottled;

        /**
         * True once the check may be comparing files from before and after a partition's removal.
         */
        private final BooleanSupplier isSwapped;

        FindingCollector(boolean isThrottled, BooleanSupplier isSwapped) {
            this.isSwapped = isSwapped;
            this.isThrottled = isThrottled;
        }

        @Override
        public void onBytesRead(long lengthBytes) {
            if (isThrottled) {
                status = status.withBytesRead(lengthBytes);
                idle(lengthBytes * NANOS_PER_SECOND / options.bytesPerSecond());
            } else {
                requireOpen();
            }
        }

        @Override
        public void onFinding(StoreCheckFinding finding) {
            if (isSwapped.getAsBoolean()) {
                return;
            }
            if (finding.kind() == Kind.DATA) {
                corruptions.add(finding);
            } else if (finding.kind() == Kind.INDEX && isNew(finding.problem())) {
                LOG.warn("scrub: {}", finding.problem());
            }
        }

        @Override
        public void onCorruption(SegmentId segment, long fileOffset) {
            if (isThrottled) {
                int segmentNumber = segment.segmentNumber();
                onCorruptFrame(segment.bucketId(), FrameLocation.pack(segmentNumber, fileOffset));
            }
        }

        @Override
        public void onCorruptIndex(int bucketId, int firstSegment, int lastSegment) {
            if (isSwapped.getAsBoolean()) {
                return;
            }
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
        public void onRedundancyLost(SegmentId segment, String problem) {
            LOG.warn("scrub: {}; rewriting the file", problem);
            store.bucket(segment.bucketId())
                    .compressor()
                    .recompress(segment.segmentNumber(), () -> closing.getCount() == 0);
        }

        @Override
        public void onNote(String note) {
            LOG.debug("scrub: {}", note);
        }
    }

    /** Stops the scrub thread after its current read. */
    public void stop() throws InterruptedException {
        closing.countDown();
        waiting.add(SuspectFrame.WAKE_UP);
        thread.join();
    }
}
