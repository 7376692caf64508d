package io.sierra.storage.age;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.ClockStateFile;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Determines which events are older than a given age: those that precede a segment created that
 * long ago. Event timestamps are ignored, because clients can choose them. Thread-safe.
 *
 * <p>A segment that was created while the clock was slow seems older than it is. The following
 * segments are therefore ignored, and their events age with a later segment:
 *
 * <ul>
 *   <li>a segment whose creation time is earlier than that of a previous segment;
 *   <li>segments before a year without new segments, since the clock may have been corrected then.
 * </ul>
 *
 * <p>Segments created after a clock jump age from its confirmation, see {@link ClockJumpDetector}.
 */
public final class SegmentAges {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);
    private static final long MAX_GAP_MILLIS = 366 * DAY_MILLIS;

    /** Age at which even an empty segment is rolled, to avoid a year-long gap when idle. */
    private static final long MAX_EMPTY_MILLIS = 100 * DAY_MILLIS;

    private final StoreEngine store;
    private final Device device;
    private final ClockJumpDetector watch;

    /** Caches the creation times from segment headers, which may be in cold storage. */
    private final Map<SegmentId, Long> headerMillis = new ConcurrentHashMap<>();

    /** By bucket id, so that a lookup examines only the segments created since the last one. */
    private final Map<Integer, History> histories = new ConcurrentHashMap<>();

    /** A segment with a trusted creation time, and the previous such segment. */
    private static final class SegmentStart {
        final SegmentId segment;
        final long headerMillis;
        final long millis;
        final @Nullable SegmentStart previous;

        SegmentStart(
                SegmentId segment,
                long headerMillis,
                long millis,
                @Nullable SegmentStart previous) {
            this.segment = segment;
            this.headerMillis = headerMillis;
            this.millis = millis;
            this.previous = previous;
        }
    }

    /** The starts among a bucket's first {@code segments}, given the untrusted ranges. */
    private record History(
            List<ClockStateFile.UntrustedRange> untrusted,
            int segments,
            @Nullable SegmentStart newest) {
        boolean isValid(ClockStateFile state, int segmentCount) {
            return untrusted.equals(state.untrusted())
                    && segments <= segmentCount
                    && (newest == null || newest.millis <= state.checkedMillis());
        }
    }

    /** Creates an instance without any I/O, given the store's own device and clock. */
    public SegmentAges(StoreEngine store, Device device, InstantSource clock) {
        this.store = store;
        this.device = device;
        this.watch =
                new ClockJumpDetector(
                        device,
                        clock,
                        () -> store.buckets().stream().map(SegmentAges::segmentsOf).toList());
    }

    private static int segmentsOf(Bucket bucket) {
        return bucket.state() instanceof Bucket.Open(BucketStore open)
                ? open.status().segments()
                : bucket.recoveredSegmentCount();
    }

    public ClockJumpDetector clockJumpDetector() {
        return watch;
    }

    /**
     * Checks the clock, and rolls each open segment that has events and is a day old. Call this
     * frequently while any retention policy is based on age.
     *
     * @return the current time in milliseconds since the Unix epoch
     */
    public long checkClockAndRollSegments() throws IOException {
        long now = watch.check().checkedMillis();
        for (Bucket bucket : store.buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                SegmentId last = open.archiver().segmentId(segmentsOf(bucket) - 1);
                Long createdMillis = headerMillis(last);
                long age = createdMillis == null ? 0 : Math.abs(now - createdMillis);
                if (age >= MAX_EMPTY_MILLIS || (age >= DAY_MILLIS && hasEvents(open, last))) {
                    open.requestSegmentRoll(last.segmentNumber());
                }
            }
        }
        return now;
    }

    private boolean hasEvents(BucketStore bucket, SegmentId last) throws IOException {
        List<SegmentCheckpoint.Position> positions = checkpointOf(last);
        if (positions == null) {
            return false;
        }
        for (int id : store.partitioning().partitionsOf(bucket.bucketId())) {
            if (bucket.watermark(id).endSequence() > endIn(positions, id)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the sequence below which events have this age; 0 if the clock is untrusted. */
    public long endSequenceOlderThan(int partitionId, Duration age) throws IOException {
        ClockStateFile state = watch.check();
        if (state.jumpMillis() != 0 || store.failureOf(partitionId) != null) {
            return 0;
        }
        long now = state.checkedMillis();
        long later = now;
        for (SegmentStart start = newestStart(store.partitioning().bucketOf(partitionId), state);
                start != null;
                start = start.previous) {
            if (later - start.millis > MAX_GAP_MILLIS) {
                break;
            }
            later = start.millis;
            List<SegmentCheckpoint.Position> positions =
                    now - start.millis >= age.toMillis() ? checkpointOf(start.segment) : null;
            if (positions != null) {
                return forgetIfReplaced(start) ? 0 : endIn(positions, partitionId);
            }
        }
        return 0;
    }

    /** Returns the newest of the segments whose creation times ascend and are not in the future. */
    private @Nullable SegmentStart newestStart(int bucketId, ClockStateFile state)
            throws IOException {
        BucketStore bucket = store.bucket(bucketId);
        int segments = bucket.status().segments();
        History known = histories.get(bucketId);
        if (known == null || !known.isValid(state, segments)) {
            known = new History(state.untrusted(), /* segments= */ 0, /* newest= */ null);
        }
        SegmentStart newest = known.newest;
        for (int number = known.segments; number < segments; number++) {
            SegmentId segment = bucket.archiver().segmentId(number);
            Long header = headerMillis(segment);
            long millis =
                    header == null
                            ? Long.MAX_VALUE
                            : state.segmentCreationMillis(bucketId, number, header);
            if (header == null || millis > state.checkedMillis()) {
                continue; // may count later, so the history ends here
            }
            if (newest == null || millis >= newest.millis) {
                newest = new SegmentStart(segment, header, millis, newest);
            }
            if (known.segments == number) {
                known = new History(state.untrusted(), number + 1, newest);
            }
        }
        histories.put(bucketId, known);
        return newest;
    }

    /**
     * Returns true if the cached creation time was outdated. Healing can move a segment's start,
     * and then gives the segment a later time.
     */
    private boolean forgetIfReplaced(SegmentStart start) throws IOException {
        Long current = readHeaderMillis(start.segment);
        if (current == null || current == start.headerMillis) {
            return false;
        }
        headerMillis.remove(start.segment);
        histories.remove(start.segment.bucketId());
        return true;
    }

    /** Like {@link #readHeaderMillis}, but cached. */
    private @Nullable Long headerMillis(SegmentId segment) throws IOException {
        Long millis = headerMillis.get(segment);
        if (millis == null) {
            millis = readHeaderMillis(segment);
            if (millis != null) {
                headerMillis.put(segment, millis);
            }
        }
        return millis;
    }

    /** Returns the creation time in a segment's header, or null if the header is corrupt. */
    private @Nullable Long readHeaderMillis(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return TimeUnit.NANOSECONDS.toMillis(
                    SegmentHeader.read(file, segment).createdAtNanos());
        } catch (CorruptSegmentException | NoSuchFileException _) {
            return null;
        }
    }

    /** Returns the positions in a segment's checkpoint, or null if the checkpoint is corrupt. */
    private @Nullable List<SegmentCheckpoint.Position> checkpointOf(SegmentId segment)
            throws IOException {
        try (ValidFrameFinder search =
                new ValidFrameFinder(segment, device.openForReading(segment.dataFile()))) {
            return search.checkpoint();
        }
    }

    private static long endIn(List<SegmentCheckpoint.Position> positions, int partitionId) {
        return positions.stream()
                .filter(position -> position.partitionId() == partitionId)
                .mapToLong(SegmentCheckpoint.Position::watermark)
                .findFirst()
                .orElse(0);
    }
}
