package io.sierra.storage.archive;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.storage.EventStore;
import io.sierra.storage.backup.SegmentCopier;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketArchive;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.internal.ArchiveTiming;
import io.sierra.storage.bucket.internal.StallDetector;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.PeriodicTask;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the old segments of a store to its archive, oldest first, on a thread of its own: the
 * archive may hang. {@link BucketArchive} has the steps of a move.
 *
 * <p>The clock decides only when a segment moves, so a wrong one loses nothing. These stay:
 *
 * <ul>
 *   <li>segments with users, or with orders to erase that wait: a start reads them;
 *   <li>damaged ones: the scrub leaves the archive out.
 * </ul>
 */
public final class Archiver implements AutoCloseable {
    /** Name of the file by which an operator tells an archive from an empty mount point. */
    public static final String MARKER = "sierradb-archive";

    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    private static final Duration PAUSE = Duration.ofSeconds(10);

    private final EventStore store;
    private final Device device;
    private final ArchiveOptions options;
    private final InstantSource clock;
    private final ArchiveTiming timing;

    /** Watches the archiver's own calls; each bucket watches its copies and compactions. */
    private final StallDetector stalls;

    private final PeriodicTask task =
            new PeriodicTask("sierra-archive", PAUSE, this::moveWhatIsDue);

    /** Ends of the segments that have not moved: the header that tells may be in the archive. */
    private final Map<SegmentId, End> ends = new HashMap<>();

    /** First damage of each segment that stays for it. */
    private final Map<SegmentId, String> damages = new LinkedHashMap<>();

    private boolean wasAway;

    /** Whether the last pass has left due segments to the next one. */
    private boolean hasBacklog;

    /** Counts the passes that have found an archived file readable, to rotate the buckets. */
    private int probes;

    @Published private volatile ArchiveStatus status;

    /**
     * End of a segment.
     *
     * @param millis when the next one began
     * @param fileOffset behind its last frame
     */
    private record End(long millis, long fileOffset) {}

    private record Due(BucketStore bucket, SegmentId segment, End end, long lengthBytes) {}

    private interface ArchiveCall {
        void run() throws IOException;
    }

    /**
     * An archiver with a grace period of one minute. It does nothing until {@link #start} or {@link
     * #moveWhatIsDue}.
     *
     * @param device of the store
     */
    public Archiver(EventStore store, Device device, ArchiveOptions options, InstantSource clock) {
        this(store, device, options, clock, ArchiveTiming.DEFAULT);
    }

    /**
     * An archiver with the given grace period.
     *
     * @param grace time for which a local file is kept after its copy has been verified
     */
    public Archiver(
            EventStore store,
            Device device,
            ArchiveOptions options,
            InstantSource clock,
            Duration grace) {
        this(store, device, options, clock, new ArchiveTiming(grace, System::nanoTime));
    }

    /** An archiver with the given grace period and monotonic clock. */
    public Archiver(
            EventStore store,
            Device device,
            ArchiveOptions options,
            InstantSource clock,
            ArchiveTiming timing) {
        this.store = store;
        this.device = device;
        this.options = options;
        this.clock = clock;
        this.timing = timing;
        this.stalls = new StallDetector(timing.nanoTime());
        this.status =
                new ArchiveStatus(
                        Objects.requireNonNullElse(options.directory(), ""), 0, 0, 0, 0, 0, "");
    }

    /** Starts the thread. To be called once. */
    public void start() {
        task.start();
    }

    /** The status at the last pass, or failing if the archive hangs. Any thread; never blocks. */
    public ArchiveStatus status() {
        boolean isStalled =
                stalls.isStalled()
                        || openBuckets().stream()
                                .anyMatch(bucket -> bucket.archive().stalls().isStalled());
        return isStalled
                ? status.with(
                        "cold storage has not responded for at least %d seconds: check its mount"
                                .formatted(StallDetector.TIMEOUT.toSeconds()))
                : status;
    }

    /**
     * Copies segments until none is due or something fails, which {@link #status} tells, and links
     * the copies whose grace period is over. For one thread.
     */
    public void moveWhatIsDue() {
        do {
            runPass();
        } while (hasBacklog && !task.isStopped());
    }

    private void runPass() {
        hasBacklog = false;
        String before = status.problem();
        String problem;
        try {
            moveAll(openBuckets());
            problem =
                    damages.isEmpty()
                            ? ""
                            : "a corrupt segment cannot be moved to cold storage: "
                                    + damages.values().iterator().next();
        } catch (IOException | RuntimeException e) {
            problem =
                    e.getClass() == IOException.class || e instanceof UnreachableException
                            ? String.valueOf(e.getMessage())
                            : e.toString();
        }
        if (task.isStopped()) {
            return;
        }
        status = status.with(problem);
        if (before.isEmpty() && !problem.isEmpty()) {
            LOG.warn("cold storage: {}", problem);
        } else if (!before.isEmpty() && problem.isEmpty()) {
            LOG.info("cold storage is available again");
        }
    }

    private List<BucketStore> openBuckets() {
        return store.buckets().stream()
                .filter(bucket -> bucket.state() instanceof Bucket.Open)
                .map(Bucket::store)
                .toList();
    }

    private void moveAll(List<BucketStore> buckets) throws IOException {
        boolean isOn = options.directory() != null;
        for (BucketStore bucket : buckets) {
            bucket.archive().configure(isOn ? this::openArchive : null, timing);
        }
        count(buckets);
        if (isOn) {
            watch(() -> requireArchive(buckets));
        }
        List<Due> due = new ArrayList<>();
        for (BucketStore bucket : buckets) {
            bucket.archive().settle(task::isStopped);
            if (isOn) {
                addDue(bucket, due);
            }
        }
        if (archivedSegments(buckets) != status.archivedSegments()) {
            count(buckets);
        }
        due.sort(Comparator.comparingLong(one -> one.end.millis));
        status = status.withDue(due.size());
        moveSome(due);
        // The checks come last: a store that fails them must not fill its disk.
        for (BucketStore bucket : buckets) {
            watch(bucket.archive()::requireOwner);
        }
        probeNext(buckets);
    }

    /** Ends the pass after {@link #PAUSE}, so that a long backlog does not delay the links. */
    private void moveSome(List<Due> due) throws IOException {
        long startNanos = timing.nowNanos();
        for (Due next : due) {
            if (next.bucket.archive().isPending(next.segment.segmentNumber())) {
                continue;
            }
            move(next);
            if (timing.hasPassed(PAUSE, startNanos)) {
                hasBacklog = true;
                return;
            }
        }
    }

    /** Reads from one archived file: the marker does not prove that the files are there. */
    private void probeNext(List<BucketStore> buckets) throws IOException {
        List<BucketStore> linked =
                buckets.stream().filter(bucket -> bucket.archive().segments() > 0).toList();
        if (!linked.isEmpty()) {
            watch(linked.get(Math.floorMod(probes, linked.size())).archive()::probeNext);
            probes++;
        }
    }

    private void watch(ArchiveCall call) throws IOException {
        stalls.begin();
        try {
            call.run();
        } finally {
            stalls.end();
        }
    }

    private static int archivedSegments(List<BucketStore> buckets) {
        return buckets.stream().mapToInt(bucket -> bucket.archive().segments()).sum();
    }

    private Device openArchive() throws IOException {
        Device archive = device.outside(Objects.requireNonNull(options.directory()));
        if (!archive.exists(MARKER)) {
            throw new UnreachableException(
                    "%s does not exist: mount the cold storage directory, or create this file to initialize a new one"
                            .formatted(archive.describe(MARKER)));
        }
        return archive;
    }

    private void requireArchive(List<BucketStore> buckets) throws IOException {
        boolean isBack = wasAway;
        wasAway = true;
        var _ = openArchive();
        wasAway = false;
        if (isBack) {
            buckets.forEach(bucket -> bucket.archive().forgetFiles());
        }
    }

    /** Notes how much is where, without a look at the archive. */
    private void count(List<BucketStore> buckets) throws IOException {
        int archived = archivedSegments(buckets);
        if (archived == 0 && !status.isUsed()) {
            return; // most stores
        }
        long archivedBytes = 0;
        int local = 0;
        long localBytes = 0;
        for (BucketStore bucket : buckets) {
            archivedBytes += bucket.archive().lengthBytes();
            int segments = bucket.status().segments();
            for (int number = 0; number < segments; number++) {
                if (!bucket.archive().has(number)) {
                    local++;
                    localBytes += lengthOf(bucket.archive().segment(number));
                }
            }
        }
        status =
                new ArchiveStatus(
                        status.directory(),
                        archived,
                        archivedBytes,
                        local,
                        localBytes,
                        status.dueSegments(),
                        status.problem());
    }

    private long lengthOf(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return file.stored().size();
        } catch (NoSuchFileException _) {
            return 0; // its partitions say so
        }
    }

    private void addDue(BucketStore bucket, List<Due> due) throws IOException {
        Set<Integer> withUsers =
                bucket.segmentsOf(
                        OwnStreams.USERS,
                        store.partitioning().partitionOf(OwnStreams.USERS.defaultPartitionKey()));
        EraseStatus erasures = bucket.eraseStatus(/* streamId= */ null);
        long latestMillis =
                Math.min(
                        clock.millis() - options.after().toMillis(),
                        erasures.waiting() == 0 ? Long.MAX_VALUE : erasures.oldestMillis() - 1);
        int finished = bucket.finishedSegments();
        for (int number = 0; number < finished; number++) {
            SegmentId segment = bucket.archive().segment(number);
            if (bucket.archive().has(number)) {
                ends.remove(segment);
                continue;
            }
            if (withUsers.contains(number) || damages.containsKey(segment)) {
                continue;
            }
            try {
                End end = endOf(segment);
                if (end.millis <= latestMillis) {
                    due.add(new Due(bucket, segment, end, lengthOf(segment)));
                }
            } catch (CorruptSegmentException | NoSuchFileException e) {
                damages.put(segment, String.valueOf(e.getMessage()));
            }
        }
    }

    private End endOf(SegmentId segment) throws IOException {
        End end = ends.get(segment);
        if (end == null) {
            stalls.begin(); // the next segment may be archived
            try (DeviceFile file = device.openForReading(segment.next().dataFile())) {
                SegmentHeader next = SegmentHeader.read(file, segment.next());
                end =
                        new End(
                                TimeUnit.NANOSECONDS.toMillis(next.createdAtNanos()),
                                next.previousDataEnd());
            } finally {
                stalls.end();
            }
            ends.put(segment, end);
        }
        return end;
    }

    private void move(Due due) throws IOException {
        if (task.isStopped()) {
            return;
        }
        watch(() -> requireRoom(openArchive(), due.lengthBytes));
        String path = due.segment.dataFile();
        List<String> found =
                device.exists(path)
                        ? SegmentCopier.verify(
                                device,
                                path,
                                due.segment,
                                device.describe(path),
                                due.end.fileOffset)
                        : List.of(device.describe(path) + " is missing");
        if (!found.isEmpty()) {
            damages.put(due.segment, found.getFirst());
            status = status.withDue(status.dueSegments() - 1);
            return;
        }
        due.bucket.archive().move(due.segment.segmentNumber(), task::isStopped);
        if (due.bucket.archive().has(due.segment.segmentNumber())) {
            status = status.afterMove(due.lengthBytes);
        }
    }

    private static void requireRoom(Device archive, long lengthBytes) throws IOException {
        long usable;
        try {
            usable = archive.usableBytes();
        } catch (IOException _) {
            return; // not every mount tells; a write will
        }
        if (usable < lengthBytes) {
            throw new IOException(
                    "%s is full: the next segment needs %,d bytes and %,d are left"
                            .formatted(archive.describe(""), lengthBytes, usable));
        }
    }

    /** Gives up the move that is under way. To be called before the store is closed. */
    @Override
    public void close() {
        if (!task.stop()) {
            LOG.warn(
                    "cold storage is not responding; moving segments will resume at the next"
                            + " startup");
        }
    }
}
