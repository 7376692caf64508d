package io.sierra.storage.offline;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.compaction.CompactionCheckpoint;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.StreamEventCountReader;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Yields the events of a bucket's files as compaction will leave them: without obsolete log
 * entries, and with tombstones applied. A tombstone is in the same segment as its events or in a
 * later segment.
 */
public final class OfflineLogReader {
    private final TombstoneSet hidden = new TombstoneSet();
    private final Set<Tombstone> seen = new HashSet<>();
    private final FrameEraser eraser = new FrameEraser();
    private final ScanProgress progress;

    /** File offsets of the obsolete entries in the segments that were examined. */
    private final Map<SegmentId, Set<Long>> obsolete = new HashMap<>();

    public OfflineLogReader(ScanProgress progress) {
        this.progress = progress;
    }

    /** Returns a log entry without its deleted data, or null if the entry is obsolete. */
    public @Nullable FrameReader applyTombstones(FrameReader frame) {
        if (obsolete.getOrDefault(frame.segment(), Set.of()).contains(frame.fileOffset())) {
            return null;
        }
        if (!hidden.coversAnyEvent(frame)) {
            return frame;
        }
        ByteBuffer bytes = ByteBuffer.allocate(frame.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        FrameStamp stamp =
                new FrameStamp(
                        frame.segment(),
                        frame.fileOffset(),
                        frame.durableEndOffset(),
                        frame.watermark());
        var _ =
                eraser.writeErased(
                        frame,
                        hidden::isErased,
                        hidden::isExpired,
                        /* lengthBytes= */ 0,
                        bytes,
                        stamp);
        MemorySegment copy = MemorySegment.ofArray(bytes.array());
        FrameReader reader = new FrameReader(frame.segment(), frame.fileName(), copy);
        reader.moveToUnverified(frame.segment(), copy, frame.fileOffset());
        return reader;
    }

    /** Loads the tombstones of a bucket that compaction has not applied yet. */
    public void loadPendingTombstones(StoreFiles store, int bucketId) throws IOException {
        if (Stream.of(FormatFeatures.ERASURES, FormatFeatures.EXPIRED, FormatFeatures.REPLICAS)
                .noneMatch(store.metadata().features()::contains)) {
            return;
        }
        IntToLongFunction firstPending =
                CompactionCheckpoint.readFirstPendingTombstones(store.device(), bucketId);
        List<SegmentFile> segments =
                store.segments(bucketId).stream()
                        .filter(segment -> segment.kind() != SegmentFile.Kind.NOT_BEGUN)
                        .toList();
        int first = firstSegment(store, bucketId, Math.max(0, segments.size() - 1), firstPending);
        for (SegmentFile segment : segments.subList(first, segments.size())) {
            if (segment.hasFrames()) {
                hide(examine(store, segment), firstPending);
            }
        }
    }

    /** Returns the first segment that may have a pending tombstone. */
    private static int firstSegment(
            StoreFiles store, int bucketId, int sealedSegments, IntToLongFunction firstPending)
            throws IOException {
        if (!store.corruptionByPartition(bucketId).isEmpty()) {
            return 0; // a partition's index may end at the corrupt range
        }
        int first = sealedSegments;
        try (StreamEventCountReader index =
                new StreamEventCountReader(
                        store.device(), SegmentId.bucketDirectory(bucketId), sealedSegments)) {
            for (int partitionId : store.partitionIds(bucketId)) {
                StreamKey key = StreamKey.of(Tombstone.STREAM, partitionId);
                long version = firstPending.applyAsLong(partitionId);
                first = Math.min(first, index.earliestSegmentOf(key.high(), key.low(), version));
            }
        }
        return first;
    }

    /**
     * Prepares the reading of one file. Loads all tombstones of the file and of the logs that
     * continue it, even applied tombstones, because the file may predate compaction.
     */
    public void loadAllTombstones(
            StandaloneSegmentFile file, List<List<StandaloneSegmentFile>> logs) throws IOException {
        for (List<StandaloneSegmentFile> log : logs) {
            for (StandaloneSegmentFile segment : log) {
                hide(examine(segment, log), _ -> 0);
            }
        }
        OfflineObsoleteEntryFinder own =
                examine(file, logs.stream().flatMap(List::stream).toList());
        hide(own, _ -> 0);
        obsolete.put(file.id(), own.obsoleteOffsets());
    }

    /** Prepares the reading of a store's segment. */
    public void beginSegment(StoreFiles store, SegmentFile segment) throws IOException {
        if (store.metadata().features().contains(FormatFeatures.REPLICAS)
                && !obsolete.containsKey(segment.id())) {
            var _ = examine(store, segment);
        }
    }

    /** Returns the tombstones of a segment, except for those in obsolete entries. */
    public static List<Tombstone> tombstonesIn(StoreFiles store, SegmentFile segment)
            throws IOException {
        return List.copyOf(
                new OfflineLogReader(ScanProgress.NONE).examine(store, segment).tombstones());
    }

    public boolean hasTombstones() {
        return !hidden.isEmpty();
    }

    private OfflineObsoleteEntryFinder examine(
            StandaloneSegmentFile segment, List<StandaloneSegmentFile> log) throws IOException {
        Optional<List<Position>> nextCheckpoint = Optional.empty();
        for (StandaloneSegmentFile other : log) {
            if (nextCheckpoint.isEmpty() && other.id().equals(segment.id().next())) {
                nextCheckpoint = other.checkpoint();
            }
        }
        return new OfflineObsoleteEntryFinder(
                segment.walkFrames(segment.path().toString(), progress), nextCheckpoint);
    }

    private OfflineObsoleteEntryFinder examine(StoreFiles store, SegmentFile segment)
            throws IOException {
        SegmentId next = segment.id().next();
        Optional<List<Position>> nextCheckpoint =
                segment.kind() == SegmentFile.Kind.SEALED && store.device().exists(next.dataFile())
                        ? store.checkpoint(next)
                        : Optional.empty();
        progress.addPlannedBytes(segment.lengthBytes());
        OfflineObsoleteEntryFinder entries =
                new OfflineObsoleteEntryFinder(store.walkFrames(segment, progress), nextCheckpoint);
        obsolete.put(segment.id(), entries.obsoleteOffsets());
        return entries;
    }

    private void hide(OfflineObsoleteEntryFinder entries, IntToLongFunction firstNumber) {
        for (Tombstone tombstone : entries.tombstones()) {
            // Backups of diverged stores have different tombstones with the same number.
            if (tombstone.number() >= firstNumber.applyAsLong(tombstone.partitionId())
                    && seen.add(tombstone.withSegmentNumber(0))) {
                hidden.add(tombstone.withNumber(seen.size()));
            }
        }
    }
}
