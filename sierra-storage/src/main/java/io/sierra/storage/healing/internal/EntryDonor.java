package io.sierra.storage.healing.internal;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the intact entries of this store to replicas that heal, even while the partition is
 * offline here. The donor need not know which entries are committed, because the receiver's hash
 * chain decides. Not thread-safe.
 */
public final class EntryDonor {
    /** The size of a reply, which its last entry may exceed. */
    private static final int REPLY_BYTES = 256 << 10;

    /** The entries of one segment usually lie in two segments of another replica. */
    private static final int MAX_SCANS = 2;

    private final List<Bucket> buckets;
    private final FrameEraser eraser = new FrameEraser();

    /**
     * Holds only offsets. Each reply reads the current file, which compaction may have replaced.
     */
    private final Deque<SegmentScan> recentScans = new ArrayDeque<>();

    public EntryDonor(List<Bucket> buckets) {
        this.buckets = buckets;
    }

    /** Answers a request for an existing partition. Throws if the files are unavailable. */
    public Donors.Reply supply(Donors.Request request) throws IOException {
        Bucket bucket = buckets.get(request.partitionId() % buckets.size());
        while (true) {
            Bucket.State before = bucket.state();
            try {
                return supply(HealableBucket.of(bucket), request);
            } catch (IOException e) {
                if (!bucket.isSwappedSince(before)) { // else healing has reopened the bucket
                    throw e;
                }
            }
        }
    }

    private Donors.Reply supply(@Nullable HealableBucket bucket, Donors.Request request)
            throws IOException {
        int partitionId = request.partitionId();
        if (bucket == null) {
            throw new IOException("the bucket is not open");
        }
        long firstUncompacted = bucket.firstUncompactedTombstone(partitionId);
        if (firstUncompacted > 0 && bucket.store().replicatedLogs().mayHaveLoss(partitionId)) {
            firstUncompacted =
                    TombstoneFilter.read(bucket, partitionId, 0, firstUncompacted, _ -> {});
        }
        List<EncodedEntry> entries = readRecent(bucket, request);
        return new Donors.Reply(
                entries.isEmpty() ? search(bucket, request) : entries, firstUncompacted);
    }

    private List<EncodedEntry> readRecent(HealableBucket bucket, Donors.Request request)
            throws IOException {
        try {
            for (SegmentScan scan : recentScans) {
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
    private List<EncodedEntry> search(HealableBucket bucket, Donors.Request request)
            throws IOException {
        for (int number = lastCandidate(bucket, request); number >= 0; number--) {
            SegmentScan scan = SegmentScan.of(bucket, number);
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
    private static int lastCandidate(HealableBucket bucket, Donors.Request request)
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
            HealableBucket bucket, int number, Donors.Request request) throws IOException {
        try {
            return startOf(bucket.checkpointOf(number), request);
        } catch (UnreachableException _) {
            return null; // the entry may be in a local segment
        }
    }

    private static @Nullable Position startOf(
            @Nullable List<Position> checkpoint, Donors.Request request) {
        Position start =
                checkpoint == null
                        ? null
                        : ChainFragment.positionIn(checkpoint, request.partitionId());
        return start == null || start.damaged() ? null : start;
    }

    private List<EncodedEntry> read(HealableBucket bucket, SegmentScan scan, Donors.Request request)
            throws IOException {
        List<EncodedEntry> entries = new ArrayList<>();
        try (ScannedFrames frames = new ScannedFrames(bucket.device(), scan)) {
            ChainFragment fragment = select(frames, request);
            long index = request.logIndex();
            long bytes = 0;
            while (fragment != null
                    && fragment.has(index)
                    && index >= request.firstIndex()
                    && bytes < REPLY_BYTES) {
                FrameReader frame = frames.read(fragment, index);
                if (frame.kind() == FrameKind.LOST) {
                    break;
                }
                index = frame.logIndex() - 1;
                entries.add(withoutErased(frame, bucket.pendingTombstones()));
                bytes += entries.getLast().lengthBytes();
            }
        }
        return entries;
    }

    /** Prefers the entry with the requested digest to the last entry with the requested index. */
    private static @Nullable ChainFragment select(ScannedFrames frames, Donors.Request request)
            throws IOException {
        ChainFragment last = null;
        for (ChainFragment fragment : frames.scan().fragmentsOf(request.partitionId())) {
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
    private static boolean matches(FrameReader entry, Donors.Request request) {
        return entry.kind() == FrameKind.GONE || entry.digest() == request.digest();
    }

    /**
     * Copies an entry without the contents that pending tombstones delete (rule X2), and without
     * the padding of an erased entry.
     */
    private EncodedEntry withoutErased(FrameReader frame, Erasures tombstones) {
        return frame.kind() == FrameKind.ERASED || tombstones.concernAny(frame)
                ? eraser.copyWithout(frame, tombstones::erase, tombstones::expire)
                : EncodedEntry.copyOf(frame);
    }
}
