package io.sierra.storage.read;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.TouchList;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.PackedTable;
import io.sierra.storage.read.DataFileCache.DataFile;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Goes from frame to frame of one bucket and shows their events. Keeps the segment it stands in
 * mapped until it is closed or moves to another one. For one read on one thread.
 */
public final class FrameCursor implements EventView, AutoCloseable {
    private static final int TOUCHED_AT_ONCE = 16;

    /** Length read of each frame: its header and a short event. */
    static final int TOUCHED_BYTES = 256;

    private static final byte[] ERASED_NAME = Erasure.ERASED_NAME.getBytes(StandardCharsets.UTF_8);

    private final DataFileCache files;
    private final Erasures erasures;
    private final LongConsumer onDamagedFrame;
    private final ArchivedFrames archived;
    private final boolean isOfWriter;

    /** Trims at or above this sequence are ignored. */
    private long watermark = Long.MAX_VALUE;

    private MappingCache.@Nullable Lease lease;
    private @Nullable FrameReader frame;

    /** Whether the segment is archived, so that no page may be read before it is fetched. */
    private boolean isInArchive;

    /** Pieces of the segment's file if it is packed. */
    private @Nullable PackedTable pieces;

    /** Number of the piece that the reader has. */
    private int piece;

    /**
     * Place of the event that was last judged; -1 if none was. Whoever shows an event asks several
     * times, and must get one answer though it may be erased meanwhile.
     */
    private long judgedPlace = -1;

    private boolean isJudgedErased;
    private boolean isJudgedExpired;

    /** Result that is not used; without it, nothing would have to be read. */
    @SuppressWarnings("unused")
    private int touched;

    /**
     * A cursor over the frames of a bucket. It stands nowhere until {@link #moveTo}.
     *
     * @param erasures whose events nobody gets to see, though they may be in the files
     * @param onDamagedFrame is told the {@link FrameLocation} of a frame that is not as written
     * @param isOfWriter whether it is for the bucket's thread, which waits for no archived frame
     */
    FrameCursor(
            DataFileCache files,
            Erasures erasures,
            LongConsumer onDamagedFrame,
            ArchivedFrames archived,
            boolean isOfWriter) {
        this.files = files;
        this.erasures = erasures;
        this.onDamagedFrame = onDamagedFrame;
        this.archived = archived;
        this.isOfWriter = isOfWriter;
    }

    /** Shows one partition as of a watermark: a later trim does not hide events. */
    FrameCursor asOf(long partitionWatermark) {
        watermark = partitionWatermark;
        return this;
    }

    /**
     * Moves before the first event of the frame at this {@link FrameLocation}; stays where it is,
     * event included, if it stands there already.
     *
     * @throws CorruptSegmentException if the frame is not as written
     */
    public FrameReader moveTo(long location) throws IOException {
        FrameReader reader = moveToUnlessGone(location);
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
     * The same for a place from an index, which may be older than the segment's file.
     *
     * @return null if the frame has expired, and is part of a run that begins elsewhere
     */
    public @Nullable FrameReader moveToUnlessGone(long location) throws IOException {
        if (isOfWriter) {
            archived.requireAtHand(location);
        }
        try {
            FrameReader reader =
                    moveTo(
                            FrameLocation.segmentNumber(location),
                            FrameLocation.fileOffset(location));
            return reader == null || (pieces != null && reader.kind() == FrameKind.FILLER)
                    ? null
                    : reader;
        } catch (CorruptSegmentException e) {
            close(); // else the next move to the same place would do nothing
            onDamagedFrame.accept(location);
            throw e;
        }
    }

    private @Nullable FrameReader moveTo(int segmentNumber, long fileOffset) throws IOException {
        FrameReader reader = frame;
        if (reader == null || reader.segment().segmentNumber() != segmentNumber) {
            reader = openSegment(segmentNumber);
        } else if (reader.fileOffset() == fileOffset) {
            return reader;
        } else if (Objects.requireNonNull(lease).isOutdated()) {
            reader = openSegment(segmentNumber); // the old file may have what is erased since
        }
        if (!moveToPiece(reader, fileOffset)) {
            return null;
        }
        long mappedBytes = mappedBytes();
        try {
            reader.moveTo(fileOffset);
            return reader;
        } catch (CorruptSegmentException e) {
            return moveInGrownFile(segmentNumber, fileOffset, mappedBytes, e);
        }
    }

    /** Returns false, and does not move, if a packed file leaves the place out. */
    private boolean moveToPiece(FrameReader reader, long fileOffset) {
        PackedTable table = pieces;
        if (table == null) {
            return true;
        }
        int wanted = table.pieceAt(fileOffset);
        if (wanted >= 0
                && fileOffset - table.startOf(wanted)
                        >= table.endOf(wanted) - table.placeOf(wanted)) {
            return false;
        }
        if (wanted != piece && wanted >= 0) {
            MemorySegment file = Objects.requireNonNull(lease).segment();
            long place = table.placeOf(wanted);
            reader.wrapPiece(
                    file.asSlice(place, table.endOf(wanted) - place), table.startOf(wanted));
            piece = wanted;
        }
        return true;
    }

    /**
     * Whether an event has expired. The cursor stands anywhere afterwards.
     *
     * @param location that the index has for it
     */
    boolean isExpiredAt(long location, StreamId streamId, long version) throws IOException {
        FrameReader event = moveToUnlessGone(location);
        if (event == null || event.kind() == FrameKind.GONE) {
            return true;
        }
        event.rewindEvents();
        while (event.nextEvent()) {
            if (event.streamVersion() == version && event.hasStreamId(streamId.utf8())) {
                return isExpired();
            }
        }
        return false;
    }

    /**
     * Reads the beginnings of the next frames in the segment of the first of them. The processor
     * then waits for the memory of all of them at once and not at each {@link #moveTo}: first for
     * one cache line of each, then for the next one of each. To be called before each move; acts at
     * every {@value #TOUCHED_AT_ONCE}th. Uses no {@link TouchList}: it would be made for each scan,
     * and all places are of one length.
     *
     * @param locations of frames that will be moved to, {@code count} of them
     * @param next index of the next one
     */
    void touch(long[] locations, int next, int count) throws IOException {
        int end = Math.min(next + TOUCHED_AT_ONCE, count);
        if (next % TOUCHED_AT_ONCE != 0 || end - next < 2) {
            return;
        }
        int segmentNumber = FrameLocation.segmentNumber(locations[next]);
        if (frame == null || frame.segment().segmentNumber() != segmentNumber) {
            var _ = moveToUnlessGone(locations[next]);
        }
        if (isInArchive) {
            return;
        }
        MemorySegment data = Objects.requireNonNull(lease).segment();
        MappedPages.throwPendingError(); // of the look-up of the locations
        try {
            touched = sumOfLines(data, segmentNumber, locations, next, end);
            MappedPages.throwPendingError();
        } catch (InternalError _) {
            return; // the move to the unreadable frame reports it
        }
    }

    private static int sumOfLines(
            MemorySegment data, int segmentNumber, long[] locations, int next, int end) {
        int sum = 0;
        for (int line = 0; line < TOUCHED_BYTES; line += TouchList.CACHE_LINE_BYTES) {
            for (int i = next; i < end; i++) {
                long fileOffset = FrameLocation.fileOffset(locations[i]) + line;
                boolean isHere = FrameLocation.segmentNumber(locations[i]) == segmentNumber;
                if (isHere && fileOffset < data.byteSize()) {
                    sum += data.get(ValueLayout.JAVA_BYTE, fileOffset);
                }
            }
        }
        return sum;
    }

    /** Maps the segment again: the open one grows, and the frame may be after the old end. */
    private @Nullable FrameReader moveInGrownFile(
            int segmentNumber, long fileOffset, long mappedBefore, CorruptSegmentException failure)
            throws IOException {
        FrameReader reader = openSegment(segmentNumber);
        if (mappedBytes() == mappedBefore) {
            throw failure;
        }
        if (!moveToPiece(reader, fileOffset)) {
            return null;
        }
        reader.moveTo(fileOffset);
        return reader;
    }

    private long mappedBytes() {
        MappingCache.Lease held = lease;
        return held == null ? 0 : held.segment().byteSize();
    }

    private FrameReader openSegment(int segmentNumber) throws IOException {
        close();
        isInArchive = archived.areIn(segmentNumber);
        if (isInArchive) {
            SharedThreads.requireNone();
        }
        DataFile file = files.of(segmentNumber);
        MappingCache.Lease newLease = file.mapped().acquire();
        FrameReader reader =
                new FrameReader(file.segment(), file.description(), newLease.segment());
        lease = newLease;
        if (isInArchive) {
            reader.fetchFrom(newLease.slowPages());
        }
        pieces = newLease.pieces();
        piece = -1;
        judgedPlace = -1;
        frame = reader;
        return reader;
    }

    /** Releases the segment. The cursor may move again. */
    @Override
    public void close() {
        MappingCache.Lease held = lease;
        if (held != null) {
            held.close();
        }
        lease = null;
        frame = null;
    }

    public FrameReader frame() {
        FrameReader reader = frame;
        if (reader == null) {
            throw new IllegalStateException("the cursor stands nowhere");
        }
        return reader;
    }

    /** The segment that it stands in, for people. */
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
        judge();
        return isJudgedErased;
    }

    /** Whether the event has expired: nobody may see it. */
    public boolean isExpired() {
        judge();
        return isJudgedExpired;
    }

    private void judge() {
        FrameReader event = frame();
        long place = event.eventFileOffset();
        if (place != judgedPlace) {
            isJudgedExpired = event.isExpired() || erasures.expire(event, watermark);
            isJudgedErased = isJudgedExpired || event.isErased() || erasures.erase(event);
            judgedPlace = place;
        }
    }

    @Override
    public byte[] storedName() {
        byte[] name = new byte[frame().nameLengthBytes()];
        frame().copyName(name, 0);
        return name;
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

    private StoredBytes keep(MemorySegment bytes) {
        return new MappedBytes(Objects.requireNonNull(lease).share(), bytes);
    }
}
