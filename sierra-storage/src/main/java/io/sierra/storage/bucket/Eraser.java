package io.sierra.storage.bucket;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.Features;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.DamagedPart;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.GoneRuns;
import io.sierra.storage.erase.PacedReading;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the erasures of a bucket. Readers follow an erasure at once ({@link Erasures}); the
 * bytes go later, when several erasures have come together: a background thread writes each segment
 * that has such events again ({@link SegmentEraser}).
 *
 * <pre>
 * step                                         after a crash
 * the new file is written and read again       a start deletes it
 * the catalogue notes the events that expire   noted again, unless they are gone
 * it takes the name of the old one             one of them is there, both are whole
 * a copy in the archive is deleted             its note is there, see {@link BucketArchive}
 * the segment's index is made again            the stale one leads to the segment
 * the catalogue takes the noted events off     the notes are there
 * erased.json notes the erasures               they are gone through again
 * </pre>
 *
 * <p>Expiries go the same way, but each waits for the whole delay, since the ids of its events are
 * forgotten afterwards. They begin one batch for each delay at most.
 *
 * <p>Damage stays as it is in the new file, and holds up only the erasures whose events may be in
 * it ({@link EraseObstacles}).
 *
 * <p>Only confirmed erasures change files. The methods are for any thread, except where they say
 * otherwise.
 */
final class Eraser implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Eraser.class);

    /** Erasures that may wait: they take memory. */
    static final int MAX_WAITING = 100_000;

    /**
     * Number of waiting orders from which expiries are refused: rules must not crowd out erasures.
     */
    private static final int MAX_WAITING_TO_EXPIRE = MAX_WAITING / 10 * 9;

    /** Pause between two looks at what is due. */
    private static final long LOOK_MILLIS = 1_000;

    /**
     * Time for which readers follow an erasure that is carried out: one may still have the old
     * file.
     */
    private static final long FAREWELL_MILLIS = 60_000;

    /** Pause before erasures are tried again that damage holds up. */
    private static final long RETRY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private static final int NO_SEGMENT = -1;
    private static final int NUMBER_BITS = 48;

    private final int bucketId;
    private final BucketFiles files;
    private final BucketIndex index;
    private final BucketArchive archive;
    private final Supplier<Catalogue> catalogue;

    /** Erasures that readers follow: the confirmed ones, and after a start all in the logs. */
    private final Erasures hidden;

    private final Erasures confirmed;
    private final OrderLookups lookups;
    private final BackgroundTask task;
    private final String temporaryPath;

    /** Partitions of the bucket; set before any erasure is known. */
    private List<Integer> partitionIds = List.of();

    /** Confirmed erasures that are not carried out, by partition and number; under the lock. */
    private final Map<Long, Erasure> waiting = new LinkedHashMap<>();

    /** Those of them that damage holds up, with the reason; under the lock. */
    private final Map<Long, String> held = new HashMap<>();

    /** Those of them that are durable; under the lock. */
    private List<Erasure> durable = List.of();

    /** Erasures that are carried out, oldest first; under the lock. */
    private final Queue<Done> done = new ArrayDeque<>();

    /** Time of the last of these, by partition and number; under the lock. */
    private final Map<Long, Long> doneMillis = new HashMap<>();

    @Published private volatile @Nullable EraseNotes notes;

    /** Erasures that are being carried out. Background thread only, as all below. */
    private List<Erasure> batch = List.of();

    private Erasures ofBatch = new Erasures();
    private boolean hasExpiries;

    /** Whether the segment that was gone through last may have lost events that its index has. */
    private boolean isIndexStale;

    private final NavigableSet<Integer> segments = new TreeSet<>();

    /** End of the examined segments when the batch is done. */
    private int examined;

    private EraseObstacles obstacles;

    @Published private volatile long lastLookMillis;
    @Published private volatile long retryMillis = Long.MIN_VALUE;
    @Published private volatile long lastExpiryMillis;
    @Published private volatile int segmentsLeft;
    @Published private volatile int segmentToEnd = NO_SEGMENT;
    @Published private volatile boolean hasReplaced;

    /** Reason why the open segment cannot end yet. */
    @Published private volatile @Nullable String endProblem;

    private record Done(Erasure erasure, long millis) {}

    /**
     * Begins without erasures.
     *
     * @param catalogue asked for once there is work
     * @param damage reason why a partition is out of service, or null
     */
    Eraser(
            int bucketId,
            BucketFiles files,
            BucketIndex index,
            BucketArchive archive,
            Supplier<Catalogue> catalogue,
            Erasures hidden,
            Erasures confirmed,
            IntFunction<@Nullable String> damage) {
        this.bucketId = bucketId;
        this.files = files;
        this.index = index;
        this.archive = archive;
        this.catalogue = catalogue;
        this.hidden = hidden;
        this.confirmed = confirmed;
        this.lookups = new OrderLookups(index, damage);
        this.obstacles = new EraseObstacles(files, index, batch, /* isReplicated= */ false);
        this.temporaryPath = SegmentId.bucketDirectory(bucketId) + "/erasing.evts";
        this.task =
                new BackgroundTask(
                        "erasing in bucket " + bucketId,
                        index.options().rebuilding(),
                        index.options(),
                        this::carryOutNext);
    }

    /**
     * Finds the erasures that a start has to go on with. A partition goes out of service if one of
     * them is damaged: it may show what was erased.
     *
     * @param logs of the bucket
     * @param openSegment number of its last segment
     * @throws IOException if the disk does not tell; the bucket must not be read then
     */
    void begin(Collection<PartitionLog> logs, BucketReader reader, int openSegment)
            throws IOException {
        partitionIds = logs.stream().map(PartitionLog::partitionId).toList();
        boolean hasErased =
                files.features().has(Features.ERASURES) || files.features().has(Features.EXPIRED);
        if (hasErased) {
            deleteLeftOver();
        } else if (!isReplicated()) {
            return; // only a replica of an older release stores an order as any other event
        }
        for (PartitionLog log : logs) {
            try {
                MappedPages.read(() -> readOrders(log.partitionId(), reader, openSegment));
            } catch (CorruptSegmentException | PartitionFailedException e) {
                if (hasErased) {
                    log.fail("an order to erase events cannot be read: " + e.getMessage());
                }
            }
        }
        if (!confirmed.isEmpty() && !hasErased) {
            var _ = files.features().allow(Features.ERASURES, /* isNew= */ false);
        }
    }

    private void deleteLeftOver() {
        try {
            files.device().delete(temporaryPath);
        } catch (IOException e) {
            LOG.warn("{} stays until the next erasure: {}", temporaryPath, e.toString());
        }
    }

    private boolean readOrders(int partitionId, BucketReader reader, int openSegment)
            throws IOException {
        ScanRange orders =
                new ScanRange(
                        notes().next(partitionId),
                        Long.MAX_VALUE,
                        /* isBackwards= */ false,
                        EventSelection.ALL);
        reader.scanStream(
                partitionId,
                Erasure.STREAM,
                Erasure.keyOf(partitionId),
                orders,
                Long.MAX_VALUE,
                /* watermark= */ Long.MAX_VALUE,
                event -> {
                    byte[] payload = new byte[event.payloadLengthBytes()];
                    event.copyPayload(payload, 0);
                    Erasure erasure =
                            Erasure.parse(
                                    partitionId,
                                    event.streamVersion(),
                                    openSegment,
                                    event.timestampNanos(),
                                    payload);
                    if (erasure != null) {
                        onConfirmed(erasure);
                    }
                    return true;
                });
        return true;
    }

    private EraseNotes notes() {
        EraseNotes known = notes;
        if (known == null) {
            synchronized (this) {
                known = notes == null ? EraseNotes.read(files.device(), bucketId) : notes;
                notes = known;
            }
        }
        return known;
    }

    /**
     * Takes an erasure that is confirmed: readers follow it from now on. One that was carried out
     * counts again: if the partition was elsewhere meanwhile, the events may have come after that.
     */
    void onConfirmed(Erasure erasure) {
        synchronized (this) {
            hidden.add(erasure);
            confirmed.add(erasure);
            waiting.putIfAbsent(keyOf(erasure), erasure);
        }
    }

    private static long keyOf(Erasure erasure) {
        return (long) erasure.partitionId() << NUMBER_BITS | erasure.number();
    }

    /** Number of the first erasure of a partition that is not carried out. */
    long next(int partitionId) {
        return notes().next(partitionId);
    }

    /**
     * Whether the server should give no orders by itself: the last fifth is for those of clients.
     */
    boolean isCrowded() {
        return confirmed.count() >= MAX_WAITING_TO_EXPIRE / 5 * 4;
    }

    /** Whether more orders can wait, of those that need this feature. */
    boolean hasRoom(String feature) {
        return confirmed.count()
                < (feature.equals(Features.EXPIRED) ? MAX_WAITING_TO_EXPIRE : MAX_WAITING);
    }

    /** Whether there is something to do. To be asked now and then by the bucket's thread. */
    boolean isDue() {
        long now = files.clock().millis();
        if (confirmed.isEmpty()
                || now - lastLookMillis < Math.min(LOOK_MILLIS, files.eraseDelayMillis())) {
            return false;
        }
        lastLookMillis = now;
        if (isFarewellDue(now)) {
            task.request(); // thousands of them would hold up appends
        }
        return hasDue(now);
    }

    /**
     * Goes on in the background. All erasures that are confirmed have to be durable: files would
     * change without a reason if a power loss could take one back.
     *
     * @return whether the open segment has to end: it has events that are to be erased
     */
    boolean goOn(int openSegment) {
        synchronized (this) {
            if (batch.isEmpty()) {
                durable = List.copyOf(waiting.values());
            }
        }
        task.request();
        return openSegment == segmentToEnd;
    }

    /** Notes why the open segment cannot end; null if it can, or need not. */
    void noteEndProblem(@Nullable String found) {
        if (found != null && endProblem == null) {
            LOG.info(
                    "bucket {}: erasing waits, as its segment cannot end yet: {}", bucketId, found);
        }
        endProblem = found;
    }

    private synchronized boolean hasDue(long nowMillis) {
        return !batch.isEmpty()
                || waiting.values().stream().anyMatch(erasure -> isDue(erasure, nowMillis));
    }

    /** Whether it has erasures that may become due. */
    boolean hasErasures() {
        return !confirmed.isEmpty();
    }

    private boolean isDue(Erasure erasure, long nowMillis) {
        return hasWaited(erasure, nowMillis)
                && (erasure.expiry() == null
                        || Math.abs(nowMillis - lastExpiryMillis) >= files.eraseDelayMillis())
                && (nowMillis >= retryMillis || !held.containsKey(keyOf(erasure)));
    }

    private boolean hasWaited(Erasure erasure, long nowMillis) {
        return TimeUnit.NANOSECONDS.toMillis(erasure.timeNanos()) + files.eraseDelayMillis()
                <= nowMillis;
    }

    private synchronized boolean isFarewellDue(long nowMillis) {
        Done oldest = done.peek();
        return oldest != null && nowMillis - oldest.millis > FAREWELL_MILLIS;
    }

    /** Takes the lock for one erasure at a time: the bucket's thread needs it, too. */
    private void forgetDone(long nowMillis) {
        while (isFarewellDue(nowMillis)) {
            synchronized (this) {
                Done oldest = done.remove();
                long key = keyOf(oldest.erasure);
                // Not if it has come again.
                if (doneMillis.remove(key, oldest.millis) && !waiting.containsKey(key)) {
                    hidden.remove(oldest.erasure);
                    confirmed.remove(oldest.erasure);
                }
            }
        }
    }

    /** Whether a file was replaced since the last call: whoever has it open has to let it go. */
    boolean takeReplaced() {
        boolean result = hasReplaced;
        if (result) {
            hasReplaced = false; // never after a look that has missed one
        }
        return result;
    }

    private boolean isReplicated() {
        return files.features().has(Features.REPLICAS);
    }

    /** Does one piece of the work; returns whether there is more that can be done now. */
    private boolean carryOutNext() throws IOException {
        forgetDone(files.clock().millis());
        if (batch.isEmpty() && !beginBatch()) {
            return false;
        }
        while (!segments.isEmpty()) {
            int next = segments.first();
            if (next >= index.sealedSegments()) {
                segmentToEnd = next;
                return false; // the bucket's thread ends it
            }
            if (hasExpiries && !catalogue.get().isReadyForExpiry(next, task::request)) {
                return false;
            }
            boolean isChanged;
            try (BucketArchive.Hold _ = archive.hold(next, task::isClosed)) {
                isChanged = erase(next);
                archive.afterErasing(files.segment(bucketId, next), task::isClosed);
            }
            if (isIndexStale) {
                index.renew(next);
            }
            segments.remove(next); // not after a failure, such as a full disk
            segmentsLeft = segments.size();
            if (isChanged) {
                return true; // other buckets have their turn
            }
        }
        if (hasExpiries) {
            index.renewRuns();
            if (!catalogue.get().hasFollowed(Integer.MAX_VALUE, task::request)) {
                return false;
            }
        }
        endBatch();
        return false;
    }

    /** Takes all erasures, also those that are not due: each segment is written once for all. */
    private boolean beginBatch() throws IOException {
        long now = files.clock().millis();
        List<Erasure> taken;
        synchronized (this) {
            taken =
                    durable.stream()
                            .filter(e -> waiting.containsKey(keyOf(e)))
                            .filter(e -> e.expiry() == null || hasWaited(e, now))
                            .toList();
            if (taken.isEmpty()) {
                durable = List.of();
                return false;
            }
        }
        ofBatch = new Erasures();
        obstacles = new EraseObstacles(files, index, taken, isReplicated());
        int last = NO_SEGMENT;
        for (Erasure erasure : taken) {
            ofBatch.add(erasure);
            lookups.addSegmentsOf(erasure, segments, obstacles);
            last = Math.max(last, erasure.segmentNumber());
        }
        examined = notes().examinedSegments();
        if (isReplicated()) {
            for (int number = examined; number <= last; number++) {
                segments.add(number);
            }
            examined = Math.max(examined, last + 1);
        }
        segmentsLeft = segments.size();
        hasExpiries = taken.stream().anyMatch(order -> order.expiry() != null);
        if (hasExpiries) {
            lastExpiryMillis = now;
        }
        synchronized (this) {
            batch = taken; // not before: after a failed look-up segments would be left out
            durable = List.of();
        }
        return true;
    }

    /** Writes a segment again if it has something to erase; returns whether it had. */
    private boolean erase(int segmentNumber) throws IOException {
        SegmentId segment = files.segment(bucketId, segmentNumber);
        isIndexStale = false;
        try {
            SegmentEnd end = files.endOf(segment);
            if (end == null || !end.hasDataEnd()) {
                passSegment(
                        segment,
                        files.device().describe(segment.dataFile())
                                + " has no known end: the next segment is damaged");
                return false;
            }
            ReplacedEntries.Found dead =
                    isReplicated()
                            ? ReplacedEntries.in(
                                    PacedReading.search(segment, open(segment), task::isClosed),
                                    end,
                                    partitionIds)
                            : ReplacedEntries.Found.NOTHING;
            GoneRuns runs =
                    hasExpiries
                            ? new GoneRuns(
                                    id -> !dead.unproven().contains(id), lookups::isLastVersion)
                            : null;
            SegmentEraser eraser =
                    new SegmentEraser(segment, ofBatch::erase, dead.offsets()::contains)
                            .expiring(ofBatch::expire, runs)
                            .passingDamage()
                            .restingUnless(task::isClosed);
            boolean isNeeded =
                    eraser.isNeeded(open(segment), end.dataEnd())
                            || isMostlyUnused(segment, end.dataEnd());
            if (isNeeded) {
                archive.beforeErasing(segmentNumber);
                write(eraser, segment, end.dataEnd());
                if (hasExpiries) {
                    catalogue.get().beforeExpiry(segmentNumber, ofBatch, task::isClosed);
                }
                ArchiveNotes.beforeReplacing(files.device(), segment);
                files.device().rename(temporaryPath, segment.dataFile());
            }
            // Always: an attempt before this one may have got no further than the new name.
            files.mappings().invalidate(segment.dataFile());
            hasReplaced = true;
            files.device().syncDirectory(segment.directory());
            files.device().syncDirectory(SegmentId.bucketDirectory(bucketId));
            noteDamage(segment, eraser.damage(), dead.unsure());
            // A new index would end at the damage; the old one still tells what is lost.
            isIndexStale = runs != null && runs.hasRuns() && eraser.damage().isEmpty();
            return isNeeded;
        } catch (CorruptSegmentException e) {
            passSegment(segment, String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Whether a file has far more room than frames: its segment may have ended for this batch. */
    private boolean isMostlyUnused(SegmentId segment, long dataEnd) throws IOException {
        try (DeviceFile file = open(segment)) {
            return file.size() - 2 * dataEnd > files.lengths().spareAfterBytes();
        }
    }

    private void passSegment(SegmentId segment, String problem) throws IOException {
        noteDamage(segment, List.of(DamagedPart.wholeSegment(problem)), Set.of());
    }

    private void noteDamage(SegmentId segment, List<DamagedPart> parts, Set<Integer> unsure)
            throws IOException {
        if (parts.isEmpty()) {
            return;
        }
        obstacles.onDamage(segment, parts);
        if (isReplicated() && segment.segmentNumber() >= notes().examinedSegments()) {
            obstacles.onDamageAmongDeadEntries(segment, parts, unsure);
            examined = Math.min(examined, segment.segmentNumber());
        }
    }

    private void write(SegmentEraser eraser, SegmentId segment, long dataEnd) throws IOException {
        try {
            eraser.writePacked(
                    open(segment),
                    dataEnd,
                    TimeUnit.MILLISECONDS.toNanos(files.clock().millis()),
                    files.device(),
                    temporaryPath,
                    () -> task.isClosed() ? WritePace.PROMPT : WritePace.STEADY);
            eraser.verify(files.device().openForReading(temporaryPath), dataEnd);
        } catch (IOException e) {
            deleteLeftOver(); // a full disk needs the room
            throw e;
        }
    }

    private DeviceFile open(SegmentId segment) throws IOException {
        return files.device().openForReading(segment.dataFile());
    }

    private void endBatch() throws IOException {
        long now = files.clock().millis();
        Map<Long, String> reasons = new LinkedHashMap<>();
        for (Erasure erasure : batch) {
            String reason = obstacles.reasonOf(erasure);
            if (reason != null) {
                reasons.put(keyOf(erasure), reason);
            }
        }
        notes().onCarriedOut(carriedOut(reasons.keySet()));
        notes().onExamined(examined);
        notes().save();
        logEnd(reasons.values());
        retryMillis = now + RETRY_MILLIS;
        segmentToEnd = NO_SEGMENT;
        synchronized (this) {
            held.clear();
            held.putAll(reasons);
            for (Erasure erasure : batch) {
                if (!held.containsKey(keyOf(erasure))) {
                    waiting.remove(keyOf(erasure));
                    done.add(new Done(erasure, now));
                    doneMillis.put(keyOf(erasure), now);
                }
            }
            batch = List.of();
        }
    }

    /**
     * Number of the last order of each partition before which none waits. The notes have no more: a
     * start repeats those behind it.
     */
    private Map<Integer, Long> carriedOut(Set<Long> heldKeys) {
        Set<Long> ended =
                batch.stream()
                        .map(Eraser::keyOf)
                        .filter(key -> !heldKeys.contains(key))
                        .collect(Collectors.toSet());
        Set<Integer> stopped = new HashSet<>();
        Map<Integer, Long> numbers = new HashMap<>();
        for (Erasure erasure : waitingOrders()) {
            if (!ended.contains(keyOf(erasure))) {
                stopped.add(erasure.partitionId());
            } else if (!stopped.contains(erasure.partitionId())) {
                numbers.merge(erasure.partitionId(), erasure.number(), Math::max);
            }
        }
        return numbers;
    }

    private synchronized List<Erasure> waitingOrders() {
        return List.copyOf(waiting.values());
    }

    private void logEnd(Collection<String> reasons) {
        if (batch.size() > reasons.size()) {
            LOG.info(
                    "bucket {}: {} erasures are carried out",
                    bucketId,
                    batch.size() - reasons.size());
        }
        if (!reasons.isEmpty()) {
            LOG.warn(
                    "bucket {}: {} erasures wait, since {}",
                    bucketId,
                    reasons.size(),
                    reasons.iterator().next());
        }
    }

    /**
     * How far the work is.
     *
     * @param streamId whose erasures count; null for all
     */
    EraseStatus status(@Nullable StreamId streamId) {
        String failure = task.lastError();
        failure = failure == null ? endProblem : failure;
        if (failure == null && confirmed.hasExpiries()) {
            failure = catalogue.get().lastError();
        }
        List<Erasure> left;
        synchronized (this) {
            left =
                    waiting.values().stream()
                            .filter(e -> streamId == null || e.isAbout(streamId))
                            .toList();
            for (int i = 0; i < left.size() && failure == null && !held.isEmpty(); i++) {
                failure = held.get(keyOf(left.get(i)));
            }
        }
        return left.isEmpty()
                ? EraseStatus.NOTHING
                : new EraseStatus(
                        left.size(),
                        segmentsLeft,
                        TimeUnit.NANOSECONDS.toMillis(
                                left.stream().mapToLong(Erasure::timeNanos).min().orElse(0)),
                        failure);
    }

    @Override
    public void close() {
        task.close();
    }
}
