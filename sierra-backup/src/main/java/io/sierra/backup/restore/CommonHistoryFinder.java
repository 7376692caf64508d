package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupTarget;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the events that two diverged stores have in common: the store being restored, and another
 * store that later wrote a full backup to the same target. Both have the same events up to some
 * sequence in each partition, and the other store's erasures of these events apply to the restore
 * too. The comparison keeps the restored store's fingerprints in a temporary file.
 */
final class CommonHistoryFinder {
    private static final String PATH = TombstoneSpool.PATH + "-fingerprints";
    private static final int PAGE_EVENTS = 256;

    /** Space is allocated in extents, because a jump or a loss can skip trillions of sequences. */
    private static final int EXTENT_EVENTS = 1 << 16;

    private record Extent(int partitionId, long number) {}

    private record Jump(int partitionId, long firstSequence, long endSequence) {}

    private record Page(long offset, ByteBuffer fingerprints) {}

    private interface EventVisitor {
        void visit(int partitionId, long sequence, long fingerprint) throws IOException;
    }

    /** By partition: the events before this sequence are shared. */
    private final long[] sharedEnds;

    /** By partition: the events from this sequence on are not shared. */
    private final long[] distinctStarts;

    private final Map<Extent, Long> extentOffsets = new HashMap<>();
    private final Map<Integer, Page> pages = new HashMap<>();

    /** Compares the backups. The base is incomplete in the partitions {@code lagging}. */
    CommonHistoryFinder(
            Device device,
            BackupManifest restored,
            BackupTarget source,
            BackupManifest base,
            Set<Integer> lagging)
            throws IOException {
        int count = restored.store().partitionCount();
        sharedEnds = new long[count];
        distinctStarts = new long[count];
        BackupPositions ours = new BackupPositions(restored);
        BackupPositions theirs = new BackupPositions(base);
        for (int id = 0; id < count; id++) {
            distinctStarts[id] =
                    Math.min(
                            ours.endSequenceOf(id),
                            lagging.contains(id) ? Long.MAX_VALUE : theirs.endSequenceOf(id));
        }
        Set<Jump> ourJumps = new HashSet<>();
        Set<Jump> theirJumps = new HashSet<>();
        try (DeviceFile file = device.create(PATH)) {
            for (SegmentCopy copy : restored.segments()) {
                walk(
                        device,
                        restored.segmentIdOf(copy).dataFile(),
                        restored,
                        copy,
                        ourJumps,
                        (id, sequence, fingerprint) ->
                                slot(file, id, sequence).putLong(fingerprint));
            }
            for (SegmentCopy copy : base.segments()) {
                walk(
                        source.device(),
                        copy.file(),
                        base,
                        copy,
                        theirJumps,
                        (id, sequence, fingerprint) -> {
                            long own = slot(file, id, sequence).getLong();
                            if (own == fingerprint) {
                                sharedEnds[id] = sequence + 1;
                            } else if (own != 0) {
                                distinctStarts[id] = sequence;
                            }
                        });
            }
        }
        device.delete(PATH);
        endAtUnsharedJumps(ourJumps, theirJumps);
        endAtUnsharedJumps(theirJumps, ourJumps);
    }

    /** A jump that only one store has separates the stores, unless shared events follow it. */
    private void endAtUnsharedJumps(Set<Jump> jumps, Set<Jump> others) {
        for (Jump jump : jumps) {
            int id = jump.partitionId;
            if (!others.contains(jump) && jump.firstSequence >= sharedEnds[id]) {
                distinctStarts[id] = Math.min(distinctStarts[id], jump.firstSequence);
            }
        }
    }

    private void walk(
            Device device,
            String path,
            BackupManifest backup,
            SegmentCopy copy,
            Set<Jump> jumps,
            EventVisitor visitor)
            throws IOException {
        if (!device.exists(path)) {
            return;
        }
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new ValidFrameFinder(backup.segmentIdOf(copy), device.openForReading(path)),
                        copy.lengthBytes())) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                if (frame.isSequenceJump()) {
                    jumps.add(
                            new Jump(
                                    frame.partitionId(),
                                    frame.firstSequence(),
                                    frame.endSequence()));
                }
                while (frame.kind().hasEvents()
                        && frame.nextEvent()
                        && frame.partitionSequence() < distinctStarts[frame.partitionId()]) {
                    long id =
                            31 * frame.eventIdMostSignificantBits()
                                    + frame.eventIdLeastSignificantBits();
                    long millis = TimeUnit.NANOSECONDS.toMillis(frame.timestampNanos());
                    if (!frame.isExpired()) {
                        visitor.visit(
                                frame.partitionId(),
                                frame.partitionSequence(),
                                (31 * id + millis) << 1 | 1);
                    }
                }
            }
        }
    }

    /** Returns a buffer at the position of an event's fingerprint, which is 0 without the event. */
    private ByteBuffer slot(DeviceFile file, int partitionId, long sequence) throws IOException {
        long offset = pageOffset(partitionId, sequence);
        Page page = pages.get(partitionId);
        if (page == null || page.offset != offset) {
            if (page != null) {
                file.write(page.fingerprints.clear(), page.offset);
            }
            page = new Page(offset, ByteBuffer.allocate(PAGE_EVENTS * Long.BYTES));
            file.read(page.fingerprints, offset);
            pages.put(partitionId, page);
        }
        return page.fingerprints.position((int) (sequence % PAGE_EVENTS) * Long.BYTES);
    }

    private long pageOffset(int partitionId, long sequence) {
        long nextExtent = (long) extentOffsets.size() * EXTENT_EVENTS * Long.BYTES;
        long extent =
                extentOffsets.computeIfAbsent(
                        new Extent(partitionId, sequence / EXTENT_EVENTS), _ -> nextExtent);
        long page = sequence % EXTENT_EVENTS / PAGE_EVENTS;
        return extent + page * PAGE_EVENTS * Long.BYTES;
    }

    boolean includes(int partitionId, long sequence) {
        return sequence < sharedEnds[partitionId];
    }

    /** Returns the part of an erasure that covers shared events, or null if there is none. */
    @Nullable Tombstone sharedPartOf(Tombstone erasure) {
        long end = sharedEnds[erasure.partitionId()];
        return erasure.firstSequence() < end ? erasure.withEndSequence(end) : null;
    }

    /** Returns true if the erasure covers events that the base lacks, and that may be shared. */
    boolean isUndecided(Tombstone erasure) {
        int id = erasure.partitionId();
        return Math.max(erasure.firstSequence(), sharedEnds[id])
                < Math.min(erasure.lastSequence() + 1, distinctStarts[id]);
    }
}
