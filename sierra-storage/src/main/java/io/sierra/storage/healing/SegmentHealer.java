package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.healing.HealingPatch.Boundary;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.FormatFeatureGate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to write an intact copy of a corrupt segment, with the missing log entries fetched
 * from other replicas. Intact entries keep their file offsets.
 *
 * <p>For a sealed segment, the next checkpoint records where each log ends, so the hash chains
 * reveal every missing entry. The open segment has no such checkpoint, and a corrupt range could
 * hide a vote or a log's last entry. The fetched entries must therefore fill its corrupt ranges
 * exactly, which proves that nothing else was there.
 */
final class SegmentHealer implements AutoCloseable {
    private final HealableBucket bucket;
    private final Device device;
    private final SegmentCorruptionScan scan;
    private final @Nullable Successor successor;
    private final RandomAccessFrameReader frames;
    private final List<RandomAccessFrameReader> predecessors = new ArrayList<>();

    /** The header and the checkpoint of the segment after a sealed segment. */
    record Successor(SegmentHeader header, List<Position> checkpoint) {}

    /**
     * A verified and synced copy.
     *
     * @param matchesIndex true if each fetched transaction is at its indexed offset
     * @param hasExpiredEvents true if fetched events are expired, which the catalogue may still
     *     count
     */
    record Copy(String path, long fetchedEntries, boolean matchesIndex, boolean hasExpiredEvents) {}

    /** Runs once all entries are fetched, before the segment is written. */
    interface BeforeRewrite {
        void run() throws IOException;
    }

    /** Prepares an attempt; {@code successor} is null for the open segment. */
    SegmentHealer(HealableBucket bucket, SegmentCorruptionScan scan, @Nullable Successor successor)
            throws IOException {
        this.bucket = bucket;
        this.device = bucket.device();
        this.scan = scan;
        this.successor = successor;
        this.frames = new RandomAccessFrameReader(device, scan);
        SegmentCorruptionScan earliest = scan;
        while (earliest.checkpoint() == null && earliest.number() > 0) {
            earliest = SegmentCorruptionScan.of(bucket, earliest.number() - 1);
            predecessors.add(new RandomAccessFrameReader(device, earliest));
        }
    }

    /** Returns the partitions that lack entries in a sealed segment. */
    Set<Integer> incompletePartitions() throws IOException {
        Set<Integer> incomplete = new TreeSet<>();
        for (Position end : successor == null ? List.<Position>of() : successor.checkpoint) {
            if (!end.corrupted() && !isWhole(end)) {
                incomplete.add(end.partitionId());
            }
        }
        return incomplete;
    }

    private boolean isWhole(Position end) throws IOException {
        try {
            return new HashChainTracer(bucket, frames, predecessors, end).followIntactEntries();
        } catch (HealingException _) {
            return false; // writeCopy reports the obstacle
        }
    }

    /** Writes the copy. The caller renames the copy, and deletes the other temporary files. */
    Copy writeCopy(HealingDonors donors, BeforeRewrite beforeRewrite) throws IOException {
        requireHealable();
        try {
            return writeCopy(donors, beforeRewrite, Boundary.INDEXED);
        } catch (HealingException.DoesNotFit e) {
            if (predecessors.isEmpty()) {
                throw e;
            }
            device.delete(temporaryPath("spool.tmp"));
            device.delete(temporaryPath("patch.tmp"));
            return writeCopy(donors, beforeRewrite, Boundary.MOVED);
        }
    }

    private Copy writeCopy(HealingDonors donors, BeforeRewrite beforeRewrite, Boundary boundary)
            throws IOException {
        try (DeviceFile patchFile = device.create(temporaryPath("patch.tmp"))) {
            List<HashChainTracer> chains = new ArrayList<>();
            HealingPatch patch;
            try (DeviceFile spool = device.create(temporaryPath("spool.tmp"))) {
                patch =
                        new HealingPatch(
                                bucket, scan, /* isSealed= */ successor != null, boundary, spool);
                for (int id : bucket.partitionIds()) {
                    MissingLogEntryFetcher fetcher = new MissingLogEntryFetcher(bucket, donors, id);
                    chains.add(
                            new HashChainTracer(bucket, frames, predecessors, endOf(id, fetcher)));
                    chains.getLast().fetchMissingEntries(fetcher, patch);
                }
                patchFile.setSize(scan.dataEnd());
                patch.writeTo(patchFile, scan.checkpoint() == null ? checkpointOf(chains) : null);
                patchFile.write(header(chains, boundary, patch).encode(), 0);
            }
            device.delete(temporaryPath("spool.tmp"));
            enable(patch.features());
            beforeRewrite.run();
            String path = temporaryPath(scan.number() + ".evts");
            rewrite(patchFile, chains, path);
            requireWholeLogs(path);
            return new Copy(
                    path,
                    patch.entries(),
                    patch.matchesIndex(),
                    patch.features().contains(FormatFeatures.EXPIRED));
        }
    }

    private String temporaryPath(String name) {
        return SegmentId.bucketDirectory(scan.segment().bucketId())
                + "/"
                + HealableBucket.TEMPORARY_PREFIX
                + name;
    }

    private void requireHealable() throws IOException {
        if (successor == null && scan.checkpoint() == null) {
            throw new HealingException(
                    Remedy.REPLACE_NODE, "the open segment's checkpoint is corrupt");
        }

        if (successor != null && successor.checkpoint.stream().anyMatch(Position::corrupted)) {
            throw new HealingException(
                    Remedy.REPLACE_NODE, "the next segment does not record the end of every log");
        }
        long neededBytes =
                scan.dataEnd()
                        + scan.corruptRanges().stream()
                                .mapToLong(range -> range.end() - range.start())
                                .sum();
        if (!bucket.hasDiskSpace(neededBytes)) {
            throw new HealingException(
                    Remedy.WAITING,
                    "the disk needs %d MiB of free space beyond its reserve"
                            .formatted((neededBytes >> 20) + 2));
        }
    }

    private Position endOf(int partitionId, MissingLogEntryFetcher fetcher) throws IOException {
        if (successor != null) {
            return HashChainFragment.positionIn(successor.checkpoint, partitionId);
        }
        List<HashChainFragment> intact = scan.fragmentsOf(partitionId);
        for (CorruptRange range : scan.corruptRanges().reversed()) {
            CorruptRange.Header header = range.entryHeader();
            if (header != null
                    && header.partitionId() == partitionId
                    && (intact.isEmpty() || intact.getLast().firstOffset() < range.start())) {
                long index = header.lastLogIndex();
                EncodedEntry last =
                        fetcher.askAll(
                                new HealingDonors.Request(
                                        partitionId, index, /* digest= */ 0, index),
                                entry -> frames.isOriginalOf(range, entry));
                if (last == null) {
                    throw new HealingException(
                            Remedy.REPLACE_NODE,
                            "no other replica has an identical copy of the last entry of partition "
                                    + partitionId);
                }
                return HashChainFragment.positionAfter(last.reader());
            }
        }
        return intact.isEmpty() ? scan.startOf(partitionId) : intact.getLast().end();
    }

    private static List<Position> checkpointOf(List<HashChainTracer> chains) {
        return chains.stream()
                .map(HashChainTracer::start)
                .filter(start -> start.lastLogIndex() > 0)
                .toList();
    }

    /**
     * Returns the intact header, or a new header if the header is corrupt or the boundary has
     * moved. The new header gets the next segment's creation time, or else the current time.
     * Neither is earlier than the original time, so nothing expires early.
     */
    private SegmentHeader header(
            List<HashChainTracer> chains, Boundary boundary, HealingPatch patch)
            throws IOException {
        SegmentHeader intact = scan.header();
        if (intact != null && boundary == Boundary.INDEXED) {
            return intact;
        }
        long movedBytes = boundary == Boundary.MOVED ? patch.unusedBytes() : 0;
        SegmentHeader rebuilt =
                SegmentHeader.of(
                        scan.segment(),
                        bucket.files().storeId(),
                        successor == null ? nowNanos() : successor.header.createdAtNanos(),
                        scan.number() == 0 ? 0 : previousDataEnd(chains, movedBytes));
        return scan.hasLoss()
                ? rebuilt.withLossAcceptedAt(nowNanos(), scan.lostNumbers())
                : rebuilt.withSkippedSequences(scan.lostNumbers());
    }

    /**
     * Returns the end of the previous segment's frames, for a rebuilt header. If that segment may
     * have lost its last frames, the result exceeds a full segment, so that healing has space for
     * them.
     *
     * @param movedBytes further space, for entries that may have been in this segment
     */
    private long previousDataEnd(List<HashChainTracer> chains, long movedBytes) throws IOException {
        SegmentCorruptionScan previous =
                predecessors.isEmpty()
                        ? SegmentCorruptionScan.of(bucket, scan.number() - 1)
                        : predecessors.getFirst().scan();
        boolean isWhole =
                previous.problem() == null
                        && chains.stream().noneMatch(HashChainTracer::startsInCorruptRange);
        return isWhole
                ? previous.dataEnd()
                : FrameLayout.align(
                        Math.max(previous.dataEnd(), bucket.files().segmentSizeBytes())
                                + movedBytes
                                + FrameReader.HEADER_BYTES);
    }

    private void enable(Set<String> features) throws IOException {
        for (String feature : features) {
            bucket.files().features().enable(feature);
        }
    }

    private void rewrite(DeviceFile patch, List<HashChainTracer> chains, String path)
            throws IOException {
        boolean isSealed = successor != null;
        Set<Long> replaced =
                isSealed
                        ? chains.stream()
                                .flatMapToLong(HashChainTracer::replacedOffsets)
                                .boxed()
                                .collect(Collectors.toSet())
                        : Set.of();
        try (DeviceFile original =
                scan.isMissing() ? null : device.openForReading(scan.segment().dataFile())) {
            boolean wasPacked =
                    original != null && original.isPacked() && original.compressedSegment() == null;
            FormatFeatureGate features = bucket.files().features();
            boolean packs =
                    isSealed
                            && (wasPacked
                                    || features.isEnabled(FormatFeatures.ERASURES)
                                    || features.isEnabled(FormatFeatures.EXPIRED));
            DeviceFile unpatched = original == null ? patch : original;
            DeviceFile patched = new PatchedSegment(patch, unpatched, scan.corruptRanges());
            new SegmentEraser(scan.segment(), /* isErased= */ _ -> false, replaced::contains)
                    .rewrite(patched, scan.dataEnd(), nowNanos(), packs, device, path);
        }
    }

    /** Reads the copy from the disk, by the same rules as recovery and {@code verify}. */
    private void requireWholeLogs(String path) throws IOException {
        LogWalk walk = new LogWalk(bucket.partitionIds(), new LogWalk.Listener() {});
        try (FrameWalk copy =
                FrameWalk.upTo(
                        new ValidFrameFinder(scan.segment(), device.openUncachedForReading(path)),
                        scan.dataEnd())) {
            while (copy.nextIfValid()) {
                walk.replayFrame(copy.frame());
            }
            if (copy.fileOffset() != scan.dataEnd()) {
                throw copy.frameFinder().corruptionErrorAt(copy.fileOffset());
            }
        }
        for (int id : bucket.partitionIds()) {
            if (!walk.isIntact(id)
                    || (successor != null
                            && !walk.isValidLogEnd(
                                    HashChainFragment.positionIn(successor.checkpoint, id)))) {
                throw new HealingException(
                        Remedy.REPLACE_NODE,
                        "the fetched entries do not complete the log of partition " + id);
            }
        }
    }

    private long nowNanos() {
        return TimeUnit.MILLISECONDS.toNanos(bucket.files().clock().millis());
    }

    @Override
    public void close() throws IOException {
        try (frames) {
            for (RandomAccessFrameReader earlier : predecessors) {
                earlier.close();
            }
        }
    }
}
