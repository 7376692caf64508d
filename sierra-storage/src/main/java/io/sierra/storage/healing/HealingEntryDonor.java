package io.sierra.storage.healing;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Supplies this node's intact log entries to other replicas that are repairing (<i>healing</i>) a
 * corrupt segment, even while the partition is offline here. It need not know which entries are
 * committed, because the receiver verifies them against its own log's hash chain. Not thread-safe.
 */
public final class HealingEntryDonor {
    /** The size of a reply, which its last entry may exceed. */
    private static final int REPLY_BYTES = 256 << 10;

    /** The entries of one segment usually lie in two segments of another replica. */
    private static final int MAX_SCANS = 2;

    private final List<Bucket> buckets;
    private final FrameEraser eraser = new FrameEraser();

    /**
     * Holds only offsets. Each reply reads the current file, which compaction may have replaced.
     */
    private final Deque<SegmentCorruptionScan> recentScans = new ArrayDeque<>();

    public HealingEntryDonor(List<Bucket> buckets) {
        this.buckets = buckets;
    }

    /** Answers a request for an existing partition. Throws if the files are unavailable. */
    public HealingDonors.Reply handleFetch(HealingDonors.Request request) throws IOException {
        Bucket bucket = buckets.get(request.partitionId() % buckets.size());
        while (true) {
            Bucket.State before = bucket.state();
            try {
                return handleFetch(HealableBucket.of(bucket), request);
            } catch (IOException e) {
                if (!bucket.wasReopenedSince(before)) { // else healing has reopened the bucket
                    throw e;
                }
            }
        }
    }

    private HealingDonors.Reply handleFetch(
            @Nullable HealableBucket bucket, HealingDonors.Request request) throws IOException {
        int partitionId = request.partitionId();
        if (bucket == null) {
            throw new IOException("the bucket is not open");
        }
        long firstUncompacted = bucket.firstUncompactedTombstone(partitionId);
        if (firstUncompacted > 0 && bucket.store().replicatedLogs().mayHaveDataLoss(partitionId)) {
            firstUncompacted =
                    FetchedEntryTombstoneApplier.read(
                            bucket, partitionId, 0, firstUncompacted, _ -> {});
        }
        List<EncodedEntry> entries = readRecent(bucket, request);
        return new HealingDonors.Reply(
                entries.isEmpty() ? search(bucket, request) : entries, firstUncompacted);
    }

    private List<EncodedEntry> readRecent(HealableBucket bucket, HealingDonors.Request request)
            throws IOException {
        try {
            for (SegmentCorruptionScan scan : recentScans) {
                List<EncodedEntry> entries = read(bucket, scan, request);
                if (!entries.isEmpty() && matches(entries.getFirst().reader(), request)) {
                    return entries;
                }
            }
        } catch (CorruptSegmentException | NoSuchFileException _) {
            recentScans.clear();
        }
        return List.of();
    }

    /** Scans the segments that the intact checkpoints cannot exclude, newest first. */
    private List<EncodedEntry> search(HealableBucket bucket, HealingDonors.Request request)
            throws IOException {
        for (int number = lastCandidate(bucket, request); number >= 0; number--) {
            SegmentCorruptionScan scan = SegmentCorruptionScan.of(bucket, number);
            if (scan.problem() != null) {
                bucket.store().reader().reportUnreadable(FrameLocation.pack(number, 0));
            }
            List<EncodedEntry> entries = read(bucket, scan, request);
            if (!entries.isEmpty()) {
                recentScans.addFirst(scan);
                if (recentScans.size() > MAX_SCANS) {
                    recentScans.removeLast();
                }
                return entries;
            }
            if (startOf(scan.checkpoint(), request) != null) {
                break;
            }
        }
        return List.of();
    }

    /** Returns the segment before the first intact checkpoint that includes the entry. */
    private static int lastCandidate(HealableBucket bucket, HealingDonors.Request request)
            throws IOException {
        int low = 0;
        int high = bucket.openSegment().number();
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            int probed = middle;
            Position start = probe(bucket, probed, request);
            while (start == null && probed > low + 1) {
                start = probe(bucket, --probed, request);
            }
            if (start != null && start.lastLogIndex() >= request.logIndex()) {
                high = probed - 1;
            } else {
                low = middle;
            }
        }
        return high;
    }

    private static @Nullable Position probe(
            HealableBucket bucket, int number, HealingDonors.Request request) throws IOException {
        try {
            return startOf(bucket.checkpointOf(number), request);
        } catch (StorageUnavailableException _) {
            return null; // the entry may be in a local segment
        }
    }

    private static @Nullable Position startOf(
            @Nullable List<Position> checkpoint, HealingDonors.Request request) {
        Position start =
                checkpoint == null
                        ? null
                        : HashChainFragment.positionIn(checkpoint, request.partitionId());
        return start == null || start.corrupted() ? null : start;
    }

    private List<EncodedEntry> read(
            HealableBucket bucket, SegmentCorruptionScan scan, HealingDonors.Request request)
            throws IOException {
        List<EncodedEntry> entries = new ArrayList<>();
        try (RandomAccessFrameReader frames = new RandomAccessFrameReader(bucket.device(), scan)) {
            HashChainFragment fragment = select(frames, request);
            long index = request.logIndex();
            long bytes = 0;
            while (fragment != null
                    && fragment.has(index)
                    && index >= request.firstIndex()
                    && bytes < REPLY_BYTES) {
                FrameReader frame = frames.read(fragment, index);
                if (frame.isAcceptedLoss()) {
                    break;
                }
                index = frame.logIndex() - 1;
                entries.add(
                        bucket.trimHorizon()
                                .addTo(withoutErased(frame, bucket.pendingTombstones())));
                bytes += entries.getLast().lengthBytes();
            }
        }
        return entries;
    }

    /** Prefers the entry with the requested digest to the last entry with the requested index. */
    private static @Nullable HashChainFragment select(
            RandomAccessFrameReader frames, HealingDonors.Request request) throws IOException {
        HashChainFragment last = null;
        for (HashChainFragment fragment : frames.scan().fragmentsOf(request.partitionId())) {
            if (fragment.has(request.logIndex())) {
                if (matches(frames.read(fragment, request.logIndex()), request)) {
                    return fragment;
                }
                last = fragment;
            }
        }
        return last;
    }

    /**
     * Returns true if an entry may be the requested one. An expired run lacks the digests of its
     * individual entries. It matches any digest, because it has only committed entries (rule X5).
     */
    private static boolean matches(FrameReader entry, HealingDonors.Request request) {
        return entry.kind() == FrameKind.GONE || entry.digest() == request.digest();
    }

    /**
     * Copies an entry without the contents that pending tombstones delete (rule X2), and without
     * the padding of an erased entry.
     */
    private EncodedEntry withoutErased(FrameReader frame, TombstoneSet tombstones) {
        return frame.kind() == FrameKind.ERASED || tombstones.changesCopyOf(frame)
                ? eraser.copyErased(frame, tombstones::isErased, tombstones::isExpiredInCopies)
                : EncodedEntry.copyOf(frame);
    }
}
