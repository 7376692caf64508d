package io.sierra.storage.age;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells which events are older than some days: those before a segment that was begun so long ago.
 * The times of the events do not count, since clients choose them. Any thread.
 *
 * <p>A segment that was begun while the clock was behind seems older than it is. So these tell
 * nothing, and their events wait for a later one:
 *
 * <ul>
 *   <li>a segment with an earlier time than one before it;
 *   <li>segments before a year in which none was begun: the clock may have been set then.
 * </ul>
 *
 * <p>Segments that were begun after a jump count from its confirmation, see {@link ClockWatch}.
 */
public final class SegmentAges {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);
    private static final long MAX_GAP_MILLIS = 366 * DAY_MILLIS;

    /** Age at which a segment without events ends, so that a quiet bucket has no such gap. */
    private static final long MAX_EMPTY_MILLIS = 100 * DAY_MILLIS;

    private final EventStore store;
    private final Device device;
    private final ClockWatch watch;

    /** Times in the headers, which may be in an archive. */
    private final Map<SegmentId, Long> headerMillis = new ConcurrentHashMap<>();

    private record Begin(SegmentId segment, long millis) {}

    /**
     * Prepares the answers; reads no file yet.
     *
     * @param device of the store
     * @param clock of the store
     */
    public SegmentAges(EventStore store, Device device, InstantSource clock) {
        this.store = store;
        this.device = device;
        this.watch =
                new ClockWatch(
                        device,
                        clock,
                        () -> store.buckets().stream().map(SegmentAges::segmentsOf).toList());
    }

    private static int segmentsOf(Bucket bucket) {
        return bucket.state() instanceof Bucket.Open(BucketStore open)
                ? open.status().segments()
                : bucket.recoveredSegments();
    }

    public ClockWatch watch() {
        return watch;
    }

    /**
     * Looks at the clock, and has each open segment ended that has events and is a day old. To be
     * called often while there are rules by age.
     *
     * @return the time, since the Unix epoch
     */
    public long look() throws IOException {
        long now = watch.look().lookMillis();
        for (Bucket bucket : store.buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                SegmentId last = open.archive().segment(segmentsOf(bucket) - 1);
                Long begun = headerMillis(last);
                long age = begun == null ? 0 : Math.abs(now - begun);
                if (age >= MAX_EMPTY_MILLIS || (age >= DAY_MILLIS && hasEvents(open, last))) {
                    open.endSegmentSoon(last.segmentNumber());
                }
            }
        }
        return now;
    }

    private boolean hasEvents(BucketStore bucket, SegmentId last) throws IOException {
        List<Checkpoint.Position> positions = checkpointOf(last);
        if (positions == null) {
            return false;
        }
        Partitioning partitioning = store.partitioning();
        for (int id = bucket.bucketId();
                id < partitioning.partitionCount();
                id += partitioning.bucketCount()) {
            if (bucket.watermark(id).end() > endIn(positions, id)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Exclusive end of a partition's sequences that this store has had for so long; 0 while its
     * clock is in doubt.
     */
    public long agedEnd(int partitionId, Duration age) throws IOException {
        ClockNotes notes = watch.look();
        if (notes.jumpMillis() != 0 || store.failureOf(partitionId) != null) {
            return 0;
        }
        long now = notes.lookMillis();
        long later = now;
        for (Begin begin : beginsOf(store.partitioning().bucketOf(partitionId), notes).reversed()) {
            if (later - begin.millis > MAX_GAP_MILLIS) {
                break;
            }
            later = begin.millis;
            List<Checkpoint.Position> positions =
                    now - begin.millis >= age.toMillis() ? checkpointOf(begin.segment) : null;
            if (positions != null) {
                return endIn(positions, partitionId);
            }
        }
        return 0;
    }

    /** Segments whose times are in order and not in the future, oldest first. */
    private List<Begin> beginsOf(int bucketId, ClockNotes notes) throws IOException {
        BucketStore bucket = store.bucket(bucketId);
        List<Begin> begins = new ArrayList<>();
        int segments = bucket.status().segments();
        for (int number = 0; number < segments; number++) {
            SegmentId segment = bucket.archive().segment(number);
            Long header = headerMillis(segment);
            long millis = header == null ? Long.MAX_VALUE : notes.beginOf(bucketId, number, header);
            if (millis <= notes.lookMillis()
                    && (begins.isEmpty() || millis >= begins.getLast().millis)) {
                begins.add(new Begin(segment, millis));
            }
        }
        return begins;
    }

    /** Time in the header of a segment; null if that is damaged. */
    private @Nullable Long headerMillis(SegmentId segment) throws IOException {
        Long millis = headerMillis.get(segment);
        if (millis == null) {
            try (DeviceFile file = device.openForReading(segment.dataFile())) {
                millis =
                        TimeUnit.NANOSECONDS.toMillis(
                                SegmentHeader.read(file, segment).createdAtNanos());
            } catch (CorruptSegmentException | NoSuchFileException _) {
                return null;
            }
            headerMillis.put(segment, millis);
        }
        return millis;
    }

    /** Positions at which a segment has begun; null if they are damaged. */
    private @Nullable List<Checkpoint.Position> checkpointOf(SegmentId segment) throws IOException {
        try (FrameSearch search =
                new FrameSearch(segment, device.openForReading(segment.dataFile()))) {
            return search.checkpoint();
        }
    }

    private static long endIn(List<Checkpoint.Position> positions, int partitionId) {
        return positions.stream()
                .filter(position -> position.partitionId() == partitionId)
                .mapToLong(Checkpoint.Position::watermark)
                .findFirst()
                .orElse(0);
    }
}
