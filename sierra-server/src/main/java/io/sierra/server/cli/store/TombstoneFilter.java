package io.sierra.server.cli.store;

import io.sierra.storage.Features;
import io.sierra.storage.bucket.EraseNotes;
import io.sierra.storage.check.FrameScan;
import io.sierra.storage.check.FrameScan.Step;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.StreamCounts;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/**
 * Loads the tombstones of a bucket from its files and hides the deleted contents, which stay on
 * disk until compaction. A tombstone is in the same segment as its events or in a later one.
 */
final class TombstoneFilter {
    private final Erasures hidden = new Erasures();
    private final Set<Erasure> seen = new HashSet<>();
    private final FrameEraser eraser = new FrameEraser();
    private final ReadProgress progress;

    /** Tombstones of the log that is being read, by partition and log index. */
    private final Map<Integer, NavigableMap<Long, Erasure>> inLog = new HashMap<>();

    TombstoneFilter(ReadProgress progress) {
        this.progress = progress;
    }

    /** Returns the frame as compaction will leave it: unchanged, or without deleted data. */
    FrameReader applyTo(FrameReader frame) {
        if (!hidden.concernAny(frame)) {
            return frame;
        }
        ByteBuffer bytes = ByteBuffer.allocate(frame.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        FrameStamp stamp =
                new FrameStamp(
                        frame.segment(), frame.fileOffset(), frame.durableEnd(), frame.watermark());
        var _ =
                eraser.putWithout(
                        frame, hidden::erase, hidden::expire, /* lengthBytes= */ 0, bytes, stamp);
        MemorySegment copy = MemorySegment.ofArray(bytes.array());
        FrameReader reader = new FrameReader(frame.segment(), frame.file(), copy);
        reader.standAt(frame.segment(), copy, frame.fileOffset());
        return reader;
    }

    /** Loads the tombstones of a bucket that compaction has not applied yet. */
    void loadPending(StoreFiles store, int bucketId) throws IOException {
        if (Stream.of(Features.ERASURES, Features.EXPIRED, Features.REPLICAS)
                .noneMatch(store.meta().features()::contains)) {
            return;
        }
        IntToLongFunction firstPending = EraseNotes.firstPendingIn(store.device(), bucketId);
        List<SegmentFile> segments =
                store.segments(bucketId).stream()
                        .filter(segment -> segment.kind() != SegmentFile.Kind.NOT_BEGUN)
                        .toList();
        int first = firstSegment(store, bucketId, Math.max(0, segments.size() - 1), firstPending);
        for (SegmentFile segment : segments.subList(first, segments.size())) {
            if (segment.hasFrames()) {
                progress.plan(segment.lengthBytes());
                read(store.scan(segment, /* uncached= */ false, progress), firstPending);
            }
        }
        endLog();
    }

    /** Returns the first segment that may have a pending tombstone. */
    private static int firstSegment(
            StoreFiles store, int bucketId, int sealedSegments, IntToLongFunction firstPending)
            throws IOException {
        if (!store.damageNotes(bucketId).isEmpty()) {
            return 0; // a partition's index may end at the corrupt range
        }
        int first = sealedSegments;
        try (StreamCounts index =
                new StreamCounts(
                        store.device(), SegmentId.bucketDirectory(bucketId), sealedSegments)) {
            for (int partitionId : store.partitionIds(bucketId)) {
                StreamKey key = StreamKey.of(Erasure.STREAM, partitionId);
                long version = firstPending.applyAsLong(partitionId);
                first = Math.min(first, index.earliestSegmentOf(key.high(), key.low(), version));
            }
        }
        return first;
    }

    /** Loads all tombstones, even applied ones, because a file may predate compaction. */
    void loadAll(List<StandaloneSegmentFile> log) throws IOException {
        for (StandaloneSegmentFile segment : log) {
            read(segment.scan(segment.path().toString(), progress), _ -> 0);
        }
        endLog();
    }

    boolean isEmpty() {
        return hidden.isEmpty();
    }

    private void read(FrameScan scan, IntToLongFunction firstNumber) throws IOException {
        try (scan) {
            for (Step step = scan.next(); step != Step.END; step = scan.next()) {
                if (step != Step.DAMAGE && scan.frame().kind().isLogEntry()) {
                    FrameReader entry = scan.frame();
                    NavigableMap<Long, Erasure> log =
                            inLog.computeIfAbsent(entry.partitionId(), _ -> new TreeMap<>());
                    // On a replica, a new entry replaces the uncommitted entries at or after its
                    // index.
                    log.tailMap(entry.logIndex()).clear();
                    Erasure tombstone = Erasure.in(entry);
                    if (tombstone != null
                            && tombstone.number() >= firstNumber.applyAsLong(entry.partitionId())) {
                        log.put(entry.logIndex(), tombstone);
                    }
                }
            }
        }
    }

    private void endLog() {
        for (NavigableMap<Long, Erasure> log : inLog.values()) {
            for (Erasure tombstone : log.values()) {
                // Backups of diverged stores have different tombstones with the same number.
                if (seen.add(tombstone.inSegment(0))) {
                    hidden.add(tombstone.withNumber(seen.size()));
                }
            }
        }
        inLog.clear();
    }
}
