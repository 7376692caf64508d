package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Plans the {@code GONE} frames of a compacted segment: placeholders that each replace a <i>run</i>
 * of consecutive expired log entries. Surviving frames keep their offsets, so a {@code GONE} frame
 * takes the place of its run's first entry. The space of the other entries is absorbed by the
 * preceding new frame or by a filler; a packed file omits that space.
 *
 * <p>A run continues across frames of other partitions. It ends at each surviving entry of its own
 * partition, so it has a single term (rule X5). It also ends before an entry that holds a stream's
 * last version, because that entry's space is needed to record the version.
 */
public final class GoneFramePlanner {
    /** Maximum length to which a {@code GONE} frame grows, as readers must checksum all of it. */
    private static final int MAX_GONE_BYTES = 4 << 10;

    /** Maximum length to which a filler grows. Only scans of a whole segment read fillers. */
    private static final int MAX_FILLER_BYTES = 256 << 10;

    // Planned frames are stored as longs with these fields, since there can be a million.
    private static final int OFFSET = 0;
    private static final int LENGTH = 1;
    private static final int LAST_INDEX = 2;
    private static final int END_SEQUENCE = 3;
    private static final int DIGEST = 4;
    private static final int FIELDS = 5;

    /** The {@link #LAST_INDEX} value that marks a planned frame as padding. */
    private static final long NO_RUN = 0;

    private static final int NONE = -1;

    private static final int CHUNK_FRAMES = 1_024;

    /** Identifies the stream versions that would be reused unless a frame recorded them. */
    @FunctionalInterface
    public interface LastVersions {
        /** Returns true unless a later version of the stream is durably stored or recorded. */
        boolean isLast(long keyHigh, long keyLow, long version) throws IOException;
    }

    private final IntPredicate partitions;
    private final LastVersions lastVersions;
    private final List<LongBuffer> planned = new ArrayList<>();
    private int count;
    private boolean isOffHeap;

    /** Numbers of the planned frames that record stream versions. */
    private final BitSet naming = new BitSet();

    /** By partition, the range of expired entries that the next expired entry can extend. */
    private final Map<Integer, OpenRun> open = new HashMap<>();

    /** Number of the planned frame at or after the current write position. */
    private int next;

    private record OpenRun(int number, long term) {}

    /**
     * Creates an empty plan.
     *
     * @param partitions selects the partitions that may get runs; all their obsolete entries are
     *     known
     */
    public GoneFramePlanner(IntPredicate partitions, LastVersions lastVersions) {
        this.partitions = partitions;
        this.lastVersions = lastVersions;
    }

    /** Keeps the plan of up to 40 MB outside the heap, for a tool with a small heap. */
    public GoneFramePlanner useOffHeapMemory() {
        isOffHeap = true;
        return this;
    }

    /** Returns true if the planned segment contains any {@code GONE} frame. */
    public boolean hasExpiredRanges() {
        return IntStream.range(0, count).anyMatch(number -> get(number, LAST_INDEX) != NO_RUN);
    }

    /** Returns true if the partition's expired entries may be replaced by marker frames. */
    boolean isFor(int partitionId) {
        return partitions.test(partitionId);
    }

    /** Adds the next frame: an entry whose events have all expired, or an existing run. */
    void addExpired(FrameReader entry) throws IOException {
        OpenRun run = open.get(entry.partitionId());
        boolean names = hasLastVersion(entry);
        int number;
        if (run != null && !names && follows(entry, run)) {
            number = run.number;
            addFreeSpace(entry);
        } else {
            number = begin(entry);
            naming.set(number, names);
            open.put(entry.partitionId(), new OpenRun(number, entry.term()));
        }
        set(number, LAST_INDEX, entry.lastLogIndex());
        set(number, END_SEQUENCE, entry.endSequence());
        set(number, DIGEST, entry.digest());
    }

    private boolean follows(FrameReader entry, OpenRun run) {
        return entry.term() == run.term
                && entry.logIndex() == get(run.number, LAST_INDEX) + 1
                && entry.chainDigest() == get(run.number, DIGEST);
    }

    private boolean hasLastVersion(FrameReader entry) throws IOException {
        for (LostEntries.Versions last : lastStreamVersionsOf(entry)) {
            if (lastVersions.isLast(last.keyHigh(), last.keyLow(), last.firstVersion())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the highest version of each stream in the entry. */
    public static List<LostEntries.Versions> lastStreamVersionsOf(FrameReader entry) {
        if (entry.kind() == FrameKind.GONE) {
            return entry.lostStreamVersions();
        }
        Map<StreamId, Long> highest = new LinkedHashMap<>();
        entry.rewindEvents();
        while (entry.nextEvent()) {
            highest.put(entry.streamId(), entry.streamVersion());
        }
        List<LostEntries.Versions> versions = new ArrayList<>(highest.size());
        highest.forEach((stream, version) -> {
            StreamKey key = StreamKey.of(stream, entry.partitionId());
            versions.add(new LostEntries.Versions(key.high(), key.low(), version, /* count= */ 1));
        });
        return versions;
    }

    /** Adds the next frame as free space, because its contents are obsolete. */
    void addFreeSpace(FrameReader frame) {
        int last = count - 1;
        if (last != NONE && endOf(last) == frame.fileOffset()) {
            long length = get(last, LENGTH) + frame.storedBytes();
            if (length <= (get(last, LAST_INDEX) == NO_RUN ? MAX_FILLER_BYTES : MAX_GONE_BYTES)) {
                set(last, LENGTH, length);
                return;
            }
        }
        begin(frame);
    }

    /** Adds the next frame as a surviving frame, which ends its partition's run. */
    void addKept(FrameReader frame) {
        if (frame.kind().isLogEntry()) {
            open.remove(frame.partitionId());
        }
    }

    /** Ends all runs, because a corrupt range may have held entries of any partition. */
    void addCorruption() {
        open.clear();
    }

    private int begin(FrameReader frame) {
        if (count % CHUNK_FRAMES == 0) {
            int longs = CHUNK_FRAMES * FIELDS;
            planned.add(
                    isOffHeap
                            ? ByteBuffer.allocateDirect(longs * Long.BYTES).asLongBuffer()
                            : LongBuffer.allocate(longs));
        }
        set(count, OFFSET, frame.fileOffset());
        set(count, LENGTH, frame.storedBytes());
        return count++; // the other fields are 0, which is NO_RUN
    }

    /**
     * Returns the length of the planned frame at this frame's offset. Call for all frames in order.
     *
     * @return 0 if the frame lies within an earlier planned frame, or -1 if the frame survives
     */
    int lengthAt(FrameReader frame) {
        long offset = frame.fileOffset();
        while (next < count && endOf(next) <= offset) {
            next++;
        }
        if (next == count || offset < get(next, OFFSET)) {
            return -1;
        }
        return offset == get(next, OFFSET) ? (int) get(next, LENGTH) : 0;
    }

    /** Prepares {@link #lengthAt} for another pass over the frames. */
    void rewind() {
        next = 0;
    }

    /** Returns the run of the frame that {@link #lengthAt} just found, or null for a filler. */
    @Nullable LostEntries runAt(FrameReader first) {
        return get(next, LAST_INDEX) == NO_RUN
                ? null
                : new LostEntries(
                        first.partitionId(),
                        first.logIndex(),
                        get(next, LAST_INDEX),
                        first.term(),
                        first.firstSequence(),
                        get(next, END_SEQUENCE),
                        first.chainDigest(),
                        (int) get(next, DIGEST),
                        naming.get(next) ? lastStreamVersionsOf(first) : List.of());
    }

    private long endOf(int number) {
        return get(number, OFFSET) + get(number, LENGTH);
    }

    private long get(int number, int field) {
        return planned.get(number / CHUNK_FRAMES).get(number % CHUNK_FRAMES * FIELDS + field);
    }

    private void set(int number, int field, long value) {
        planned.get(number / CHUNK_FRAMES).put(number % CHUNK_FRAMES * FIELDS + field, value);
    }
}
