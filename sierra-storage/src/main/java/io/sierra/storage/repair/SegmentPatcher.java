package io.sierra.storage.repair;

import io.sierra.storage.Features;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
 * Finds the damaged parts of segments, and bytes for them in backups.
 *
 * <p>A copy is taken if every frame in it verifies, if it has the same entries as the segment
 * wherever that is not damaged, and if its logs end as the next segment says. This proves that the
 * copy is of the same log, not of a store that was restored earlier and went another way. The
 * checkpoint alone may differ: it says which partitions were out of service. Events that were
 * erased in one of the two differ as well, and a copy may bring them back: the next start erases
 * them again.
 *
 * <p>A copy from after an accepted loss is such a copy too, if the places that were damaged there
 * are damaged here. Its lost frames are taken only if no copy has the entries that they stand for,
 * and the segment's header then tells of them.
 *
 * <p>A copy from before an accepted loss is used, too. The entries that were given up are told by
 * partition and log index, and stay given up.
 *
 * <p>A newest segment that was cut off, or is missing, gets the bytes of the longest copy. Nobody
 * knows what followed them. A header is therefore put there whose frame is visibly cut off too,
 * until the loss is accepted. Only zeros after a last frame of which something is left prove that
 * there was nothing more.
 *
 * <p>Where events may have expired, a copy replaces more than the damage, see {@link
 * RewrittenSegment}. One that lacks expired events is used only if the store has all that its
 * backup has, and so the orders: else these events may be alive here.
 */
final class SegmentPatcher {

    private final StoreFiles store;
    private final StoreFiles view;
    private final Optional<BackupTarget> backups;
    private final List<BackupManifest> newestFirst;
    private final LongConsumer bytesRead;
    private final Consumer<String> problems;
    private final Map<Integer, GivenUpEntries> givenUpByBucket = new HashMap<>();

    /**
     * A search.
     *
     * @param view the store with the patches that were found before
     * @param problems is told what is wrong with the backups
     */
    SegmentPatcher(
            StoreFiles store,
            StoreFiles view,
            Optional<BackupTarget> backups,
            LongConsumer bytesRead,
            Consumer<String> problems)
            throws IOException {
        this.store = store;
        this.view = view;
        this.backups = backups;
        this.bytesRead = bytesRead;
        this.problems = problems;
        if (backups.isPresent()) {
            BackupTarget.Contents contents = backups.get().contents();
            contents.problems().forEach(problems);
            this.newestFirst = contents.readable().reversed();
        } else {
            this.newestFirst = List.of();
        }
    }

    /**
     * Bytes of a copy, and the copy's header.
     *
     * @param dropped parts of them whose entries the store has given up since
     */
    private record Found(
            SegmentCopy copy,
            Patch patch,
            List<ByteRange> dropped,
            SegmentHeader header,
            boolean isEndKnown) {
        boolean isOfAcceptedLoss() {
            return patch.isOfAcceptedLoss() || (patch.start() == 0 && header.isOfAcceptedLoss());
        }
    }

    /** Patches for all damage of a segment that a backup can repair; later ones lie above. */
    List<Patch> patch(SegmentFile segment) throws IOException {
        List<ByteRange> damaged = damagedRanges(segment);
        List<Patch> patches =
                !damaged.isEmpty() && mayBeRewritten(segment)
                        ? replaceFrames(segment, damaged)
                        : List.of();
        return patches.isEmpty() ? patch(segment, damaged, LogEnd.of(0, List.of())) : patches;
    }

    /** Whether a segment may have other gone frames than its copies. */
    private boolean mayBeRewritten(SegmentFile segment) {
        return view.meta().features().contains(Features.EXPIRED)
                && segment.hasFrames()
                && segment.dataEnd() != SegmentFile.UNKNOWN_END;
    }

    /** Patches from the copy that repairs most of such a segment; none if no copy does. */
    private List<Patch> replaceFrames(SegmentFile segment, List<ByteRange> damaged) {
        List<SegmentCopy> longestFirst = new ArrayList<>(copiesOf(segment.id()));
        longestFirst.sort(Comparator.comparingLong(SegmentCopy::lengthBytes).reversed());
        for (SegmentCopy copy : longestFirst) {
            List<ByteRange> within =
                    damaged.stream().filter(range -> range.end() <= copy.lengthBytes()).toList();
            try {
                List<Patch> patches =
                        within.isEmpty() ? List.of() : replaceFrames(segment, within, copy);
                if (!patches.isEmpty()) {
                    return patches;
                }
            } catch (IOException e) {
                problems.accept(String.valueOf(e.getMessage()));
            }
        }
        return List.of();
    }

    private List<Patch> replaceFrames(
            SegmentFile segment, List<ByteRange> damaged, SegmentCopy copy) throws IOException {
        BackupTarget target = backups.orElseThrow();
        SegmentId id = segment.id();
        CopyContents contents = contentsOf(copy, segment, damaged);
        SegmentHeader own = headerOf(segment);
        long lossNanos = Objects.requireNonNull(contents.header).lossAcceptedNanos();
        if (own == null
                ? lossNanos != 0 || !givenUpIn(id.bucketId()).isEmpty()
                : own.lossAcceptedNanos() != lossNanos) {
            return List.of(); // what was given up has to be sorted out part by part
        }
        long end =
                copy.lengthBytes() == segment.dataEnd()
                        ? segment.dataEnd()
                        : damaged.getLast().end();
        RewrittenSegment both =
                new RewrittenSegment(
                        view.walk(segment, _ -> {}),
                        target.walk(copy, id),
                        copy.lengthBytes(),
                        end);
        require(
                both.agrees(contents.erasedNanos != 0),
                copy,
                "is not used: its log differs from the store's log");
        List<Patch> restOfRuns = both.restOfRuns(target.walk(copy, id), nextCheckpoint(segment));
        if (restOfRuns == null) {
            return List.of();
        }
        List<Patch> patches = new ArrayList<>();
        patches.add(
                new Patch(
                        own == null ? 0 : SegmentHeader.LENGTH_BYTES,
                        Math.max(end, SegmentHeader.LENGTH_BYTES),
                        both.bytesOf((bytes, offset) -> read(copy, bytes, offset), store.device()),
                        new Patch.Source.Copy(target.describe(copy)),
                        contents.events(),
                        List.of()));
        patches.addAll(restOfRuns);
        return patches;
    }

    /** Reads a copy; fails if it is damaged, ends otherwise, or may lack events that are alive. */
    private CopyContents contentsOf(SegmentCopy copy, SegmentFile segment, List<ByteRange> ranges)
            throws IOException {
        SegmentId id = segment.id();
        GivenUpEntries givenUp = givenUpIn(id.bucketId());
        DeviceFile file = backups.orElseThrow().open(copy);
        CopyContents contents =
                new CopyContents(
                        FrameWalk.upTo(new FrameSearch(id, file), copy.lengthBytes()),
                        file,
                        view.partitionIds(id.bucketId()),
                        ranges,
                        givenUp);
        boolean isComplete = copy.lengthBytes() == segment.dataEnd();
        require(contents.isWhole(), copy, "is not used: it is also corrupt");
        require(
                !isComplete || contents.endsAt(nextCheckpoint(segment)),
                copy,
                "is not used: its end does not match the start of the next segment");
        require(
                !contents.hasExpired
                        || contents.erasedNanos == erasedNanosOf(segment)
                        || isOfOwnPast(copy),
                copy,
                "is not used: it lacks expired events whose tombstones may be missing from this"
                        + " store");
        return contents;
    }

    private long erasedNanosOf(SegmentFile segment) throws IOException {
        return segment.hasFrames() ? view.erasedNanos(segment.id()) : 0;
    }

    /** Whether the bucket has all that some backup with this copy has of it. */
    private boolean isOfOwnPast(SegmentCopy copy) throws IOException {
        List<SegmentFile> segments = view.segments(copy.bucketId());
        for (BackupManifest manifest : newestFirst.reversed()) {
            List<SegmentCopy> ofBucket =
                    manifest.segments().stream()
                            .filter(other -> other.bucketId() == copy.bucketId())
                            .toList();
            if (ofBucket.contains(copy)
                    && ofBucket.size() <= segments.size()
                    && !ofBucket.getLast().file().isEmpty()) {
                SegmentCopy last = ofBucket.getLast();
                SegmentFile own = segments.get(last.segmentNumber());
                if (own.kind() == Kind.MISSING
                        || (own.hasFrames()
                                && new RewrittenSegment(
                                                view.walk(own, _ -> {}),
                                                backups.orElseThrow().walk(last, own.id()),
                                                last.lengthBytes(),
                                                /* end= */ 0)
                                        .agrees(/* isCopyRewritten= */ false))) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * The same for a newest segment of which nothing is left.
     *
     * @param before end of the segment before it
     */
    List<Patch> patchNewest(SegmentFile segment, LogEnd before) throws IOException {
        return patch(segment, List.of(new ByteRange(0, ByteRange.UNKNOWN_END)), before);
    }

    private List<Patch> patch(SegmentFile segment, List<ByteRange> damaged, LogEnd before)
            throws IOException {
        List<ByteRange> left = new ArrayList<>(damaged.stream().filter(ByteRange::hasEnd).toList());
        NavigableMap<Long, Found> taken = new TreeMap<>();
        NavigableMap<Long, Found> withLosses = new TreeMap<>();
        for (SegmentCopy copy : copiesOf(segment.id())) {
            for (Found found :
                    left.isEmpty() ? List.<Found>of() : foundIn(copy, segment, left, before)) {
                (found.isOfAcceptedLoss() ? withLosses : taken)
                        .putIfAbsent(found.patch().start(), found);
            }
            left.removeIf(range -> taken.containsKey(range.start()));
        }
        if (!damaged.isEmpty() && !damaged.getLast().hasEnd()) {
            openEnd(segment, damaged.getLast(), before)
                    .ifPresent(found -> taken.put(found.patch().start(), found));
        }
        withLosses.forEach(taken::putIfAbsent);
        List<Patch> patches = new ArrayList<>(taken.values().stream().map(Found::patch).toList());
        header(segment, taken).ifPresent(patches::add);
        for (Found found : taken.values()) {
            for (ByteRange range : found.dropped()) {
                HoleFrames fillers = new HoleFrames(segment.id(), range.start());
                fillers.fill(range.end());
                patches.add(fillers.patch(/* zerosEnd= */ 0, Patch.Source.Nowhere.MARK));
            }
            if (!found.isEndKnown()) {
                long end = found.patch().end();
                problems.accept(
                        "%s ends at offset %d: any later data is not in the given backups"
                                .formatted(backups.orElseThrow().describe(found.copy()), end));
                ByteBuffer mark =
                        ByteBuffer.allocate(FrameReader.HEADER_BYTES)
                                .order(ByteOrder.LITTLE_ENDIAN);
                new FrameEncoder()
                        .encodeUnknownEnd(mark, new FrameStamp(segment.id(), end, end, 0));
                patches.add(
                        Patch.zeros(
                                end,
                                Math.max(end, segment.lengthBytes()),
                                Patch.Source.Nowhere.UNKNOWN_END));
                patches.add(Patch.of(mark, end, Patch.Source.Nowhere.UNKNOWN_END));
            }
        }
        return patches;
    }

    /**
     * The longest of the copies for the end of the log. All of them have to agree, as nothing after
     * them proves which one is of this store.
     */
    private Optional<Found> openEnd(SegmentFile segment, ByteRange range, LogEnd before)
            throws IOException {
        List<Found> all = new ArrayList<>();
        copiesOf(segment.id())
                .forEach(copy -> all.addAll(foundIn(copy, segment, List.of(range), before)));
        if (!all.stream().allMatch(Found::isOfAcceptedLoss)) {
            all.removeIf(Found::isOfAcceptedLoss);
        }
        Optional<Found> longest =
                all.stream().max(Comparator.comparingLong(found -> found.patch().end()));
        for (Found other : all) {
            BackupTarget target = backups.orElseThrow();
            SegmentCopy longer = longest.orElseThrow().copy();
            SegmentCopy copy = other.copy();
            long from = Math.max(range.start(), SegmentHeader.LENGTH_BYTES);
            if (!longer.equals(copy)
                    && !new Agreement(
                                    target.walk(longer, segment.id()).from(from),
                                    target.walk(copy, segment.id()),
                                    copy.lengthBytes(),
                                    /* isOlder= */ false)
                            .isSameLog) {
                problems.accept(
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

    /** New header of the segment, if the old one does not tell of lost frames that come in. */
    private Optional<Patch> header(SegmentFile segment, NavigableMap<Long, Found> taken)
            throws IOException {
        SegmentHeader found =
                taken.containsKey(0L) ? taken.firstEntry().getValue().header() : headerOf(segment);
        if (found == null) {
            return Optional.empty();
        }
        SegmentHeader header = found;
        for (Found part : taken.values()) {
            if (!part.patch().givenUp().isEmpty()) {
                header = header.withLossesOf(part.header());
            }
        }
        if (header.equals(found)) {
            return Optional.empty();
        }
        return Optional.of(Patch.of(header.encode(), 0, Patch.Source.Nowhere.MARK));
    }

    private List<ByteRange> damagedRanges(SegmentFile segment) throws IOException {
        if (segment.kind() == Kind.MISSING) {
            return segment.dataEnd() == SegmentFile.UNKNOWN_END
                    ? List.of()
                    : List.of(new ByteRange(0, segment.dataEnd()));
        }
        List<ByteRange> ranges = new ArrayList<>();
        if (headerOf(segment) == null) {
            ranges.add(new ByteRange(0, SegmentHeader.LENGTH_BYTES));
        }
        try (FrameWalk frames = view.walk(segment, bytesRead)) {
            while (frames.next()) {
                DamagedRange damage = frames.damage();
                if (damage != null) {
                    ranges.add(ByteRange.of(damage, segment));
                }
            }
            if (hasUnknownEnd(segment) && ranges.stream().allMatch(ByteRange::hasEnd)) {
                ranges.add(new ByteRange(frames.fileOffset(), ByteRange.UNKNOWN_END));
            }
        }
        return ranges;
    }

    private @Nullable SegmentHeader headerOf(SegmentFile segment) throws IOException {
        return segment.hasFrames() && view.headerDamage(segment.id()) == null
                ? view.header(segment.id())
                : null;
    }

    /** Undamaged copies, of the newest backup first, each once. */
    private List<SegmentCopy> copiesOf(SegmentId id) {
        Map<String, SegmentCopy> copies = new LinkedHashMap<>();
        for (BackupManifest manifest : newestFirst) {
            for (SegmentCopy copy : manifest.segments()) {
                if (copy.bucketId() == id.bucketId()
                        && copy.segmentNumber() == id.segmentNumber()
                        && copy.damages().isEmpty()) {
                    copies.putIfAbsent(copy.file(), copy);
                }
            }
        }
        return List.copyOf(copies.values());
    }

    /** The parts of these ranges that a copy has; none if it cannot be used. */
    private List<Found> foundIn(
            SegmentCopy copy, SegmentFile segment, List<ByteRange> ranges, LogEnd before) {
        try {
            BackupTarget target = backups.orElseThrow();
            CopyContents contents = contentsOf(copy, segment, ranges);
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
            List<Found> found = new ArrayList<>();
            for (CopyContents.Wanted part : contents.parts()) {
                ByteRange range = part.range;
                long end = range.hasEnd() ? range.end() : copy.lengthBytes();
                if (usableEnd < end && end <= copy.lengthBytes()) {
                    problems.accept(
                            "%s predates an accepted data loss, and its events at offset %d cannot be verified to belong to this store"
                                    .formatted(target.describe(copy), range.start()));
                } else if (range.start() < end && end <= usableEnd) {
                    part.events.sort(Comparator.comparingInt(Loss::partitionId));
                    Patch patch =
                            new Patch(
                                    range.start(),
                                    end,
                                    (bytes, offset) -> read(copy, bytes, offset),
                                    new Patch.Source.Copy(target.describe(copy)),
                                    part.events,
                                    part.lost);
                    found.add(
                            new Found(
                                    copy,
                                    patch,
                                    part.dropped,
                                    header,
                                    range.hasEnd() || isEndKnown(segment, range, end, contents)));
                }
            }
            return found;
        } catch (IOException e) {
            problems.accept(String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    /** Offset up to which a copy is known to have the segment's log; fails if it has another. */
    private long usableEnd(SegmentCopy copy, SegmentHeader header, SegmentFile segment)
            throws IOException {
        SegmentHeader own = headerOf(segment);
        boolean isOlder = own != null && own.lossAcceptedNanos() > header.lossAcceptedNanos();
        Agreement agreement =
                new Agreement(
                        view.walk(segment, _ -> {}),
                        backups.orElseThrow().walk(copy, segment.id()),
                        copy.lengthBytes(),
                        isOlder);
        boolean agrees = agreement.isSameLog && (!agreement.endsEarly || hasUnknownEnd(segment));
        if (!isOlder || (agrees && !agreement.hasHole)) {
            require(agrees, copy, "is not used: its log differs from the store's log");
            return copy.lengthBytes();
        }
        require(
                givenUpIn(segment.id().bucketId()).isComplete(),
                copy,
                "is not used: it predates an accepted data loss whose record is corrupt");
        // After a loss at the end of the log, other entries may have got the place of the lost
        // ones.
        return agrees && copy.lengthBytes() == segment.dataEnd()
                ? copy.lengthBytes()
                : agreement.matchedEnd;
    }

    /** Whether a segment is sealed, and no header tells where: a copy may have more of it. */
    private static boolean hasUnknownEnd(SegmentFile segment) {
        return segment.hasSuccessor() && segment.dataEnd() == SegmentFile.UNKNOWN_END;
    }

    private void require(boolean isRight, SegmentCopy copy, String otherwise) throws IOException {
        if (!isRight) {
            throw new IOException(backups.orElseThrow().describe(copy) + " " + otherwise);
        }
    }

    private GivenUpEntries givenUpIn(int bucketId) throws IOException {
        GivenUpEntries known = givenUpByBucket.get(bucketId);
        if (known == null) {
            known = new GivenUpEntries(view, bucketId);
            givenUpByBucket.put(bucketId, known);
        }
        return known;
    }

    private static boolean isLostNewest(SegmentFile segment) {
        return segment.kind() == Kind.MISSING && segment.dataEnd() == SegmentFile.UNKNOWN_END;
    }

    /** Whether zeros after a last frame of which something is left prove that nothing followed. */
    private boolean isEndKnown(SegmentFile segment, ByteRange range, long end, CopyContents copy)
            throws IOException {
        if (isLostNewest(segment)
                || range.start() <= view.unreadOffset(segment.id())
                || end > segment.lengthBytes()
                || (end == segment.lengthBytes() && copy.endsWithEntry)) {
            return false;
        }
        try (FrameSearch own = view.lookInto(segment.id())) {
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

    private void read(SegmentCopy copy, ByteBuffer bytes, long offset) throws IOException {
        try (DeviceFile file = backups.orElseThrow().open(copy)) {
            file.read(bytes, offset);
        }
        if (bytes.hasRemaining()) {
            throw new IOException(copy.file() + " was truncated during the repair");
        }
    }
}
