package io.sierra.storage.backup;

import io.sierra.storage.backup.BackupManifest.PartitionEnd;
import io.sierra.storage.check.Damage;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.LogTail;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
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

/**
 * Contents of a backup: the log of each bucket up to its end at one instant, soon after the backup
 * began.
 *
 * <p>That is a prefix of the bucket's log with everything that was acknowledged before. An
 * acknowledged event is in the file, so it is in a segment that is listed, before the end that is
 * found afterwards. A server changes none of these bytes later: it adds frames after them, and
 * segments, and rewrites indexes, which are not copied.
 *
 * <p>If possible, the ends of all buckets are of one instant. Then no event is in the backup
 * without those, of any partition, that were acknowledged before it was sent. For that the ends are
 * read in rounds until a whole round has found nothing new: between that round and the one before,
 * all of them were as they are here. (Y. Afek et al., Atomic Snapshots of Shared Memory, 1993, call
 * it a double collect.)
 *
 * @param segments by bucket, then number
 * @param partitions those that have events
 * @param isOfOneInstant false if each round found something new until the time was up: then each
 *     end is of an instant of its own
 */
record BackupCut(List<CutSegment> segments, List<PartitionEnd> partitions, boolean isOfOneInstant) {

    private static final int IDENTITY_DIGITS = 32;

    /** Tells the time of an erasure from that of an accepted loss. */
    private static final long ERASURE_FACTOR = 31;

    /** Limit for a store that is written all the time and may never have a round without news. */
    private static final long MAX_FOLLOWING_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * A segment up to the cut.
     *
     * @param identity the same for segments that hold the same log up to the same end, whether they
     *     are sealed or not
     * @param isLast whether it is the last segment of its bucket in the cut
     */
    record CutSegment(SegmentFile file, LogEnd logEnd, String identity, boolean isLast) {
        /** Identifies the segment by the generation of its file that {@code store} reads. */
        static CutSegment of(StoreFiles store, SegmentFile file, LogEnd end, boolean isLast) {
            String identity = BackupCut.identity(file.id(), changedNanos(store, file), end);
            return new CutSegment(file, end, identity, isLast);
        }

        /** The same part of the log, in the generation that {@code store} reads. */
        CutSegment in(StoreFiles store) {
            return of(store, file, logEnd, isLast);
        }

        SegmentId id() {
            return file.id();
        }

        /** Exclusive end of the bytes to copy. */
        long end() {
            return logEnd.fileOffset();
        }

        /** Corruption that was found if the segment had to be read. */
        List<Damage> damages() {
            return logEnd.damages();
        }
    }

    static BackupCut of(StoreFiles store) throws IOException {
        Map<Integer, LogTail> tails = new TreeMap<>();
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            for (SegmentFile file : store.segments(bucketId)) {
                if (file.kind() == Kind.OPEN) {
                    tails.put(bucketId, LogTail.of(store, file));
                }
            }
        }
        boolean isOfOneInstant = followToOneInstant(List.copyOf(tails.values()));
        if (tails.size() == 1 || !isOfOneInstant) {
            for (LogTail tail : tails.values()) {
                tail.catchUp();
            }
        }
        return cutAt(tails, store, isOfOneInstant);
    }

    private static boolean followToOneInstant(List<LogTail> tails) throws IOException {
        long start = System.nanoTime();
        boolean isOfOneInstant =
                tails.size() < 2; // a single log was like this at some instant, wherever it ends
        while (!isOfOneInstant && System.nanoTime() - start < MAX_FOLLOWING_NANOS) {
            isOfOneInstant = true;
            for (LogTail tail : tails) {
                isOfOneInstant &= !tail.follow();
            }
        }
        return isOfOneInstant;
    }

    private static BackupCut cutAt(
            Map<Integer, LogTail> tails, StoreFiles store, boolean isOfOneInstant)
            throws IOException {
        List<CutSegment> segments = new ArrayList<>();
        List<PartitionEnd> partitions = new ArrayList<>();
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            LogTail tail = tails.get(bucketId);
            LogEnd last = LogEnd.of(0, List.of());
            List<SegmentFile> files =
                    store.segments(bucketId).stream()
                            .takeWhile(file -> tail == null || !tail.isBefore(file.id()))
                            .filter(file -> file.kind() != Kind.NOT_BEGUN)
                            .toList();
            for (SegmentFile file : files) {
                last = tail != null && tail.isIn(file.id()) ? tail.end() : endOf(store, file, last);
                segments.add(CutSegment.of(store, file, last, file.equals(files.getLast())));
            }
            last.positions().stream()
                    .filter(position -> position.nextSequence() > 0)
                    .map(position -> endOf(position))
                    .forEach(partitions::add);
        }
        partitions.sort(Comparator.comparingInt(PartitionEnd::partitionId));
        return new BackupCut(List.copyOf(segments), List.copyOf(partitions), isOfOneInstant);
    }

    private static PartitionEnd endOf(Position position) {
        return new PartitionEnd(
                position.partitionId(), position.nextSequence(), position.nextSequence() - 1);
    }

    /**
     * End of a segment's log. The next segment tells it for all but the last, so the segment itself
     * is not read: its file may even be missing, and be in the target.
     *
     * @param previous end of the segment before, which holds if nothing is left of this one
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
                // then the segment itself has to tell
            }
        }
        return file.hasFrames()
                ? LogEnd.scan(store.scan(file))
                : LogEnd.of(0, previous.positions());
    }

    /**
     * A segment in which a loss was accepted, or events were erased, is another one, though its
     * logs end the same. 0 if it is as it was written.
     */
    private static long changedNanos(StoreFiles store, SegmentFile file) {
        try {
            return store.header(file.id()).lossAcceptedNanos()
                    + ERASURE_FACTOR * store.erasedNanos(file.id());
        } catch (IOException _) { // copying meets the same, and reports it
            return 0;
        }
    }

    /**
     * Identity of a log's contents: the chain's digest of every partition at its end.
     *
     * @param distinction between segments whose logs end the same but whose bytes differ; 0 if none
     */
    static String identity(SegmentId id, long distinction, LogEnd end) {
        Sha256 sha = new Sha256();
        if (distinction != 0) {
            sha.add(distinction);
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
                    if (position.damaged()) {
                        sha.add(1); // a repair changes its checkpoints
                    }
                });
        return sha.hex().substring(0, IDENTITY_DIGITS);
    }
}
