package io.sierra.backup;

import io.sierra.backup.BackupManifest.PartitionEnd;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.LogEndTracker;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.log.UncommittedTail;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/**
 * A consistent snapshot position for a backup: the end of each bucket's log, soon after the backup
 * began.
 *
 * <p>The log up to that end contains everything acknowledged before the backup. An acknowledged
 * event is already in its file, so it is in a listed segment, before the end that is found
 * afterwards. A server never changes these bytes: it only appends frames and segments, and rewrites
 * indexes, which are not copied.
 *
 * <p>If possible, the ends of all buckets are from one instant. Then the backup never has an event
 * without all events, in any partition, that were acknowledged before it was sent. To achieve this,
 * the ends are read repeatedly until a whole round finds no change (the "double collect" of Y. Afek
 * et al., Atomic Snapshots of Shared Memory, 1993).
 *
 * @param segments ordered by bucket, then by segment number
 * @param partitions the ends of the non-empty partitions
 * @param isOfOneInstant false if the ends kept changing until the timeout, so that each is from a
 *     different instant
 */
record BackupCut(List<CutSegment> segments, List<PartitionEnd> partitions, boolean isOfOneInstant) {

    private static final int IDENTITY_DIGITS = 32;

    /** Distinguishes an erasure time from an accepted-loss time in a segment's identity. */
    private static final long ERASURE_FACTOR = 31;

    /** Timeout of the double collect, which may never converge under continuous writes. */
    private static final long DOUBLE_COLLECT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The part of a segment within the snapshot; {@code isLast} marks its bucket's last one. The
     * {@code identity} hash is equal for segments with the same log and end, sealed or not.
     */
    record CutSegment(SegmentFile file, LogEnd logEnd, String identity, boolean isLast) {
        /** Creates an instance for the file generation that {@code store} reads. */
        static CutSegment of(StoreFiles store, SegmentFile file, LogEnd end, boolean isLast) {
            String identity = BackupCut.identity(file.id(), rewriteMarker(store, file), end);
            return new CutSegment(file, end, identity, isLast);
        }

        /** Returns the same log range, for the file generation that {@code store} reads. */
        CutSegment in(StoreFiles store) {
            return of(store, file, logEnd, isLast);
        }

        SegmentId id() {
            return file.id();
        }

        long end() {
            return logEnd.fileOffset();
        }

        /** Returns the corruption found while locating the end, if the segment had to be read. */
        List<CorruptRange> corruptions() {
            return logEnd.corruptions();
        }
    }

    static BackupCut of(StoreFiles store) throws IOException {
        Map<Integer, LogEndTracker> tails = new TreeMap<>();
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            for (SegmentFile file : store.segments(bucketId)) {
                if (file.kind() == Kind.OPEN) {
                    tails.put(bucketId, new LogEndTracker(store, file));
                }
            }
        }
        boolean isOfOneInstant = doubleCollect(List.copyOf(tails.values()));
        if (tails.size() == 1 || !isOfOneInstant) {
            for (LogEndTracker tail : tails.values()) {
                tail.catchUp();
            }
        }
        return cutAt(tails, store, isOfOneInstant);
    }

    private static boolean doubleCollect(List<LogEndTracker> tails) throws IOException {
        long start = System.nanoTime();
        boolean isOfOneInstant = tails.size() < 2; // any end of a single log is a point in time
        while (!isOfOneInstant && System.nanoTime() - start < DOUBLE_COLLECT_TIMEOUT_NANOS) {
            isOfOneInstant = true;
            for (LogEndTracker tail : tails) {
                isOfOneInstant &= !tail.poll();
            }
        }
        return isOfOneInstant;
    }

    private static BackupCut cutAt(
            Map<Integer, LogEndTracker> tails, StoreFiles store, boolean isOfOneInstant)
            throws IOException {
        List<CutSegment> segments = new ArrayList<>();
        List<PartitionEnd> partitions = new ArrayList<>();
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            LogEndTracker tail = tails.get(bucketId);
            LogEnd last = LogEnd.of(0, List.of());
            List<SegmentFile> files =
                    store.segments(bucketId).stream()
                            .takeWhile(file -> tail == null || !tail.endsBeforeSegment(file.id()))
                            .filter(file -> file.kind() != Kind.NOT_BEGUN)
                            .toList();
            for (SegmentFile file : files) {
                last =
                        tail != null && tail.endsInSegment(file.id())
                                ? tail.end()
                                : endOf(store, file, last);
                segments.add(CutSegment.of(store, file, last, file.equals(files.getLast())));
            }
            last.positions().stream()
                    .filter(position -> position.nextSequence() > 0)
                    .map(end -> PartitionEnd.of(end.partitionId(), end.nextSequence()))
                    .forEach(partitions::add);
        }
        partitions.sort(Comparator.comparingInt(PartitionEnd::partitionId));
        return new BackupCut(List.copyOf(segments), List.copyOf(partitions), isOfOneInstant);
    }

    /** Finds the entries of a cluster node's snapshot that are not known to be committed. */
    List<UncommittedTail> uncommittedTails(StoreFiles store, IntToLongFunction knownEnds)
            throws IOException {
        List<UncommittedTail> tails = new ArrayList<>();
        for (CutSegment segment : segments) {
            if (segment.isLast() && segment.file().hasFrames()) {
                SegmentId id = segment.id();
                tails.addAll(
                        UncommittedTail.findIn(
                                FrameWalk.upTo(store.openFrameFinder(id), segment.end()),
                                store.partitionIds(id.bucketId()),
                                knownEnds));
            }
        }
        return tails;
    }

    /** Returns the ends of the partitions that have events before their tails. */
    List<PartitionEnd> partitionsWithout(List<UncommittedTail> tails) {
        Map<Integer, Long> ends = new TreeMap<>();
        partitions.forEach(end -> ends.put(end.partitionId(), end.events()));
        tails.forEach(tail -> ends.put(tail.partitionId(), tail.firstSequence()));
        return ends.entrySet().stream()
                .filter(end -> end.getValue() > 0)
                .map(end -> PartitionEnd.of(end.getKey(), end.getValue()))
                .toList();
    }

    /**
     * Finds the end of a segment's log. Except for the last segment, the next segment records it,
     * so the segment itself is not read: it may even be missing from the store but be in the
     * target.
     *
     * @param previous the end of the preceding segment, used if this one has no frames left
     */
    private static LogEnd endOf(StoreFiles store, SegmentFile file, LogEnd previous)
            throws IOException {
        SegmentId next = file.id().next();
        if (file.kind() != Kind.OPEN) {
            try {
                long dataEnd = store.header(next).previousDataEnd();
                Optional<List<Position>> positions = store.checkpoint(next);
                if (positions.isPresent()) {
                    return LogEnd.of(dataEnd, positions.get());
                }
            } catch (CorruptSegmentException | NoSuchFileException _) {
                // Fall back to scanning the segment itself.
            }
        }
        return file.hasFrames()
                ? LogEnd.scan(store.walkFrames(file, _ -> {}))
                : LogEnd.of(0, previous.positions());
    }

    /**
     * Returns a value that changes when a segment is rewritten by an erasure or an accepted loss,
     * although its log ends stay the same. Returns 0 if the segment was never rewritten.
     */
    static long rewriteMarker(StoreFiles store, SegmentFile file) {
        try {
            return store.header(file.id()).lossAcceptedNanos()
                    + ERASURE_FACTOR * store.lastCompactionNanos(file.id());
        } catch (IOException _) { // the copy step will report the error
            return 0;
        }
    }

    /**
     * Computes a segment's identity hash from the chain digest of every partition at its end.
     *
     * @param rewriteMarker distinguishes segments with equal log ends but different bytes, or 0
     */
    static String identity(SegmentId id, long rewriteMarker, LogEnd end) {
        Sha256 sha = new Sha256();
        if (rewriteMarker != 0) {
            sha.add(rewriteMarker);
        }
        sha.add(id.bucketId());
        sha.add(id.segmentNumber());
        sha.add(end.fileOffset());
        end.positions().stream()
                .sorted(Comparator.comparingInt(Position::partitionId))
                .forEach(position -> {
                    sha.add(position.partitionId());
                    sha.add(position.lastLogIndex());
                    sha.add(position.digest());
                    if (position.corrupted()) {
                        sha.add(1); // a repair rewrites the checkpoints
                    }
                });
        return sha.hexDigest().substring(0, IDENTITY_DIGITS);
    }
}
