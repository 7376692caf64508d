package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.MemoryPrefetchList;
import io.sierra.storage.io.CompressedFrameDecoder;
import io.sierra.storage.io.CompressedSegmentReader;
import io.sierra.storage.io.ExtentTable;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.PagePreloader;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.read.DataFileCache.DataFile;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameDirectory;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a bucket's frames, and a view of the current event with tombstones applied. It
 * keeps the current segment mapped until it is closed or leaves the segment. Not thread-safe.
 */
public final class FrameCursor implements EventView, AutoCloseable {
    private static final int PREFETCH_BATCH = 16;

    /** Bytes prefetched of each frame: its header and a short event. */
    static final int TOUCHED_BYTES = 256;

    private static final byte[] ERASED_NAME =
            Tombstone.ERASED_NAME.getBytes(StandardCharsets.UTF_8);

    private final DataFileCache files;
    private final TombstoneSet erasures;
    private final LongConsumer onCorruptFrame;
    private final ArchivedFrameAvailability archived;
    private final boolean isWriter;

    /** The read's watermark: trims at or above this sequence are ignored. */
    private long watermark = Long.MAX_VALUE;

    /** See {@link ScanRange#startMillis}. */
    private long startMillis = ScanRange.NO_START;

    private MappingCache.@Nullable Lease lease;
    private @Nullable FrameReader frame;

    private boolean isLarge;

    /** The directory of the current frame, once an event of a large frame has been selected. */
    private @Nullable FrameDirectory directory;

    /** True if the segment is in cold storage, where every request is slow. */
    private boolean isInArchive;

    /** The result of the last {@link #moveToHeader}; null after {@link #close}. */
    private @Nullable FrameReader lastFrame;

    private boolean isSequential;
    private boolean readsBackwards;

    /** The page loader of the current segment. */
    private @Nullable PagePreloader pages;

    /** The extent table of the current segment, if its file is packed. */
    private @Nullable ExtentTable pieces;

    /** Index of the packed file's extent that the frame reader currently wraps. */
    private int piece;

    /** The reader of the current segment, if its file is compressed. */
    private @Nullable CompressedSegmentReader compressed;

    /**
     * File offset of the event whose tombstone state is cached, or -1. Callers query an event
     * several times, and must get consistent answers even if it is erased in between.
     */
    private long resolvedOffset = -1;

    private boolean resolvedErased;
    private boolean resolvedExpired;

    /** Stores the prefetched bytes, so that the JIT compiler cannot eliminate the reads. */
    @SuppressWarnings("unused")
    private int touched;

    /**
     * Creates a cursor, which has no position until {@link #moveTo}.
     *
     * @param erasures tombstones, which hide events that may still be in the files
     * @param onCorruptFrame receives the {@link FrameLocation} of each corrupt frame
     * @param isWriter true for the bucket thread, which must not wait for cold storage
     */
    FrameCursor(
            DataFileCache files,
            TombstoneSet erasures,
            LongConsumer onCorruptFrame,
            ArchivedFrameAvailability archived,
            boolean isWriter) {
        this.files = files;
        this.erasures = erasures;
        this.onCorruptFrame = onCorruptFrame;
        this.archived = archived;
        this.isWriter = isWriter;
    }

    /** Makes the cursor ignore trims at or above a partition's watermark. */
    FrameCursor asOf(long partitionWatermark) {
        watermark = partitionWatermark;
        return this;
    }

    /** Makes the cursor ignore deliverable trims at or after a consumer's start. */
    FrameCursor since(long millis) {
        startMillis = millis;
        return this;
    }

    /** Turns read-ahead on or off. Read-ahead suits a caller that visits most pages in order. */
    public void setSequential(boolean sequential, boolean isBackwards) {
        if (sequential == isSequential && isBackwards == readsBackwards) {
            return;
        }
        isSequential = sequential;
        readsBackwards = isBackwards;
        if (frame != null) {
            choosePageLoader(frame);
        }
    }

    /**
     * Moves before the first event of the frame at a {@link FrameLocation}. If the cursor is
     * already on that frame, it keeps its current event.
     *
     * @throws CorruptSegmentException if the frame is corrupt
     */
    public FrameReader moveTo(long location) throws IOException {
        FrameReader reader = moveToUnlessCompacted(location);
        if (reader == null) {
            throw new IOException(
                    "%s: the frame at offset %d has expired"
                            .formatted(
                                    files.of(FrameLocation.segmentNumber(location)).description(),
                                    FrameLocation.fileOffset(location)));
        }
        return reader;
    }

    /**
     * Like {@link #moveTo(long)}, for a location from a possibly stale index. Returns null if
     * compaction has merged the frame into an expired range that starts elsewhere.
     */
    public @Nullable FrameReader moveToUnlessCompacted(long location) throws IOException {
        FrameReader reader = moveToHeader(location);
        if (reader != null) {
            verifyFrame();
        }
        return reader;
    }

    /**
     * Like {@link #moveToUnlessCompacted}, for a caller that reads only the header, or the events
     * that it selects through this cursor. In a large transaction, the other events are not read.
     */
    public @Nullable FrameReader moveToHeader(long location) throws IOException {
        if (isWriter) {
            archived.requireAvailableLocally(location);
        }
        try {
            FrameReader reader =
                    moveTo(
                            FrameLocation.segmentNumber(location),
                            FrameLocation.fileOffset(location));
            isLarge = reader != null && LargeFrameCache.isLarge(reader);
            if (reader != null && !isLarge) {
                reader.verifyBody();
            }
            boolean isPacked = pieces != null || compressed != null;
            lastFrame =
                    reader == null || (isPacked && reader.kind() == FrameKind.FILLER)
                            ? null
                            : reader;
            return lastFrame;
        } catch (CorruptSegmentException e) {
            throw reported(e, location);
        } catch (NoSuchFileException | StorageUnavailableException e) {
            onCorruptFrame.accept(location);
            throw e;
        }
    }

    @Nullable FrameReader lastFrame() {
        return lastFrame;
    }

    /** Verifies the whole current frame, so that the caller can iterate over its events. */
    public void verifyFrame() throws CorruptSegmentException {
        try {
            frame().verifyBody();
        } catch (CorruptSegmentException e) {
            throw reported(e, location());
        }
    }

    /** Moves to the event at a zero-based index of the current frame. */
    public void moveToEvent(int index) throws IOException {
        try {
            FrameDirectory events = directoryOrVerify();
            if (events == null) {
                frame().moveToEvent(index);
            } else {
                events.moveToEvent(frame(), index);
            }
        } catch (CorruptSegmentException e) {
            throw reported(e, location());
        }
    }

    /** Moves to the current frame's event with a stream version; returns false if there is none. */
    public boolean moveToVersion(StreamId streamId, long version, boolean isBackwards)
            throws IOException {
        byte[] stream = streamId.utf8();
        return find(
                () -> FrameDirectory.keyOfVersion(stream, version),
                event -> event.streamVersion() == version && event.hasStreamId(stream),
                isBackwards);
    }

    /** Like {@link #moveToVersion}, for a version that the index locates in the current frame. */
    void moveToIndexedVersion(StreamId streamId, long version, boolean isBackwards)
            throws IOException {
        if (!moveToVersion(streamId, version, isBackwards)) {
            throw new IOException(
                    "%s: the index points to offset %d for version %d of stream %s, but the event is not at that offset: run 'sierradb verify' to check for corruption"
                            .formatted(description(), frame().fileOffset(), version, streamId));
        }
    }

    /** Moves to the current frame's event with an id; returns false if there is none. */
    boolean moveToId(EventId id) throws IOException {
        long high = id.mostSignificantBits();
        long low = id.leastSignificantBits();
        return find(
                () -> FrameDirectory.keyOfId(high, low),
                event ->
                        event.eventIdMostSignificantBits() == high
                                && event.eventIdLeastSignificantBits() == low,
                /* isBackwards= */ false);
    }

    /** Searches the frame's directory, or else its events, circularly from the current event. */
    private boolean find(LongSupplier key, Predicate<FrameReader> isWanted, boolean isBackwards)
            throws IOException {
        FrameReader reader = frame();
        try {
            FrameDirectory events = directoryOrVerify();
            if (events != null) {
                return events.find(reader, key.getAsLong(), isWanted);
            }
        } catch (CorruptSegmentException e) {
            throw reported(e, location());
        }
        int count = reader.eventCount();
        for (int i = 0; i < count; i++) {
            int next = reader.eventIndex() + (isBackwards ? -1 : 1);
            reader.moveToEvent(next < 0 ? count - 1 : next == count ? 0 : next);
            if (isWanted.test(reader)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the current frame's directory. If there is none, verifies the whole frame. */
    private @Nullable FrameDirectory directoryOrVerify() throws IOException {
        if (!isLarge) {
            return null; // verified by the move to its header
        }
        if (directory == null) {
            directory = LargeFrameCache.SHARED.directoryOf(frame());
        }
        if (directory == null) {
            frame().verifyBody();
        }
        return directory;
    }

    private long location() {
        return FrameLocation.pack(frame().segment().segmentNumber(), frame().fileOffset());
    }

    private CorruptSegmentException reported(CorruptSegmentException corruption, long location) {
        close(); // or the next move to this location would skip verification
        onCorruptFrame.accept(location);
        return corruption;
    }

    private @Nullable FrameReader moveTo(int segmentNumber, long fileOffset) throws IOException {
        FrameReader reader = frame;
        if (reader == null || reader.segment().segmentNumber() != segmentNumber) {
            reader = openSegment(segmentNumber);
        } else if (reader.fileOffset() == fileOffset) {
            return reader;
        } else if (Objects.requireNonNull(lease).isOutdated()) {
            reader = openSegment(segmentNumber); // the old file may contain erased data
        }

        long mappedBytes = mappedBytes();
        try {
            return moveInSegment(reader, fileOffset);
        } catch (CorruptSegmentException e) {
            return moveInGrownFile(segmentNumber, fileOffset, mappedBytes, e);
        }
    }

    private @Nullable FrameReader moveInSegment(FrameReader reader, long fileOffset)
            throws IOException {
        directory = null;
        if (compressed != null) {
            return moveInCompressed(reader, compressed, fileOffset) ? reader : null;
        }
        if (!moveToPiece(reader, fileOffset)) {
            return null;
        }
        reader.moveToHeader(fileOffset);
        return reader;
    }

    /** Returns false only if a verified frame proves that compaction has removed the offset. */
    private boolean moveInCompressed(
            FrameReader reader, CompressedSegmentReader file, long fileOffset) throws IOException {
        long start;
        try {
            start = moveToCovering(reader, file, fileOffset);
        } catch (StorageUnavailableException | CorruptSegmentException e) {
            throw e;
        } catch (IOException e) {
            throw new CorruptSegmentException(
                    "%s: cannot read the frame at offset %d: %s"
                            .formatted(reader.fileName(), fileOffset, e.getMessage()));
        }

        if (start != fileOffset
                && reader.kind() != FrameKind.GONE
                && reader.kind() != FrameKind.FILLER) {
            throw new CorruptSegmentException(
                    reader.fileName(), fileOffset, "start of the frame", fileOffset, start);
        }
        return start == fileOffset;
    }

    /** Moves the reader to the frame that covers an offset, and returns the start of that frame. */
    private long moveToCovering(FrameReader reader, CompressedSegmentReader file, long fileOffset)
            throws IOException {
        CompressedSegmentReader.Group group = file.groupAt(fileOffset);
        if (group == null) {
            throw new IOException("the table of the compressed file is corrupt");
        }
        if (group.isVerbatim()) {
            MemorySegment mapped = Objects.requireNonNull(lease).segment();
            if (group.storedEnd() > mapped.byteSize()) {
                throw new IOException("the file was truncated");
            }
            reader.wrapExtent(
                    mapped.asSlice(group.storedStart(), group.storedEnd() - group.storedStart()),
                    group.start());
            reader.moveToHeader(group.start());
            return group.start();
        }
        CompressedFrameDecoder.Frame decoded = file.frameAt(group, fileOffset);
        if (decoded == null) {
            throw new IOException("its compressed record is corrupt");
        }
        reader.moveToUnverified(
                reader.segment(), decoded.bytes(), decoded.start()); // already verified
        return decoded.start();
    }

    /** Selects the extent that holds an offset; returns false if the packed file omits it. */
    private boolean moveToPiece(FrameReader reader, long fileOffset) {
        ExtentTable table = pieces;
        if (table == null) {
            return true;
        }
        int wanted = table.extentIndexAt(fileOffset);
        if (wanted >= 0
                && fileOffset - table.logicalStartOf(wanted)
                        >= table.physicalEndOf(wanted) - table.physicalStartOf(wanted)) {
            return false;
        }
        if (wanted != piece && wanted >= 0) {
            MemorySegment file = Objects.requireNonNull(lease).segment();
            long position = table.physicalStartOf(wanted);
            reader.wrapExtent(
                    file.asSlice(position, table.physicalEndOf(wanted) - position),
                    table.logicalStartOf(wanted));
            piece = wanted;
        }
        return true;
    }

    /** Returns true if the event at an indexed location has expired. Moves the cursor. */
    boolean isExpiredAt(long location, StreamId streamId, long version) throws IOException {
        FrameReader event = moveToHeader(location);
        return event == null
                || event.kind() == FrameKind.GONE
                || (moveToVersion(streamId, version, /* isBackwards= */ false) && isExpired());
    }

    /** Reads the frames at {@code locations[first..end)} from the local disk concurrently. */
    void request(long[] locations, int first, int end) {
        MappedPageGuard.throwPendingError(); // do not swallow an error of the index lookup
        try (FramePrefetcher frames = new FramePrefetcher(files, new MemoryPrefetchList())) {
            MappedPageGuard.read(() -> {
                for (int i = first; i < end; i++) {
                    boolean isRepeated = i > first && locations[i] == locations[i - 1];
                    if (!isRepeated
                            && !archived.isArchived(FrameLocation.segmentNumber(locations[i]))) {
                        frames.add(locations[i]);
                    }
                }
                frames.load();
                return null;
            });
        } catch (IOException _) {
            return; // moving to the frame will report the error
        }
    }

    /**
     * Prefetches the start of the upcoming frames in one segment, so that their cache misses
     * overlap. Call before each move; it acts on every {@value #PREFETCH_BATCH}th call. Avoids a
     * {@link MemoryPrefetchList}, which each scan would have to allocate, since all ranges are
     * equally long.
     *
     * @param next index of the next frame among the first {@code count} of {@code locations}
     */
    void touch(long[] locations, int next, int count) throws IOException {
        int end = Math.min(next + PREFETCH_BATCH, count);
        if (next % PREFETCH_BATCH != 0 || end - next < 2) {
            return;
        }
        int segmentNumber = FrameLocation.segmentNumber(locations[next]);
        if (frame == null || frame.segment().segmentNumber() != segmentNumber) {
            var _ = moveToHeader(locations[next]);
        }
        if (isInArchive || pieces != null || compressed != null) {
            return;
        }
        MemorySegment data = Objects.requireNonNull(lease).segment();
        MappedPageGuard.throwPendingError(); // do not swallow an error of the index lookup
        try {
            touched =
                    sumOfLines(
                            data,
                            locations,
                            next,
                            endOfResident(segmentNumber, locations, next, end));
            MappedPageGuard.throwPendingError();
        } catch (InternalError _) {
            return; // moving to the unreadable frame will report it
        }
    }

    /** Returns the index of the first frame that is in another segment or not in memory. */
    private int endOfResident(int segmentNumber, long[] locations, int next, int end) {
        for (int i = next; i < end; i++) {
            long start = FrameLocation.fileOffset(locations[i]);
            if (FrameLocation.segmentNumber(locations[i]) != segmentNumber
                    || !Objects.requireNonNull(pages)
                            .checkOrStartFetch(start, start + TOUCHED_BYTES)) {
                return i;
            }
        }
        return end;
    }

    private static int sumOfLines(MemorySegment data, long[] locations, int next, int end) {
        int sum = 0;
        for (int line = 0; line < TOUCHED_BYTES; line += MemoryPrefetchList.CACHE_LINE_BYTES) {
            for (int i = next; i < end; i++) {
                long fileOffset = FrameLocation.fileOffset(locations[i]) + line;
                if (fileOffset < data.byteSize()) {
                    sum += data.get(ValueLayout.JAVA_BYTE, fileOffset);
                }
            }
        }
        return sum;
    }

    /** Remaps the segment and retries, because the open segment may have grown past the mapping. */
    private @Nullable FrameReader moveInGrownFile(
            int segmentNumber, long fileOffset, long mappedBefore, CorruptSegmentException failure)
            throws IOException {
        FrameReader reader = openSegment(segmentNumber);
        if (mappedBytes() == mappedBefore) {
            throw failure;
        }
        return moveInSegment(reader, fileOffset);
    }

    private long mappedBytes() {
        MappingCache.Lease held = lease;
        return held == null ? 0 : held.segment().byteSize();
    }

    private FrameReader openSegment(int segmentNumber) throws IOException {
        close();
        isInArchive = archived.isArchived(segmentNumber);
        if (isInArchive) {
            ReaderPoolGuard.requireDedicatedThread();
        }
        DataFile file = files.of(segmentNumber);
        MappingCache.Lease newLease = file.mapped().acquire();
        FrameReader reader =
                new FrameReader(file.segment(), file.description(), newLease.segment());
        lease = newLease;
        choosePageLoader(reader);
        pieces = newLease.extentTable();
        piece = -1;
        resolvedOffset = -1;
        frame = reader;
        return reader;
    }

    private void choosePageLoader(FrameReader reader) {
        PagePreloader random = Objects.requireNonNull(lease).pagePreloader();
        if (isInArchive) {
            pages = random.forColdStorage(readsBackwards);
        } else {
            pages = isSequential ? random.forSequentialScan(readsBackwards) : random;
        }
        reader.setPagePreloader(pages);
        compressed = lease.compressedReader(pages);
    }

    /** Releases the current segment. The cursor can still be moved afterwards. */
    @Override
    public void close() {
        MappingCache.Lease held = lease;
        if (held != null) {
            held.close();
        }
        lease = null;
        directory = null;
        compressed = null;
        frame = null;
        lastFrame = null;
    }

    public FrameReader frame() {
        FrameReader reader = frame;
        if (reader == null) {
            throw new IllegalStateException("the cursor is not positioned on a frame");
        }
        return reader;
    }

    /** Returns true if the current frame's file has been replaced since. */
    public boolean isOutdated() {
        return Objects.requireNonNull(lease).isOutdated();
    }

    /** Returns the name of the current segment's file, for use in messages. */
    String description() {
        return files.of(frame().segment().segmentNumber()).description();
    }

    @Override
    public long eventIdMostSignificantBits() {
        return frame().eventIdMostSignificantBits();
    }

    @Override
    public long eventIdLeastSignificantBits() {
        return frame().eventIdLeastSignificantBits();
    }

    @Override
    public long partitionKeyMostSignificantBits() {
        return frame().partitionKeyMostSignificantBits();
    }

    @Override
    public long partitionKeyLeastSignificantBits() {
        return frame().partitionKeyLeastSignificantBits();
    }

    @Override
    public int partitionId() {
        return frame().partitionId();
    }

    @Override
    public long transactionIdMostSignificantBits() {
        return frame().transactionIdMostSignificantBits();
    }

    @Override
    public long transactionIdLeastSignificantBits() {
        return frame().transactionIdLeastSignificantBits();
    }

    @Override
    public long partitionSequence() {
        return frame().partitionSequence();
    }

    @Override
    public long streamVersion() {
        return frame().streamVersion();
    }

    @Override
    public long timestampNanos() {
        return frame().timestampNanos();
    }

    @Override
    public int streamIdLengthBytes() {
        return frame().streamIdLengthBytes();
    }

    @Override
    public boolean isErased() {
        resolveTombstones();
        return resolvedErased;
    }

    /** Returns true if the current event has expired, and must not be shown to readers. */
    public boolean isExpired() {
        resolveTombstones();
        return resolvedExpired;
    }

    private void resolveTombstones() {
        FrameReader event = frame();
        long position = event.eventFileOffset();
        if (position != resolvedOffset) {
            resolvedExpired =
                    event.isExpired() || erasures.isExpired(event, watermark, startMillis);
            resolvedErased = resolvedExpired || event.isErased() || erasures.isErased(event);
            resolvedOffset = position;
        }
    }

    @Override
    public byte[] storedName() {
        return frame().nameBytes();
    }

    @Override
    public int nameLengthBytes() {
        return isErased() ? ERASED_NAME.length : frame().nameLengthBytes();
    }

    @Override
    public int metadataLengthBytes() {
        return isErased() ? 0 : frame().metadataLengthBytes();
    }

    @Override
    public int payloadLengthBytes() {
        return isErased() ? 0 : frame().payloadLengthBytes();
    }

    @Override
    public void copyStreamId(ByteBuffer target) {
        frame().copyStreamId(target);
    }

    @Override
    public void copyStreamId(byte[] target, int offset) {
        frame().copyStreamId(target, offset);
    }

    @Override
    public void copyName(ByteBuffer target) {
        if (isErased()) {
            target.put(ERASED_NAME);
        } else {
            frame().copyName(target);
        }
    }

    @Override
    public void copyName(byte[] target, int offset) {
        if (isErased()) {
            System.arraycopy(ERASED_NAME, 0, target, offset, ERASED_NAME.length);
        } else {
            frame().copyName(target, offset);
        }
    }

    @Override
    public void copyMetadata(ByteBuffer target) {
        if (!isErased()) {
            frame().copyMetadata(target);
        }
    }

    @Override
    public void copyMetadata(byte[] target, int offset) {
        if (!isErased()) {
            frame().copyMetadata(target, offset);
        }
    }

    @Override
    public void copyPayload(ByteBuffer target) {
        if (!isErased()) {
            frame().copyPayload(target);
        }
    }

    @Override
    public void copyPayload(byte[] target, int offset) {
        if (!isErased()) {
            frame().copyPayload(target, offset);
        }
    }

    @Override
    public StoredBytes keepMetadata() {
        return isErased() ? StoredBytes.of(new byte[0]) : keep(frame().metadata());
    }

    @Override
    public StoredBytes keepPayload() {
        return isErased() ? StoredBytes.of(new byte[0]) : keep(frame().payload());
    }

    /** Retains the body of the current frame, which compaction must not have shortened. */
    public StoredBytes keepBody() {
        return keep(frame().bodyView());
    }

    private StoredBytes keep(MemorySegment bytes) {
        if (compressed != null && !bytes.isNative()) {
            return StoredBytes.of(bytes.toArray(ValueLayout.JAVA_BYTE));
        }
        return new MappedBytes(Objects.requireNonNull(lease).duplicate(), bytes);
    }
}
