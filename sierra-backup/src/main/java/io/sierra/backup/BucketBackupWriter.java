package io.sierra.backup;

import io.sierra.backup.BackupEventSink.LastEvent;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.EventBackup.Event;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.Sha256;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.GoneFramePlanner;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PackedSegmentFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SaltGenerator;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SegmentVerifier;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes the events of a network backup into the target as the segments that a standalone server
 * would have written for one bucket. It continues from the previous backup: that backup's last
 * segment is copied and extended under a new name, and its earlier segments are reused unchanged.
 */
final class BucketBackupWriter implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 20;

    /** Segment bytes budgeted per stream version in a GONE frame; a version uses half of this. */
    private static final int BYTES_PER_VERSION = 64;

    private final BackupTarget target;
    private final StoreMetadata store;
    private final int bucketId;
    private final long createdAtNanos;
    private final BackupListener listener;
    private final SegmentCopier copier;
    private final FrameEncoder encoder = new FrameEncoder();
    private final SaltGenerator salts = new SaltGenerator(new SecureRandom());

    /** The tombstones among the new events. */
    private TombstoneSet tombstones = new TombstoneSet();

    /** The same tombstones, split into ranges of sequences. */
    private final List<Tombstone> coveredRanges = new ArrayList<>();

    /** The number of earlier segments that were not yet searched for last events. */
    private int unsearchedCopies;

    private final List<SegmentCopy> copies;

    private final Map<Integer, Position> positions = new TreeMap<>();
    private final Map<Integer, LastEvent> lastEvents = new HashMap<>();
    private SegmentId segment;
    private long fileOffset;
    private int eventCount;
    private ByteBuffer batch = newBatch(BATCH_BYTES);
    private int copiedFiles;
    private long copiedBytes;

    /** The segment that is being written, or null until there is something new to write. */
    private @Nullable DeviceFile file;

    private boolean hasExpiries;

    /** True if the current segment has frames that stand in for expired or lost events. */
    private boolean hasHoles;

    /** Creates a writer that continues {@code earlier}, the previous backup's segments. */
    BucketBackupWriter(
            BackupTarget target,
            StoreMetadata store,
            int bucketId,
            List<SegmentCopy> earlier,
            long nowMillis,
            BackupListener listener)
            throws IOException {
        this.target = target;
        this.store = store;
        this.bucketId = bucketId;
        this.createdAtNanos = TimeUnit.MILLISECONDS.toNanos(nowMillis);
        this.listener = listener;
        this.copier = new SegmentCopier(_ -> {});
        this.copies = new ArrayList<>(earlier);
        this.segment = segment(earlier.isEmpty() ? 0 : earlier.getLast().segmentNumber());
        if (!earlier.isEmpty()) {
            readEnd(earlier);
        }
    }

    private SegmentId segment(int number) {
        return new SegmentId(bucketId, number, SegmentId.saltOf(store.storeId()));
    }

    private static ByteBuffer newBatch(int lengthBytes) {
        return ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Finds each partition's end position. */
    private void readEnd(List<SegmentCopy> earlier) throws IOException {
        int first = earlier.size() - 1;
        while (first > 0 && !earlier.get(first).corruptions().isEmpty()) {
            first--;
        }
        for (SegmentCopy copy : earlier.subList(first, earlier.size())) {
            read(copy, /* isLast= */ true);
        }
        fileOffset = earlier.getLast().lengthBytes();
        unsearchedCopies = earlier.size() - 1;
    }

    /**
     * Seals a corrupt last segment, whose lost end a server would take for a torn write. Partitions
     * that have lost their last entries continue at their ends in the manifest.
     */
    void sealIfCorrupt(BackupPositions ends) throws IOException {
        if (copies.isEmpty() || copies.getLast().corruptions().isEmpty()) {
            return;
        }
        for (int id : store.partitioning().partitionsOf(bucketId)) {
            long lost = ends.endSequenceOf(id) - endOf(id);
            if (lost > 0) {
                advancePosition(
                        id,
                        salts.next(),
                        positionOf(id).lastLogIndex() + lost,
                        ends.endSequenceOf(id));
            }
        }
        long dataEnd = fileOffset;
        segment = segment.next();
        create(dataEnd);
        rollSegment(); // indexing a sealed checkpoint reveals the loss
    }

    private void read(SegmentCopy copy, boolean isLast) throws IOException {
        Map<Integer, LastEvent> found = new HashMap<>();
        SegmentId id = segment(copy.segmentNumber());
        boolean isIntact = copy.corruptions().isEmpty();
        try (FrameWalk frames =
                isIntact
                        ? target.walkFrames(copy, id)
                        : target.walkFramesAllowingTruncation(copy, id)) {
            while (isIntact ? frames.next() : frames.nextValid()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption != null) {
                    throw new CorruptBackupTargetException(
                            corruption.problem()
                                    + ": the backup target is corrupt: run a backup that verifies"
                                    + " checksums");
                }
                FrameReader frame = frames.frame();
                if (isLast && frame.kind() == FrameKind.CHECKPOINT) {
                    frame.checkpoint().forEach(end -> positions.put(end.partitionId(), end));
                } else if (frame.kind().isLogEntry()) {
                    if (frame.kind().hasEvents()) {
                        found.put(frame.partitionId(), lastEventIn(frame));
                    }
                    if (isLast) {
                        eventCount += frame.eventCount();
                        advancePosition(
                                frame.partitionId(),
                                frame.digest(),
                                frame.lastLogIndex(),
                                frame.endSequence());
                    }
                }
            }
        }
        found.forEach(lastEvents::putIfAbsent);
    }

    /** Finds each partition's last readable event in segments that this writer replaces. */
    void salvageLastEvents(List<SegmentCopy> replaced) throws IOException {
        for (SegmentCopy copy : replaced) {
            if (target.device().exists(copy.file())) {
                try (FrameWalk frames =
                        target.walkFramesAllowingTruncation(copy, segment(copy.segmentNumber()))) {
                    while (frames.nextValid()) {
                        if (frames.frame().kind().hasEvents()) {
                            lastEvents.put(
                                    frames.frame().partitionId(), lastEventIn(frames.frame()));
                        }
                    }
                }
            }
        }
    }

    private static LastEvent lastEventIn(FrameReader frame) {
        long high = 0;
        long low = 0;
        while (frame.nextEvent()) {
            high = frame.eventIdMostSignificantBits();
            low = frame.eventIdLeastSignificantBits();
        }
        return new LastEvent(frame.endSequence() - 1, new EventId(high, low));
    }

    private void advancePosition(int partitionId, int digest, long logIndex, long endSequence) {
        positions.put(
                partitionId,
                Position.committed(
                        partitionId, digest, logIndex, BucketStore.ALONE_TERM, endSequence));
    }

    private Position positionOf(int partitionId) {
        return positions.getOrDefault(partitionId, Position.empty(partitionId));
    }

    /** Returns the sequence after the partition's last event in this backup. */
    long endOf(int partitionId) {
        return positionOf(partitionId).nextSequence();
    }

    /** Returns the partition's last event, or null if there is none. */
    @Nullable LastEvent lastEventOf(int partitionId) throws IOException {
        while (unsearchedCopies > 0
                && endOf(partitionId) > 0
                && !lastEvents.containsKey(partitionId)) {
            read(copies.get(--unsearchedCopies), /* isLast= */ false);
        }
        return lastEvents.get(partitionId);
    }

    /** Appends the events of one transaction to their partition. */
    void add(int partitionId, List<Event> transaction, long[] timestampsNanos) throws IOException {
        List<NewEvent> events = new ArrayList<>(transaction.size());
        EventId[] ids = new EventId[transaction.size()];
        long[] versions = new long[ids.length];
        BitSet erased = new BitSet();
        for (int i = 0; i < ids.length; i++) {
            Event event = transaction.get(i);
            events.add(event.event());
            ids[i] = event.id();
            versions[i] = event.streamVersion();
            erased.set(i, event.isErased());
        }
        if (transaction.getFirst().sequence() != endOf(partitionId)) {
            throw new CorruptBackupTargetException(
                    "the deltas do not continue partition %d at sequence %d"
                            .formatted(partitionId, endOf(partitionId)));
        }
        int length = Math.toIntExact(FrameEncoder.lengthOf(events));
        prepareFrame(length);
        Position before = positionOf(partitionId);
        UUID transactionId = transaction.getFirst().transactionId();
        LogEntry entry =
                new LogEntry(
                        FrameKind.EVENTS,
                        partitionId,
                        events.size(),
                        before.lastLogIndex() + 1,
                        BucketStore.ALONE_TERM,
                        before.nextSequence(),
                        before.digest(),
                        transactionId.getMostSignificantBits(),
                        transactionId.getLeastSignificantBits(),
                        transaction.getFirst().partitionKey(),
                        salts.next());

        int digest =
                encoder.encodeEvents(
                        batch,
                        new FrameStamp(segment, fileOffset, fileOffset, before.nextSequence()),
                        entry,
                        events,
                        ids,
                        versions,
                        timestampsNanos,
                        erased);
        recordTombstone(partitionId, transaction.getFirst(), /* coversTrimmed= */ false);
        lastEvents.put(partitionId, LastEvent.of(transaction));
        advancePosition(
                partitionId, digest, entry.logIndex(), before.nextSequence() + transaction.size());
        fileOffset += length;
        eventCount += events.size();
        listener.onBytesRead(length);
    }

    /** Appends a GONE or LOST frame for the expired or lost events up to {@code endSequence}. */
    void addHole(
            FrameKind kind, int partitionId, long endSequence, List<LostEntries.Versions> versions)
            throws IOException {
        Position before = positionOf(partitionId);
        int maxVersions = (int) (store.segmentSizeBytes() / BYTES_PER_VERSION);
        if (versions.size() > maxVersions) { // split; each version took at least one sequence
            List<LostEntries.Versions> first = versions.subList(0, maxVersions);
            addHole(kind, partitionId, before.nextSequence() + countOf(first), first);
            addHole(kind, partitionId, endSequence, versions.subList(maxVersions, versions.size()));
            return;
        }
        long logIndex = before.lastLogIndex() + 1;
        LostEntries run =
                new LostEntries(
                        partitionId,
                        logIndex,
                        logIndex,
                        BucketStore.ALONE_TERM,
                        before.nextSequence(),
                        endSequence,
                        before.digest(),
                        /* digest= */ salts.next(),
                        versions);
        int length = Math.toIntExact(run.lengthBytes());
        prepareFrame(length);
        FrameStamp stamp = new FrameStamp(segment, fileOffset, fileOffset, before.nextSequence());
        if (kind == FrameKind.LOST) {
            recordLossInHeader(run);
        }
        encoder.encodeGapMarker(kind, batch, stamp, run, length);
        advancePosition(partitionId, run.digest(), logIndex, endSequence);
        fileOffset += length;
        eventCount += 1 + countOf(versions); // the number of index entries
        hasHoles = true;
    }

    private static int countOf(List<LostEntries.Versions> versions) {
        return versions.stream().mapToInt(LostEntries.Versions::count).sum();
    }

    /** A repair relies on the header to find LOST frames, and to bound the loss of such a frame. */
    private void recordLossInHeader(LostEntries lost) throws IOException {
        write();
        DeviceFile open = Objects.requireNonNull(file);
        SegmentHeader header = SegmentHeader.read(open, segment);
        SegmentHeader changed =
                SequenceJump.isJumpMarker(lost.firstSequence(), lost.endSequence(), lost.versions())
                        ? header.withSkippedSequences(lost.lostCount())
                        : header.withLossAcceptedAt(createdAtNanos, lost.lostCount());
        open.write(changed.encode(), 0);
    }

    /** Reserves space for a frame in the batch, rolling to a new segment if necessary. */
    private void prepareFrame(int lengthBytes) throws IOException {
        if (file == null) {
            open();
        }
        if (fileOffset + lengthBytes + FrameEncoder.lengthOfEmptyFrame() > store.segmentSizeBytes()
                || eventCount >= SegmentSizeThresholds.DEFAULT.maxEventsPerSegment()
                || hasTooManyTombstones()) {
            rollSegment();
        }
        ensureBatchCapacity(lengthBytes);
    }

    /** Applies a tombstone without the events before it, which may include trims. */
    void addLaterTombstone(int partitionId, Event tombstone) throws IOException {
        if (hasTooManyTombstones()) {
            prepareFrame(0);
        }
        recordTombstone(partitionId, tombstone, /* coversTrimmed= */ true);
    }

    /** Records the transaction if it is a tombstone, since earlier segments may hold its events. */
    private void recordTombstone(int partitionId, Event first, boolean coversTrimmed)
            throws IOException {
        if (Tombstone.isTombstone(partitionId, first.partitionKey(), first.event())) {
            Tombstone tombstone =
                    Tombstone.parse(
                            partitionId,
                            first.streamVersion(),
                            segment.segmentNumber(),
                            /* timeNanos= */ 0,
                            first.event().payload());
            if (tombstone != null) {
                if (coversTrimmed) {
                    tombstone =
                            TombstonePayload.extendToRequestedRange(
                                    tombstone, first.event().payload());
                }
                tombstones.add(tombstone);
                coveredRanges.addAll(
                        tombstone.splitByStream().isEmpty()
                                ? List.of(tombstone)
                                : tombstone.splitByStream());
                hasExpiries |= tombstone.expiry() != null;
            }
        }
    }

    /** Rewrites the segment copies that contain events which the tombstones erase or expire. */
    private void applyTombstones(boolean isLastSealed) throws IOException {
        // Forgetting a stream is safe: a GONE frame then records a version that is not its last.
        Map<StreamKey, Long> highest =
                new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true) {
                    @Override
                    protected boolean removeEldestEntry(Map.Entry<StreamKey, Long> eldest) {
                        return size() > target.maxTombstones();
                    }
                };
        for (int i = copies.size() - 1; i >= 0 && !coveredRanges.isEmpty(); i--) {
            SegmentCopy copy = copies.get(i);
            if (!copy.corruptions().isEmpty()) {
                continue; // the server applies the tombstones after a repair
            }
            long[] starts = firstSequencesOf(copy);
            List<Tombstone> overlapping =
                    coveredRanges.stream()
                            .filter(range -> range.lastSequence() >= starts[range.partitionId()])
                            .toList();
            if (overlapping.isEmpty()) {
                continue;
            }
            coveredRanges.removeIf(range -> range.firstSequence() >= starts[range.partitionId()]);
            if (!mayHoldStreamsOf(overlapping, copy)) {
                continue;
            }
            SegmentId id = segment(copy.segmentNumber());
            SegmentEraser eraser =
                    new SegmentEraser(id, tombstones::isErased, /* isObsolete= */ _ -> false);
            if (hasExpiries) {
                collectExpiredVersions(copy, highest);
                eraser.withExpiry(
                        tombstones::isExpired,
                        new GoneFramePlanner(
                                        _ -> true,
                                        (high, low, version) ->
                                                version
                                                        >= highest.getOrDefault(
                                                                new StreamKey(high, low), version))
                                .useOffHeapMemory());
            }
            if (eraser.needsRewrite(target.open(copy), copy.lengthBytes())) {
                copies.set(
                        i,
                        compact(
                                copy,
                                id,
                                eraser,
                                /* packs= */ isLastSealed || i < copies.size() - 1));
            }
        }
        tombstones = new TombstoneSet();
        coveredRanges.clear();
    }

    /** Consults the copy's filter, or the preview of a restore. No filter can exclude a prefix. */
    private boolean mayHoldStreamsOf(List<Tombstone> ranges, SegmentCopy copy) throws IOException {
        if (ranges.stream().anyMatch(range -> range.expiry() instanceof Expiry.Prefix)) {
            return true;
        }
        if (target.isRestore()) {
            return target.preview().mayContainStreamsOf(segment(copy.segmentNumber()), ranges);
        }
        Optional<SegmentStreamHashSet> filter = SegmentStreamHashSet.load(target.device(), copy);
        if (filter.isEmpty()) {
            filter =
                    SegmentStreamHashSet.build(
                            segment(copy.segmentNumber()),
                            target.open(copy),
                            copy.lengthBytes(),
                            tombstones);
            filter.ifPresent(rebuilt -> rebuilt.save(target.device(), copy));
        }
        return filter.isEmpty()
                || ranges.stream().map(Tombstone::streamId).anyMatch(filter.get()::mayContain);
    }

    /** Returns the first sequence of each partition in a segment, indexed by partition. */
    private long[] firstSequencesOf(SegmentCopy copy) throws IOException {
        Optional<List<Position>> known =
                target.preview().checkpointOf(segment(copy.segmentNumber()));
        long[] starts = new long[store.partitionCount()];
        for (Position start :
                known.isPresent()
                        ? known.get()
                        : target.checkpointOf(copy, segment(copy.segmentNumber()))) {
            starts[start.partitionId()] = start.nextSequence();
        }
        return starts;
    }

    /** Updates each stream's highest expired version, the only one that GONE frames must record. */
    private void collectExpiredVersions(SegmentCopy copy, Map<StreamKey, Long> highest)
            throws IOException {
        try (FrameWalk frames = target.walkFrames(copy, segment(copy.segmentNumber()))) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                if (frame.kind() == FrameKind.GONE) {
                    frame.lostStreamVersions()
                            .forEach(named ->
                                    highest.merge(
                                            new StreamKey(named.keyHigh(), named.keyLow()),
                                            named.firstVersion(),
                                            Math::max));
                }
                while (frame.kind().hasEvents() && frame.nextEvent()) {
                    if (tombstones.isExpired(frame)) {
                        highest.merge(
                                StreamKey.of(frame.streamId(), frame.partitionId()),
                                frame.streamVersion(),
                                Math::max);
                    }
                }
            }
        }
    }

    /** Rewrites a segment copy without deleted data; {@code packs} also omits the gaps. */
    private SegmentCopy compact(SegmentCopy copy, SegmentId id, SegmentEraser eraser, boolean packs)
            throws IOException {
        eraser.rewrite(
                target.open(copy),
                copy.lengthBytes(),
                createdAtNanos,
                packs,
                target.device(),
                temporaryPath());
        String identity =
                BackupCut.identity(id, createdAtNanos, LogEnd.of(copy.lengthBytes(), List.of()));
        String plain = Backup.pathOf(target, id, identity);
        String name = packs ? plain.replace(".evts", BackupTarget.PACKED_SUFFIX) : plain;
        return publish(id, name, copy.lengthBytes());
    }

    /** Gives the temporary file its final name. */
    private SegmentCopy publish(SegmentId id, String name, long lengthBytes) throws IOException {
        Device device = target.device();
        if (target.isRestore()) {
            device.createDirectories(id.directory());
            device.rename(temporaryPath(), id.dataFile());
            device.syncDirectory(id.directory());
            return SegmentCopy.of(
                    id, id.dataFile(), lengthBytes, /* sha256= */ "", /* corruptions= */ List.of());
        }
        String sha256;
        try (DeviceFile written = device.openForReading(temporaryPath())) {
            sha256 = Sha256.of(written);
            copiedBytes += written.size();
        }
        SegmentCopy copy =
                SegmentCopy.of(id, name, lengthBytes, sha256, /* corruptions= */ List.of());
        // A device recognizes a packed file only by its final name.
        DeviceFile unpacked =
                PackedSegmentFile.wrapIfPacked(device.openForReading(temporaryPath()));
        SegmentStreamHashSet.build(id, unpacked, lengthBytes, TombstoneSet.NONE)
                .ifPresent(filter -> filter.save(device, copy));
        device.rename(temporaryPath(), name);
        copiedFiles++;
        return copy;
    }

    private String temporaryPath() throws IOException {
        return "%s/%010d%s"
                .formatted(
                        target.segmentsDirectory(bucketId),
                        segment.segmentNumber(),
                        AtomicFile.TEMPORARY_SUFFIX);
    }

    /** Starts writing: in a copy of the previous backup's last segment, or in a first segment. */
    private void open() throws IOException {
        if (copies.isEmpty()) {
            create(/* previousDataEnd= */ 0);
            return;
        }
        SegmentCopy last = copies.removeLast();
        String path = temporaryPath();
        try (DeviceFile source = target.open(last)) {
            copier.copy(source, last.lengthBytes(), target.device(), path);
        }
        file = target.device().open(path);
    }

    private void create(long previousDataEnd) throws IOException {
        String path = temporaryPath();
        target.device().delete(path);
        file = target.device().create(path);
        int checkpointLength = (int) FrameEncoder.lengthOfCheckpoint(positions.size());
        ensureBatchCapacity(SegmentHeader.LENGTH_BYTES + checkpointLength);
        batch.put(
                SegmentHeader.of(segment, store.storeId(), createdAtNanos, previousDataEnd)
                        .encode());
        encoder.encodeCheckpoint(
                batch,
                new FrameStamp(segment, SegmentHeader.LENGTH_BYTES, 0, 0),
                positions.values());
        fileOffset = SegmentHeader.LENGTH_BYTES + (long) checkpointLength;
        eventCount = 0;
        hasHoles = false;
    }

    /** Returns true if the segment must end, so that the tombstones can be applied and freed. */
    private boolean hasTooManyTombstones() {
        return tombstones.inMemoryCount() > target.maxTombstones() / store.bucketCount();
    }

    /** A store that trims its streams may have had less disk space than its deltas take. */
    private boolean needsSpaceOfDeletedEvents() throws IOException {
        Device device = target.device();
        long nextBytes = store.bucketCount() * store.segmentSizeBytes();
        return target.isRestore()
                && !coveredRanges.isEmpty()
                && BulkWritePolicy.of(device, store.segmentSizeBytes())
                                .decide(device.usableBytes(), nextBytes, /* canFreeSpace= */ true)
                        == BulkWritePolicy.Decision.WAIT;
    }

    private void rollSegment() throws IOException {
        long dataEnd = fileOffset;
        completeSegment();
        if (hasTooManyTombstones() || needsSpaceOfDeletedEvents()) {
            applyTombstones(/* isLastSealed= */ true);
        }
        segment = segment.next();
        create(dataEnd);
    }

    private void ensureBatchCapacity(int lengthBytes) throws IOException {
        if (batch.remaining() < lengthBytes) {
            write();
            if (batch.remaining() < lengthBytes) {
                batch = newBatch(lengthBytes);
            }
        }
    }

    /** Writes out the batch, which ends at {@link #fileOffset}. */
    private void write() throws IOException {
        DeviceFile open = file;
        if (open != null && batch.position() > 0) {
            long start = fileOffset - batch.position();
            open.write(batch.flip(), start);
            batch.clear();
        }
    }

    /** Syncs and verifies the current segment, then renames it to its final name. */
    private void completeSegment() throws IOException {
        DeviceFile open = file;
        if (open == null) {
            return;
        }
        write();
        open.sync();
        open.close();
        file = null;
        String path = temporaryPath();
        // A restore reads the frames again for the indexes.
        List<String> problems =
                target.isRestore()
                        ? List.of()
                        : SegmentVerifier.verify(
                                target.device(),
                                path,
                                segment,
                                target.device().describe(path),
                                fileOffset);
        if (!problems.isEmpty()) {
            throw new IOException(
                    "the data read back from the backup target differs from the data written: "
                            + problems);
        }
        LogEnd end = LogEnd.of(fileOffset, positions.values());
        String name =
                Backup.pathOf(target, segment, BackupCut.identity(segment, createdAtNanos, end));
        copies.add(publish(segment, name, fileOffset));
    }

    /** Completes the bucket and returns all its segments, which are then durable. */
    List<SegmentCopy> finish() throws IOException {
        if (copies.isEmpty() && file == null) {
            open(); // even an empty bucket has a segment
        }
        if (hasHoles || hasExpiries) {
            // Only a sealed segment can be packed, and its known end bounds a loss to corruption.
            rollSegment();
        }
        completeSegment();
        applyTombstones(/* isLastSealed= */ false);
        target.device().syncDirectory(target.segmentsDirectory(bucketId));
        return List.copyOf(copies);
    }

    int copiedFiles() {
        return copiedFiles;
    }

    long copiedBytes() {
        return copiedBytes;
    }

    /** Closes the file. {@link BackupPruner} removes an unfinished segment. */
    @Override
    public void close() throws IOException {
        DeviceFile open = file;
        if (open != null) {
            file = null;
            open.close();
        }
    }
}
