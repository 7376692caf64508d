package io.sierra.storage.erase;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.StreamHash;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.agrona.collections.LongArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Plans the frames that take the place of expired entries in a segment. Others never move, so a
 * gone frame stands where the first entry of its run was. The room of the other entries becomes
 * part of the new frame before it, or a filler; a packed file leaves such room out.
 *
 * <p>A run goes on over the frames of other partitions. It ends at each entry of its own that
 * stays, so it has one term (X5), and before each one with a last version to name, which has room
 * for that name.
 */
public final class GoneRuns {
    /** Length up to which a gone frame takes room in: readers compute its checksum. */
    private static final int MAX_GONE_BYTES = 4 << 10;

    /** The same for a filler, which only walks over a whole segment read. */
    private static final int MAX_FILLER_BYTES = 256 << 10;

    // Fields of a planned frame; there may be a million of them.
    private static final int OFFSET = 0;
    private static final int LENGTH = 1;
    private static final int LAST_INDEX = 2;
    private static final int END_SEQUENCE = 3;
    private static final int DIGEST = 4;
    private static final int FIELDS = 5;

    /** Last index of a filler. */
    private static final long NO_RUN = 0;

    private static final int NONE = -1;

    /** Tells which versions would be given again if no frame named them. */
    @FunctionalInterface
    public interface LastVersions {
        /** False only if a later version of the stream is durable, or named by a durable frame. */
        boolean isLast(long keyHigh, long keyLow, long version) throws IOException;
    }

    private final IntPredicate partitions;
    private final LastVersions lastVersions;
    private final LongArrayList planned = new LongArrayList();

    /** Numbers of the planned frames that name versions. */
    private final BitSet naming = new BitSet();

    /** Run that the next entry may go on with, by partition. */
    private final Map<Integer, OpenRun> open = new HashMap<>();

    /** Number of the planned frame that is written next, or is being passed. */
    private int next;

    private record OpenRun(int number, long term) {}

    /**
     * Has no frames yet.
     *
     * @param partitions that may get runs: all entries that are no part of their logs are known
     */
    public GoneRuns(IntPredicate partitions, LastVersions lastVersions) {
        this.partitions = partitions;
        this.lastVersions = lastVersions;
    }

    /** Whether the segment has gone frames once it is as planned. */
    public boolean hasRuns() {
        return IntStream.range(0, count()).anyMatch(number -> get(number, LAST_INDEX) != NO_RUN);
    }

    /** Whether a partition may get runs. */
    boolean isFor(int partitionId) {
        return partitions.test(partitionId);
    }

    /** Takes the next frame: an entry whose events have all expired, or an earlier run. */
    void addExpired(FrameReader entry) throws IOException {
        OpenRun run = open.get(entry.partitionId());
        boolean names = hasLastVersion(entry);
        int number;
        if (run != null && !names && follows(entry, run)) {
            number = run.number;
            addRoom(entry);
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
                && entry.chain() == get(run.number, DIGEST);
    }

    private boolean hasLastVersion(FrameReader entry) throws IOException {
        for (LostEntries.Versions last : versionsOf(entry)) {
            if (lastVersions.isLast(last.keyHigh(), last.keyLow(), last.firstVersion())) {
                return true;
            }
        }
        return false;
    }

    /** The highest version of each stream in an entry. */
    private static List<LostEntries.Versions> versionsOf(FrameReader entry) {
        if (entry.kind() == FrameKind.GONE) {
            return entry.lostVersions();
        }
        Map<StreamId, Long> highest = new LinkedHashMap<>();
        entry.rewindEvents();
        while (entry.nextEvent()) {
            highest.put(entry.streamId(), entry.streamVersion());
        }
        List<LostEntries.Versions> versions = new ArrayList<>(highest.size());
        highest.forEach((stream, version) -> {
            PartitionKey name = stream.defaultPartitionKey();
            versions.add(
                    new LostEntries.Versions(
                            StreamHash.high(name, entry.partitionId()),
                            StreamHash.low(name, entry.partitionId()),
                            version,
                            /* count= */ 1));
        });
        return versions;
    }

    /** Takes the next frame: one that says nothing any more. */
    void addRoom(FrameReader frame) {
        int last = count() - 1;
        if (last != NONE && endOf(last) == frame.fileOffset()) {
            long length = get(last, LENGTH) + frame.storedBytes();
            if (length <= (get(last, LAST_INDEX) == NO_RUN ? MAX_FILLER_BYTES : MAX_GONE_BYTES)) {
                set(last, LENGTH, length);
                return;
            }
        }
        begin(frame);
    }

    /** Takes the next frame: one that stays. */
    void addKept(FrameReader frame) {
        if (frame.kind().isLogEntry()) {
            open.remove(frame.partitionId());
        }
    }

    /** Ends all runs: damage may have been any entries. */
    void addDamage() {
        open.clear();
    }

    private int begin(FrameReader frame) {
        planned.addLong(frame.fileOffset());
        planned.addLong(frame.storedBytes());
        for (int field = LAST_INDEX; field < FIELDS; field++) {
            planned.addLong(NO_RUN);
        }
        return count() - 1;
    }

    /**
     * Length of the new frame that begins where this one does, to be asked for all frames in their
     * order.
     *
     * @return 0 if the frame is within an earlier new one, -1 if it stays
     */
    int lengthAt(FrameReader frame) {
        long offset = frame.fileOffset();
        while (next < count() && endOf(next) <= offset) {
            next++;
        }
        if (next == count() || offset < get(next, OFFSET)) {
            return -1;
        }
        return offset == get(next, OFFSET) ? (int) get(next, LENGTH) : 0;
    }

    /** The run of the new frame that {@link #lengthAt} has found there; null if it is a filler. */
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
                        first.chain(),
                        (int) get(next, DIGEST),
                        naming.get(next) ? versionsOf(first) : List.of());
    }

    private int count() {
        return planned.size() / FIELDS;
    }

    private long endOf(int number) {
        return get(number, OFFSET) + get(number, LENGTH);
    }

    private long get(int number, int field) {
        return planned.getLong(number * FIELDS + field);
    }

    private void set(int number, int field, long value) {
        planned.setLong(number * FIELDS + field, value);
    }
}
