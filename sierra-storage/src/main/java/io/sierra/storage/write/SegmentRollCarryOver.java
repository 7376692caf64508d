package io.sierra.storage.write;

import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The records that are copied to the start of a new segment file when the previous one is closed:
 * the replicas' election promises, and the log entries that are not committed yet. Crash recovery
 * then needs only the last segment, and the closed segment can be indexed without waiting for those
 * entries to commit.
 */
final class SegmentRollCarryOver {
    private final List<ReplicaState> states;
    private final List<CarriedEntry> entries;
    private final long lengthBytes;

    private record CarriedEntry(PartitionLog log, UncommittedEntry entry, ByteBuffer frame) {}

    private SegmentRollCarryOver(List<ReplicaState> states, List<CarriedEntry> entries) {
        this.states = states;
        this.entries = entries;
        this.lengthBytes =
                lengthOfStates()
                        + entries.stream().mapToLong(carried -> carried.frame.remaining()).sum();
    }

    private long lengthOfStates() {
        return states.isEmpty() ? 0 : FrameEncoder.lengthOfReplicaStates(states);
    }

    /**
     * Reads the uncommitted entries from a completely written segment.
     *
     * @param erasures committed tombstones. They can cover entries that will never commit here,
     *     because the partition has moved to other nodes
     * @param arena holds the copies, which may amount to most of a segment
     */
    static SegmentRollCarryOver read(
            BucketFiles files,
            SegmentId segment,
            Collection<PartitionLog> logs,
            TombstoneSet erasures,
            Arena arena)
            throws IOException {
        List<ReplicaState> states = PartitionLog.replicaStates(logs);
        if (logs.stream().noneMatch(PartitionLog::hasUncommitted)) {
            return new SegmentRollCarryOver(states, List.of());
        }
        List<CarriedEntry> entries = new ArrayList<>();
        DeviceFile file = files.device().openForReading(segment.dataFile());
        try (ValidFrameFinder search = new ValidFrameFinder(segment, file)) {
            for (PartitionLog log : logs) {
                for (UncommittedEntry entry : log.uncommittedEntries()) {
                    ByteBuffer frame = frameAt(search, entry.fileOffset(), erasures, arena);
                    entries.add(new CarriedEntry(log, entry, frame));
                }
            }
        }
        return new SegmentRollCarryOver(states, entries);
    }

    private static ByteBuffer frameAt(
            ValidFrameFinder search, long fileOffset, TombstoneSet erasures, Arena arena)
            throws IOException {
        if (search.validateAt(fileOffset) != Verdict.VALID) {
            throw search.corruptionErrorAt(fileOffset);
        }
        FrameReader stored = search.frame();
        int length = stored.storedBytes();
        ByteBuffer frame = arena.allocate(length).asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
        if (erasures.coversAnyEvent(stored)) {
            new FrameEraser()
                    .writeErased(
                            stored,
                            erasures::isErased,
                            erasures::isExpired,
                            (int) stored.lengthBytes(),
                            frame,
                            new FrameStamp(stored.segment(), fileOffset, 0, 0));
        } else {
            stored.copyFrame(frame);
        }
        return frame.position(0).limit(length);
    }

    int count() {
        return entries.size();
    }

    long lengthBytes() {
        return lengthBytes;
    }

    /**
     * Writes the frames to the new segment, and updates their locations in the partition logs.
     *
     * @return true if the frames are durable, false if they are waiting for disk space
     */
    boolean writeTo(SegmentWriter segment) throws IOException {
        FrameEncoder encoder = new FrameEncoder();
        ByteBuffer all = segment.reserve((int) lengthBytes); // one write for all frames
        if (!states.isEmpty()) {
            encoder.encodeReplicaStates(all, stamp(segment, /* watermark= */ 0), states);
        }
        for (CarriedEntry carried : entries) {
            ByteBuffer buffer = segment.reserve(carried.frame.remaining());
            FrameStamp stamp = stamp(segment, carried.log.watermark().endSequence());
            int start = buffer.position();
            buffer.put(carried.frame);
            encoder.updateStampAndChecksums(buffer, start, stamp);
            carried.log.relocateEntry(
                    carried.entry, segment.segment().segmentNumber(), stamp.fileOffset());
        }
        boolean isWritten = segment.write();
        segment.sync();
        return isWritten;
    }

    private static FrameStamp stamp(SegmentWriter segment, long watermark) {
        return new FrameStamp(
                segment.segment(), segment.stagedEnd(), segment.durableEnd(), watermark);
    }
}
