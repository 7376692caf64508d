package io.sierra.backup.repair;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.LogEntryPresenceCheck;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the corrupt ranges of segments, and replacement bytes for them in backups.
 *
 * <p>A copy is used if all its frames are valid, its entries match the segment's intact ones, and
 * its logs end as the next segment records. This proves that the copy is of the same log, not of a
 * store that diverged after a restore. Only the checkpoint may differ, as it marks offline
 * partitions. A copy may also bring back erased events, which the next startup erases again.
 *
 * <p>A copy from after an accepted loss qualifies if the ranges that were corrupt there are corrupt
 * here. Its LOST frames are used only if no copy has the original entries, and the segment's header
 * then records the loss. A copy from before an accepted loss is used too, but the entries accepted
 * as lost, identified by partition and log index, stay lost.
 *
 * <p>A truncated or missing newest segment gets the bytes of the longest copy. What followed them
 * is unknown, so a visibly truncated frame marks the end until the loss is accepted. Only zeros
 * after a partly surviving last frame prove that nothing followed.
 *
 * <p>If events may have expired, a copy replaces more than the corrupt range; see {@link
 * CompactedSegmentRepairer}. A copy that lacks expired events is used only if the store has
 * everything in that backup, including the tombstones; otherwise those events may still be live
 * here.
 *
 * <p>Healing moves a replica's entries within their segment. If these rules leave a replica's logs
 * incomplete, {@link SegmentRebuilder} tries the copies regardless of their offsets.
 */
final class SegmentPatcher {

    private final StoreFiles store;
    private final StoreFiles view;
    private final Optional<BackupTarget> backups;
    private final List<BackupManifest> newestFirst;
    private final LongConsumer bytesRead;
    private final Consumer<String> onProblem;

    /** Why copies of the current segment were not used. */
    private final List<String> problems = new ArrayList<>();

    private final Map<Integer, AcceptedDataLossIndex> acceptedLossesByBucket = new HashMap<>();

    /** Creates a patcher over {@code view}; unusable backups are reported to {@code onProblem}. */
    SegmentPatcher(
            StoreFiles store,
            StoreFiles view,
            Optional<BackupTarget> backups,
            LongConsumer bytesRead,
            Consumer<String> onProblem)
            throws IOException {
        this.store = store;
        this.view = view;
        this.backups = backups;
        this.bytesRead = bytesRead;
        this.onProblem = onProblem;
        if (backups.isPresent()) {
            BackupTarget.Contents contents = backups.get().readContents();
            contents.problems().forEach(onProblem);
            // The segments of another store, or of a network backup, have other offsets and
            // checksums.
            boolean isSameClone = CloneId.matches(store.device(), backups.get().device());
            this.newestFirst =
                    contents.readable().reversed().stream()
                            .filter(backup ->
                                    isSameClone
                                            && backup.storeId().equals(store.metadata().storeId()))
                            .toList();
            if (newestFirst.size() < contents.readable().size()) {
                onProblem.accept(
                        "the backups are not used: they were made with --address, or of another"
                                + " store");
            }
        } else {
            this.newestFirst = List.of();
        }
    }

    /** A patch from a backup copy; {@code dropped} are its ranges that must stay lost. */
    private record PatchCandidate(
            SegmentCopy copy,
            SegmentPatch patch,
            List<ByteRange> dropped,
            SegmentHeader header,
            boolean isEndKnown) {
        boolean isOfAcceptedLoss() {
            return patch.isOfAcceptedLoss() || (patch.start() == 0 && header.hasAcceptedLoss());
        }
    }

    /** Returns patches for all corruption that backups can repair; later ones override earlier. */
    List<SegmentPatch> patch(SegmentFile segment) throws IOException {
        List<ByteRange> corrupt = corruptRanges(segment);
        List<SegmentPatch> patches =
                !corrupt.isEmpty() && mayBeRewritten(segment)
                        ? replaceFrames(segment, corrupt)
                        : List.of();
        if (patches.isEmpty()) {
            patches = patch(segment, corrupt, LogEnd.of(0, List.of()));
        }
        if (!corrupt.isEmpty() && mayBeHealed(segment)) {
            patches = rebuildUnlessComplete(segment, patches);
        }
        reportProblems();
        return patches;
    }

    private void reportProblems() {
        problems.forEach(onProblem);
        problems.clear();
    }

    private boolean mayBeHealed(SegmentFile segment) {
        return view.metadata().features().contains(FormatFeatures.REPLICAS)
                && segment.hasFrames()
                && segment.dataEnd() != SegmentFile.UNKNOWN_END;
    }

    /** Returns the given patches, unless only a rebuild from some copy completes the logs. */
    private List<SegmentPatch> rebuildUnlessComplete(
            SegmentFile segment, List<SegmentPatch> patches) throws IOException {
        List<SegmentCopy> copies = copiesOf(segment.id());
        List<Position> next = nextCheckpoint(segment);
        SegmentRebuilder rebuilder = new SegmentRebuilder(store, segment, next);
        if (copies.isEmpty() || next.isEmpty() || rebuilder.completesLogs(patches)) {
            return patches;
        }
        for (SegmentCopy copy : copies) {
            try {
                List<SegmentPatch> rebuilt = rebuild(segment, copy, rebuilder);
                if (!rebuilt.isEmpty() && rebuilder.completesLogs(rebuilt)) {
                    problems.clear();
                    return rebuilt;
                }
            } catch (StorageUnavailableException e) {
                throw e; // an outage must not look like a loss
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        return patches;
    }

    private List<SegmentPatch> rebuild(
            SegmentFile segment, SegmentCopy copy, SegmentRebuilder rebuilder) throws IOException {
        BackupTarget target = backups.orElseThrow();
        BackupSegmentScan contents =
                contentsOf(copy, segment, List.of(new ByteRange(0, copy.lengthBytes())));
        if (!hasSameAcceptedLosses(segment, contents)) {
            return List.of();
        }
        SegmentPatch start =
                new SegmentPatch(
                        headerOf(segment) == null ? 0 : SegmentHeader.LENGTH_BYTES,
                        copy.lengthBytes(),
                        SegmentPatch.bytesOf(target, copy),
                        new SegmentPatch.Source.Copy(target.describe(copy)),
                        contents.events(),
                        List.of());
        return rebuilder.rebuild(start, target.walkFrames(copy, segment.id()));
    }

    private boolean hasSameAcceptedLosses(SegmentFile segment, BackupSegmentScan copy)
            throws IOException {
        SegmentHeader own = headerOf(segment);
        long lossNanos = Objects.requireNonNull(copy.header).lossAcceptedNanos();
        return own == null
                ? lossNanos == 0 && acceptedLossesIn(segment.id().bucketId()).isEmpty()
                : own.lossAcceptedNanos() == lossNanos;
    }

    /** Returns true if the segment may have different GONE frames than its copies. */
    private boolean mayBeRewritten(SegmentFile segment) {
        return view.metadata().features().contains(FormatFeatures.EXPIRED)
                && segment.hasFrames()
                && segment.dataEnd() != SegmentFile.UNKNOWN_END;
    }

    /** Repairs a compacted segment from the longest usable copy; returns no patches if none is. */
    private List<SegmentPatch> replaceFrames(SegmentFile segment, List<ByteRange> corrupt)
            throws StorageUnavailableException {
        List<SegmentCopy> longestFirst = new ArrayList<>(copiesOf(segment.id()));
        longestFirst.sort(Comparator.comparingLong(SegmentCopy::lengthBytes).reversed());
        for (SegmentCopy copy : longestFirst) {
            List<ByteRange> within =
                    corrupt.stream().filter(range -> range.end() <= copy.lengthBytes()).toList();
            try {
                List<SegmentPatch> patches =
                        within.isEmpty() ? List.of() : replaceFrames(segment, within, copy);
                if (!patches.isEmpty()) {
                    return patches;
                }
            } catch (StorageUnavailableException e) {
                throw e; // an outage must not look like a loss
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        return List.of();
    }

    private List<SegmentPatch> replaceFrames(
            SegmentFile segment, List<ByteRange> corrupt, SegmentCopy copy) throws IOException {
        BackupTarget target = backups.orElseThrow();
        SegmentId id = segment.id();
        BackupSegmentScan contents = contentsOf(copy, segment, corrupt);
        SegmentHeader own = headerOf(segment);
        if (!hasSameAcceptedLosses(segment, contents)) {
            return List.of(); // accepted losses must be handled range by range
        }
        long end =
                copy.lengthBytes() == segment.dataEnd()
                        ? segment.dataEnd()
                        : corrupt.getLast().end();
        CompactedSegmentRepairer merger =
                new CompactedSegmentRepairer(
                        view.walkFrames(segment, _ -> {}),
                        target.walkFrames(copy, id),
                        copy.lengthBytes(),
                        end);
        require(
                merger.agrees(contents.erasedNanos != 0),
                copy,
                "is not used: its log differs from the store's log");
        List<SegmentPatch> restOfRuns =
                merger.restOfRuns(target.walkFrames(copy, id), nextCheckpoint(segment));
        if (restOfRuns == null) {
            return List.of();
        }
        List<SegmentPatch> patches = new ArrayList<>();
        patches.add(
                new SegmentPatch(
                        own == null ? 0 : SegmentHeader.LENGTH_BYTES,
                        Math.max(end, SegmentHeader.LENGTH_BYTES),
                        merger.bytesOf(SegmentPatch.bytesOf(target, copy), store.device()),
                        new SegmentPatch.Source.Copy(target.describe(copy)),
                        contents.events(),
                        List.of()));
        patches.addAll(restOfRuns);
        return patches;
    }

    /** Scans a copy; throws if it is corrupt, ends differently, or may lack live events. */
    private BackupSegmentScan contentsOf(
            SegmentCopy copy, SegmentFile segment, List<ByteRange> ranges) throws IOException {
        SegmentId id = segment.id();
        AcceptedDataLossIndex givenUp = acceptedLossesIn(id.bucketId());
        DeviceFile file = backups.orElseThrow().open(copy);
        BackupSegmentScan contents =
                new BackupSegmentScan(
                        FrameWalk.upTo(new ValidFrameFinder(id, file), copy.lengthBytes()),
                        file,
                        view.partitionIds(id.bucketId()),
                        ranges,
                        givenUp);
        boolean isComplete = copy.lengthBytes() == segment.dataEnd();
        require(contents.isWhole(), copy, "is not used: it is also corrupt");
        require(
                !view.metadata().features().contains(FormatFeatures.REPLICAS)
                        || !new SegmentStartMismatchCheck(view, segment)
                                .hasMovedFrom(contents.start()),
                copy,
                "is not used: healing has since moved the start of the segment");
        require(
                !isComplete || contents.endsAt(nextCheckpoint(segment)),
                copy,
                "is not used: its end does not match the start of the next segment");
        require(
                !contents.hasExpired
                        || contents.erasedNanos == erasedNanosOf(segment)
                        || isFromOwnHistory(copy),
                copy,
                "is not used: it lacks expired events whose tombstones may be missing from this"
                        + " store");
        return contents;
    }

    private long erasedNanosOf(SegmentFile segment) throws IOException {
        return segment.hasFrames() ? view.lastCompactionNanos(segment.id()) : 0;
    }

    /** Returns true if the bucket has all its data from some backup that includes this copy. */
    private boolean isFromOwnHistory(SegmentCopy copy) throws IOException {
        List<SegmentFile> segments = view.segments(copy.bucketId());
        for (BackupManifest manifest : newestFirst.reversed()) {
            List<SegmentCopy> ofBucket = manifest.segmentsOf(copy.bucketId());
            if (ofBucket.contains(copy)
                    && ofBucket.size() <= segments.size()
                    && !ofBucket.getLast().file().isEmpty()) {
                SegmentCopy last = ofBucket.getLast();
                SegmentFile own = segments.get(last.segmentNumber());
                if (own.kind() == Kind.MISSING
                        || (own.hasFrames()
                                && new CompactedSegmentRepairer(
                                                view.walkFrames(own, _ -> {}),
                                                backups.orElseThrow().walkFrames(last, own.id()),
                                                last.lengthBytes(),
                                                /* end= */ 0)
                                        .agrees(/* isCopyRewritten= */ false))
                        || (mayBeHealed(own) && hasLogEndsOf(last, segments))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns true if the segments have the copy's last entry of each partition, at any offset. */
    private boolean hasLogEndsOf(SegmentCopy copy, List<SegmentFile> segments) throws IOException {
        int number = copy.segmentNumber();
        LogWalk walk = new LogWalk(view.partitionIds(copy.bucketId()), new LogWalk.Listener() {});
        try (FrameWalk frames = backups.orElseThrow().walkFrames(copy, segments.get(number).id())) {
            walk.replayAll(frames);
        }
        Map<Integer, LogEntryPresenceCheck.Entry> ends = new HashMap<>();
        for (Position end : walk.positions()) {
            if (!walk.isIntact(end.partitionId())) {
                return false;
            }
            ends.put(
                    end.partitionId(),
                    new LogEntryPresenceCheck.Entry(
                            end.lastLogIndex(), end.digest(), /* mayBeAbsent= */ false));
        }
        return !ends.isEmpty()
                && new LogEntryPresenceCheck(view, ends).containsAllEntries(segments, number);
    }

    /** Returns the last segment that the backups have of a missing bucket. */
    Optional<SegmentRepair> patchMissingBucket(int bucketId) throws IOException {
        return backups.isEmpty()
                ? Optional.empty()
                : new MissingBucketPatcher(view, backups.get(), newestFirst, onProblem)
                        .restoreLastSegment(bucketId);
    }

    /** Returns patches for an entirely lost newest segment, which starts at {@code before}. */
    List<SegmentPatch> patchNewest(SegmentFile segment, LogEnd before) throws IOException {
        List<SegmentPatch> patches =
                patch(segment, List.of(new ByteRange(0, ByteRange.UNKNOWN_END)), before);
        reportProblems();
        return patches;
    }

    private List<SegmentPatch> patch(SegmentFile segment, List<ByteRange> corrupt, LogEnd before)
            throws IOException {
        List<ByteRange> left = new ArrayList<>(corrupt.stream().filter(ByteRange::hasEnd).toList());
        NavigableMap<Long, PatchCandidate> taken = new TreeMap<>();
        NavigableMap<Long, PatchCandidate> withLosses = new TreeMap<>();
        for (SegmentCopy copy : copiesOf(segment.id())) {
            for (PatchCandidate found :
                    left.isEmpty()
                            ? List.<PatchCandidate>of()
                            : candidatesIn(copy, segment, left, before)) {
                (found.isOfAcceptedLoss() ? withLosses : taken)
                        .putIfAbsent(found.patch().start(), found);
            }
            left.removeIf(range -> taken.containsKey(range.start()));
        }
        if (!corrupt.isEmpty() && !corrupt.getLast().hasEnd()) {
            openEnd(segment, corrupt.getLast(), before)
                    .ifPresent(found -> taken.put(found.patch().start(), found));
        }
        withLosses.forEach(taken::putIfAbsent);
        List<SegmentPatch> patches =
                new ArrayList<>(taken.values().stream().map(PatchCandidate::patch).toList());
        header(segment, taken).ifPresent(patches::add);
        for (PatchCandidate found : taken.values()) {
            for (ByteRange range : found.dropped()) {
                patches.add(ReplacementFrameBuilder.fillersFor(segment.id(), range));
            }
            if (!found.isEndKnown()) {
                problems.add(SegmentPatch.describeUnknownEnd(backups.orElseThrow(), found.copy()));
                patches.addAll(
                        SegmentPatch.unknownEnd(
                                segment.id(), found.patch().end(), segment.lengthBytes()));
            }
        }
        return patches;
    }

    /**
     * Returns the longest backup copy of the newest segment's lost tail. All copies must agree,
     * because no later segment proves which one belongs to this store.
     */
    private Optional<PatchCandidate> openEnd(SegmentFile segment, ByteRange range, LogEnd before)
            throws IOException {
        List<PatchCandidate> all = new ArrayList<>();
        for (SegmentCopy copy : copiesOf(segment.id())) {
            all.addAll(candidatesIn(copy, segment, List.of(range), before));
        }
        if (!all.stream().allMatch(PatchCandidate::isOfAcceptedLoss)) {
            all.removeIf(PatchCandidate::isOfAcceptedLoss);
        }
        Optional<PatchCandidate> longest =
                all.stream().max(Comparator.comparingLong(found -> found.patch().end()));
        for (PatchCandidate other : all) {
            BackupTarget target = backups.orElseThrow();
            SegmentCopy longer = longest.orElseThrow().copy();
            SegmentCopy copy = other.copy();
            long from = Math.max(range.start(), SegmentHeader.LENGTH_BYTES);
            if (!longer.equals(copy)
                    && !new FrameComparison(
                                    target.walkFrames(longer, segment.id()).startingAt(from),
                                    target.walkFrames(copy, segment.id()),
                                    copy.lengthBytes(),
                                    /* isOlder= */ false)
                            .isSameLog) {
                problems.add(
                        "%s and %s contain different logs after offset %d; neither is used, because either could belong to this store"
                                .formatted(
                                        target.describe(longer),
                                        target.describe(copy),
                                        range.start()));
                return Optional.empty();
            }
        }
        return longest;
    }

    /** Returns a new segment header if the old one does not record the incoming LOST frames. */
    private Optional<SegmentPatch> header(
            SegmentFile segment, NavigableMap<Long, PatchCandidate> taken) throws IOException {
        SegmentHeader found =
                taken.containsKey(0L) ? taken.firstEntry().getValue().header() : headerOf(segment);
        if (found == null) {
            return Optional.empty();
        }
        SegmentHeader header = found;
        for (PatchCandidate part : taken.values()) {
            if (!part.patch().givenUp().isEmpty()) {
                header = header.withLossesOf(part.header());
            }
        }
        if (header.equals(found)) {
            return Optional.empty();
        }
        return Optional.of(SegmentPatch.of(header.encode(), 0, SegmentPatch.Source.Generated.MARK));
    }

    private List<ByteRange> corruptRanges(SegmentFile segment) throws IOException {
        if (segment.kind() == Kind.MISSING) {
            return segment.dataEnd() == SegmentFile.UNKNOWN_END
                    ? List.of()
                    : List.of(new ByteRange(0, segment.dataEnd()));
        }
        List<ByteRange> ranges = new ArrayList<>();
        if (headerOf(segment) == null) {
            ranges.add(new ByteRange(0, SegmentHeader.LENGTH_BYTES));
        }
        try (FrameWalk frames = view.walkFrames(segment, bytesRead)) {
            while (frames.next()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption != null) {
                    ranges.add(ByteRange.of(corruption, segment));
                }
            }
            if (hasUnknownEnd(segment) && ranges.stream().allMatch(ByteRange::hasEnd)) {
                ranges.add(new ByteRange(frames.fileOffset(), ByteRange.UNKNOWN_END));
            }
        }
        return ranges;
    }

    private @Nullable SegmentHeader headerOf(SegmentFile segment) throws IOException {
        return segment.hasFrames() && view.headerCorruption(segment.id()) == null
                ? view.header(segment.id())
                : null;
    }

    /** Returns the distinct intact copies of a segment, newest backup first. */
    private List<SegmentCopy> copiesOf(SegmentId id) {
        Map<String, SegmentCopy> copies = new LinkedHashMap<>();
        for (BackupManifest manifest : newestFirst) {
            for (SegmentCopy copy : manifest.segmentsOf(id.bucketId())) {
                if (copy.segmentNumber() == id.segmentNumber() && copy.corruptions().isEmpty()) {
                    copies.putIfAbsent(copy.file(), copy);
                }
            }
        }
        return List.copyOf(copies.values());
    }

    /** Returns patches for those ranges that the copy covers; none if the copy is unusable. */
    private List<PatchCandidate> candidatesIn(
            SegmentCopy copy, SegmentFile segment, List<ByteRange> ranges, LogEnd before)
            throws StorageUnavailableException {
        try {
            BackupTarget target = backups.orElseThrow();
            BackupSegmentScan contents = contentsOf(copy, segment, ranges);
            require(
                    !mayBeRewritten(segment) || contents.erasedNanos == erasedNanosOf(segment),
                    copy,
                    "is not used: it was compacted differently and cannot replace the whole"
                            + " segment");
            require(
                    !isLostNewest(segment) || contents.beginsAt(before),
                    copy,
                    "is not used: its start does not match the end of the previous segment");
            SegmentHeader header = Objects.requireNonNull(contents.header);
            long usableEnd =
                    segment.hasFrames() ? usableEnd(copy, header, segment) : copy.lengthBytes();
            List<PatchCandidate> found = new ArrayList<>();
            for (BackupSegmentScan.RangeContents part : contents.parts()) {
                ByteRange range = part.range;
                long end = range.hasEnd() ? range.end() : copy.lengthBytes();
                if (usableEnd < end && end <= copy.lengthBytes()) {
                    problems.add(
                            "%s predates an accepted data loss, and its events at offset %d cannot be verified to belong to this store"
                                    .formatted(target.describe(copy), range.start()));
                } else if (range.start() < end && end <= usableEnd) {
                    part.events.sort(Comparator.comparingInt(Loss::partitionId));
                    SegmentPatch patch =
                            new SegmentPatch(
                                    range.start(),
                                    end,
                                    SegmentPatch.bytesOf(target, copy),
                                    new SegmentPatch.Source.Copy(target.describe(copy)),
                                    part.events,
                                    part.lost);
                    found.add(
                            new PatchCandidate(
                                    copy,
                                    patch,
                                    part.dropped,
                                    header,
                                    range.hasEnd() || isEndKnown(segment, range, end, contents)));
                }
            }
            return found;
        } catch (StorageUnavailableException e) {
            throw e;
        } catch (IOException e) {
            problems.add(String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    /** Returns the offset up to which the copy matches the segment's log; throws if they differ. */
    private long usableEnd(SegmentCopy copy, SegmentHeader header, SegmentFile segment)
            throws IOException {
        SegmentHeader own = headerOf(segment);
        boolean isOlder = own != null && own.lossAcceptedNanos() > header.lossAcceptedNanos();
        FrameComparison comparison =
                new FrameComparison(
                        view.walkFrames(segment, _ -> {}),
                        backups.orElseThrow().walkFrames(copy, segment.id()),
                        copy.lengthBytes(),
                        isOlder);
        boolean agrees = comparison.isSameLog && (!comparison.endsEarly || hasUnknownEnd(segment));
        if (!isOlder || (agrees && !comparison.hasHole)) {
            require(agrees, copy, "is not used: its log differs from the store's log");
            return copy.lengthBytes();
        }
        require(
                acceptedLossesIn(segment.id().bucketId()).isComplete(),
                copy,
                "is not used: it predates an accepted data loss whose record is corrupt");
        // After a loss at the end of the log, new entries may have replaced the lost ones.
        return agrees && copy.lengthBytes() == segment.dataEnd()
                ? copy.lengthBytes()
                : comparison.matchedEnd;
    }

    /** Returns true for a sealed segment whose end no header records, so a copy may be longer. */
    private static boolean hasUnknownEnd(SegmentFile segment) {
        return segment.hasSuccessor() && segment.dataEnd() == SegmentFile.UNKNOWN_END;
    }

    private void require(boolean condition, SegmentCopy copy, String problem) throws IOException {
        if (!condition) {
            throw new IOException(backups.orElseThrow().describe(copy) + " " + problem);
        }
    }

    private AcceptedDataLossIndex acceptedLossesIn(int bucketId) throws IOException {
        AcceptedDataLossIndex known = acceptedLossesByBucket.get(bucketId);
        if (known == null) {
            known = new AcceptedDataLossIndex(view, bucketId);
            acceptedLossesByBucket.put(bucketId, known);
        }
        return known;
    }

    private static boolean isLostNewest(SegmentFile segment) {
        return segment.kind() == Kind.MISSING && segment.dataEnd() == SegmentFile.UNKNOWN_END;
    }

    /** Returns true if zeros after a partly surviving last frame prove that nothing followed. */
    private boolean isEndKnown(
            SegmentFile segment, ByteRange range, long end, BackupSegmentScan copy)
            throws IOException {
        if (isLostNewest(segment)
                || range.start() <= view.firstUnreadableOffset(segment.id())
                || end > segment.lengthBytes()
                || (end == segment.lengthBytes() && copy.endsWithEntry)) {
            return false;
        }
        try (ValidFrameFinder own = view.openFrameFinder(segment.id())) {
            return own.isZeroFrom(end) && !own.isZeroFrom(copy.lastFrameStart);
        }
    }

    private List<Position> nextCheckpoint(SegmentFile segment) throws IOException {
        try {
            return view.checkpoint(segment.id().next()).orElse(List.of());
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }
}
