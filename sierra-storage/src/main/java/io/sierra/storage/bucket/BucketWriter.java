package io.sierra.storage.bucket;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.SegmentAllocator.Shortage;
import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.DurationCounts;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.internal.BackPressureCounts.Cause;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the log of a bucket, segment after segment: gathers frames, writes and syncs them
 * together, and begins the next segment when one has ended. After a failed write or sync nobody
 * knows what the disk has, and nothing more is written.
 *
 * <p>All methods belong to the bucket's thread except where they say otherwise.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class BucketWriter implements AutoCloseable {
    /** Most sealed indexes that may wait in memory for their files. */
    private static final int MAX_PENDING_SEALS = 4;

    /**
     * Divisor of the longest frame that gives the limit for all entries that wait for a quorum:
     * they are carried from segment to segment. The rest is for frames that end the wait, such as
     * promises. A partition without waiting entries may still add one that is longer than its
     * share, up to {@link #WAITING_QUARTERS}.
     */
    private static final int WAITING_PART = 2;

    /** Quarters of the longest frame, see {@link #WAITING_PART}. */
    private static final int WAITING_QUARTERS = 3;

    /**
     * Divisor of the longest frame: room that waiting entries always have, split among partitions.
     */
    private static final int SHARED_PART = 8;

    /** Most indexes that are in memory: those that wait, and that of the open segment. */
    static final int MAX_INDEXES = MAX_PENDING_SEALS + 1;

    /** Reason that is there with the class: a literal needs memory when it is first used. */
    private static final String SOME_ERROR = "internal error";

    private static final Logger LOG = LoggerFactory.getLogger(BucketWriter.class);

    private final int bucketId;
    private final BucketFiles files;
    private final Collection<PartitionLog> logs;
    private Runnable onDurable = () -> {};
    private Erasures erasures = Erasures.NONE;
    private final BucketIndex index;
    private final SpareSegment spare;
    private final FrameEncoder encoder = new FrameEncoder();
    private final Deque<OpenSegment> openSegments = new ArrayDeque<>();
    @Published private volatile SegmentWriter segmentWriter;

    /** Length of all unconfirmed entries. */
    private long unconfirmedBytes;

    /** Most bytes that a frame can have. */
    private final long longest;

    /** End of the log when a frame last said that all of it is durable; 0 if none has. */
    private long notedEnd;

    /**
     * Whether the open segment has ended and the next one could not be begun. Nothing may be added
     * to the old one: the next one may be on disk with a checkpoint that does not know of it.
     */
    private boolean rollingOver;

    /** Reason why that failed, logged once; null unless the last attempt failed. */
    @Published private volatile @Nullable Shortage noNewSegment;

    /** Reason why the open segment cannot end: the indexes of those before it cannot be written. */
    @Published private volatile @Nullable String indexingFailure;

    @Published private volatile @Nullable String failure;
    private Cause lastBackPressureCause = Cause.UNCOMMITTED;
    private final Counter syncs = new Counter();
    private final DurationCounts syncTimes = new DurationCounts();
    private final Counter writtenBytes = new Counter();

    /** A segment that still gets index entries; the newest one also gets frames. */
    private static final class OpenSegment {
        /** Index of its last part. */
        OpenIndex index;

        /** Events in the parts before, as far as they were added since the start. */
        long earlierEvents;

        long dataEnd;
        int unconfirmedEntries;

        OpenSegment(OpenIndex index) {
            this.index = index;
        }
    }

    /**
     * Continues the log after what recovery has found.
     *
     * @param logs of the bucket's partitions
     * @param openIndex of the last segment
     * @param segmentWriter at the end of that segment
     * @param notedEnd end of the log if a frame says that it is durable, else 0
     */
    BucketWriter(
            int bucketId,
            BucketFiles files,
            Collection<PartitionLog> logs,
            BucketIndex index,
            OpenIndex openIndex,
            SegmentWriter segmentWriter,
            SpareSegment spare,
            long notedEnd) {
        this.bucketId = bucketId;
        this.files = files;
        this.logs = logs;
        this.index = index;
        this.segmentWriter = segmentWriter;
        this.spare = spare;
        this.notedEnd = notedEnd;
        OpenSegment open = new OpenSegment(openIndex);
        for (PartitionLog log : logs) {
            open.unconfirmedEntries += log.unconfirmed().size();
            unconfirmedBytes += log.unconfirmedBytes();
        }
        openSegments.addLast(open);
        this.longest = BucketStore.maxTransactionBytes(files.segmentSizeBytes(), logs.size());
    }

    /**
     * Sets an action that runs when a roll-over has made everything durable. The action confirms
     * the entries that this suffices for: the next segment begins after them.
     */
    void onDurable(Runnable action) {
        onDurable = action;
    }

    /** Sets the confirmed erasures, whose events are not carried from segment to segment. */
    void carryWithout(Erasures confirmed) {
        erasures = confirmed;
    }

    /**
     * Does the same as {@link #makeRoom} for an append that is to wait for a quorum. Entries of
     * leaders on other nodes may take more room, since those leaders wait for this node too.
     */
    @Nullable Failure makeRoomForAppend(PartitionLog log, int lengthBytes) throws IOException {
        return mayWait(log, lengthBytes, 0, longest / BucketStore.REPLICATED_PART)
                ? makeRoom(lengthBytes)
                : backPressure(Cause.UNCOMMITTED);
    }

    /**
     * Whether an entry of another node's log may wait here for a quorum. An entry that a lone node
     * has made may need all the room.
     *
     * @param replacedBytes length of the waiting entries that it replaces
     */
    boolean mayWait(PartitionLog log, int lengthBytes, long replacedBytes) {
        return unconfirmedBytes == replacedBytes
                || mayWait(log, lengthBytes, replacedBytes, longest / WAITING_PART);
    }

    /** Keeps a partition without a quorum, maybe for ever, from stopping those that have one. */
    private boolean mayWait(PartitionLog log, int lengthBytes, long replacedBytes, long limit) {
        long all = unconfirmedBytes - replacedBytes + lengthBytes;
        if (all <= limit) {
            return true;
        }
        long own = log.unconfirmedBytes() - replacedBytes;
        return own + lengthBytes <= longest / SHARED_PART / logs.size()
                || (own == 0 && all <= longest / 4 * WAITING_QUARTERS);
    }

    /** Makes sure that the open segment can take so many bytes; null if it can. */
    @Nullable Failure makeRoom(int lengthBytes) throws IOException {
        requireLockForBatch(); // from here on zeros may be written far ahead
        if (segmentWriter.isBatchFull(lengthBytes) && !write()) {
            return refusal(segmentWriter.shortage());
        }
        long needed = lengthBytes + FrameEncoder.lengthOfEmpty(); // no file may end with an entry
        if (rollingOver
                || noNewSegment != null
                || !segmentWriter.fits(needed)
                || (isPartFull() && !hasRoomForPart())
                || isSpareBetter(needed)) {
            Failure refusal = rollOver(needed);
            if (refusal != null) {
                return refusal;
            }
        } else if (isPartFull()) {
            Failure refusal = endPart();
            if (refusal != null) {
                return refusal;
            }
        }
        if (isSpareWanted()) {
            spare.prepare(expectedLengthBytes(), segmentWriter.addedBytes());
        }
        boolean hasRoom =
                (spare.isReady() || segmentWriter.leavesRoomForVotes(needed))
                        && segmentWriter.allocate(needed);
        return hasRoom ? null : refusal(segmentWriter.shortage());
    }

    /**
     * Does the same for a promise, or for the entry that begins a leadership. On a full disk it
     * gets the room that appends have left in the open segment.
     */
    @Nullable Failure makeRoomForVote(int lengthBytes) throws IOException {
        Failure refusal = makeRoom(lengthBytes);
        long needed = lengthBytes + FrameEncoder.lengthOfEmpty();
        boolean isLeft =
                refusal != null
                        && !rollingOver
                        && !segmentWriter.isBatchFull(lengthBytes)
                        && segmentWriter.fits(needed)
                        && segmentWriter.allocateForVote(needed);
        return isLeft ? null : refusal;
    }

    /** Does the same as {@link #makeRoom} for an entry that may use the reserve of a full disk. */
    @Nullable Failure makeRoomInReserve(int lengthBytes, Reserve reserve) throws IOException {
        Failure refusal = makeRoom(lengthBytes);
        if (!(refusal instanceof Failure.DiskFull) || segmentWriter.isBatchFull(lengthBytes)) {
            return refusal;
        }
        long needed = lengthBytes + FrameEncoder.lengthOfEmpty();
        if (rollingOver || !segmentWriter.fits(needed)) {
            refusal = rollOver(needed, /* givesBackRoom= */ false, reserve);
            if (refusal != null) {
                return refusal;
            }
        }
        return segmentWriter.allocateInReserve(needed, reserve) ? null : diskFull();
    }

    private boolean isSpareWanted() {
        SegmentLengths lengths = files.lengths();
        return segmentWriter.addedBytes() > lengths.spareAfterBytes()
                || addedEvents() > lengths.segmentEvents() / 2;
    }

    /** Events of the open segment, without those in parts from before the start. */
    private long addedEvents() {
        return openSegments.getLast().earlierEvents + openIndex().eventCount();
    }

    private boolean isPartFull() {
        return openIndex().itemCount() >= files.lengths().maxEvents();
    }

    /** Whether the segment may go on. Not after damage: a start has to come across that again. */
    private boolean hasRoomForPart() {
        return openIndex().part().number() + 1 < files.lengths().maxParts() && isWhole();
    }

    private OpenIndex openIndex() {
        return openSegments.getLast().index;
    }

    /** Expected length of the open segment, if further events are as long as those in it. */
    private long expectedLengthBytes() {
        long eventBytes = segmentWriter.stagedEnd() / Math.max(1, addedEvents());
        long events = Math.min(files.lengths().segmentEvents(), Integer.MAX_VALUE);
        return Math.min(eventBytes * events, files.segmentSizeBytes());
    }

    /** Whether the open segment has to grow as it is written, and the next one would not. */
    private boolean isSpareBetter(long neededBytes) {
        return spare.isReady() && !segmentWriter.isAllocated(neededBytes) && !tooManySealsPending();
    }

    /** Has the index of the open segment written so far, with a bookmark for the next start. */
    private @Nullable Failure endPart() throws IOException {
        Failure refusal = makeAllDurable();
        if (refusal != null) {
            return refusal;
        }
        sealConfirmedSegments();
        OpenSegment open = openSegments.getLast();
        assert segmentWriter.durableEnd() == segmentWriter.stagedEnd()
                : "a bookmark follows durable frames";
        open.earlierEvents += open.index.eventCount();
        open.index = index.cut(open.index, PartitionLog.bookmark(segmentWriter.writtenEnd(), logs));
        return null;
    }

    /** Prepares the end of an index: all staged entries become durable. Null if it may end. */
    private @Nullable Failure makeAllDurable() throws IOException {
        if (tooManySealsPending()) {
            return whileSealsArePending();
        }
        indexingFailure = null;
        if (!write()) {
            return refusal(segmentWriter.shortage());
        }
        sync();
        onDurable.run();
        return null;
    }

    /**
     * Ends the open segment and begins the next. Staged entries become durable in the old one
     * first: a segment that has a successor is complete. Entries that are still unconfirmed are
     * written to the new one once more.
     *
     * @param neededBytes room that the next one must have
     */
    private @Nullable Failure rollOver(long neededBytes) throws IOException {
        return rollOver(neededBytes, /* givesBackRoom= */ false, /* reserve= */ null);
    }

    private @Nullable Failure rollOver(
            long neededBytes, boolean givesBackRoom, @Nullable Reserve reserve) throws IOException {
        Failure refusal = makeAllDurable();
        if (refusal != null) {
            return refusal;
        }
        checkFilesInPlace(); // the next one would pass this check
        SegmentWriter ended = segmentWriter;
        assert ended.durableEnd() == ended.stagedEnd() : "a segment with a successor is complete";
        CarriedEntries carried = CarriedEntries.read(files, ended.segment(), logs, erasures);
        List<Checkpoint.Position> positions = PartitionLog.positions(logs);
        long headEnd =
                SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(positions.size());
        if (headEnd + carried.lengthBytes() + neededBytes > files.segmentSizeBytes()) {
            return backPressure(Cause.UNCOMMITTED); // a quorum makes room
        }
        SegmentId next = ended.segment().next();
        Shortage shortage = shortageOfSegment(reserve, carried.lengthBytes());
        if (shortage != null) {
            return noNewSegment(shortage, "not enough disk space");
        }
        rollingOver = true;
        try {
            segmentWriter =
                    files.create(
                            next,
                            ended.writtenEnd(),
                            positions,
                            carried.lengthBytes(),
                            spare,
                            ended.batch(),
                            reserve);
        } catch (IOException e) {
            Shortage found = Shortage.of(e, files.device(), SegmentAllocator.STEP_BYTES);
            return noNewSegment(found, e.toString());
        }
        noteNewSegment();
        spare.retry();
        ended.close(givesBackRoom);
        if (givesBackRoom) {
            files.mappings().invalidate(ended.segment().dataFile());
        }
        notedEnd = segmentWriter.writtenEnd();
        openSegments.getLast().dataEnd = ended.writtenEnd();
        openSegments.getLast().unconfirmedEntries -= carried.count();
        openSegments.addLast(new OpenSegment(index.beginSegment(next.segmentNumber())));
        openSegments.getLast().unconfirmedEntries = carried.count();
        if (carried.lengthBytes() > 0 && !carried.writeTo(segmentWriter)) {
            return refusal(segmentWriter.shortage());
        }
        sealConfirmedSegments();
        return null;
    }

    /** Logs the reason once, not for each refused append. */
    private Failure noNewSegment(Shortage shortage, String reason) {
        if (!shortage.equals(noNewSegment)) {
            LOG.warn(
                    "bucket {}: cannot create a new segment: {}; appends are rejected until it can"
                            + " be created",
                    bucketId,
                    reason);
            noNewSegment = shortage;
        }
        return refusal(shortage);
    }

    private void noteNewSegment() {
        rollingOver = false;
        if (noNewSegment != null) {
            if (segmentWriter.shortage() == null) {
                LOG.info("bucket {}: disk space is available again; accepting appends", bucketId);
            }
            noNewSegment = null;
        }
    }

    /**
     * Ends the open segment, if there is room for the next one in the reserve at least. Without
     * room nothing is tried: appends would be refused from then on, for which this segment may have
     * room.
     *
     * @return the reason why it cannot end yet; null if it has ended
     */
    @Nullable String endOpenSegment() throws IOException {
        Shortage shortage = shortageOfSegment(Reserve.DELETION, unconfirmedBytes);
        Failure refusal =
                shortage == null
                        ? rollOver(
                                /* neededBytes= */ 0, /* givesBackRoom= */ false, Reserve.DELETION)
                        : refusal(shortage);
        return refusal == null ? null : refusal.toString();
    }

    /**
     * Does the same for a segment that may be far from full, and gives back the room that it has
     * not used. Returns whether it has ended.
     */
    boolean endQuietSegment() throws IOException {
        if (shortageOfSegment(Reserve.DELETION, unconfirmedBytes) != null) {
            return false;
        }
        noteDurableEnd();
        boolean isToCut = mayBeCut() && segmentWriter.stagedEnd() == notedEnd;
        return rollOver(/* neededBytes= */ 0, isToCut, Reserve.DELETION) == null;
    }

    private Failure backPressure(Cause cause) {
        lastBackPressureCause = cause;
        return new Failure.MailboxFull(bucketId);
    }

    /** Returns the cause of the latest {@link Failure.MailboxFull} that this writer returned. */
    Cause lastBackPressureCause() {
        return lastBackPressureCause;
    }

    private boolean tooManySealsPending() {
        return index.pendingSeals() >= MAX_PENDING_SEALS;
    }

    /** Refusal while indexes wait: there is room soon, or when the cause of a failure is gone. */
    private Failure whileSealsArePending() {
        String failed = index.sealingError();
        if (failed == null) {
            return backPressure(Cause.INDEXING);
        }
        indexingFailure = failed;
        return shortageOfSegment() instanceof Shortage.DiskFull
                ? diskFull()
                : new Failure.IndexingFailed(bucketId, failed);
    }

    /** Returns null if the spare file, the disk or the given reserve has room for a new segment. */
    private @Nullable Shortage shortageOfSegment(@Nullable Reserve reserve, long carriedBytes) {
        Shortage shortage = spare.isReady() ? null : shortageOfSegment();
        boolean isInReserve =
                reserve != null
                        && shortage instanceof Shortage.DiskFull
                        && reserve.allows(
                                diskFull().usableBytes(),
                                carriedBytes + SegmentAllocator.STEP_BYTES);
        return isInReserve ? null : shortage;
    }

    private @Nullable Shortage shortageOfSegment() {
        try {
            return files.hasRoomForSegment() ? null : new Shortage.DiskFull();
        } catch (IOException e) {
            return new Shortage.Refused("cannot determine the free disk space: " + e);
        }
    }

    /**
     * The answer to an append for which there was no room. A null shortage means that there is room
     * again: the client may try again.
     */
    private Failure refusal(@Nullable Shortage shortage) {
        return shortage instanceof Shortage.Refused(String reason)
                ? new Failure.AllocationFailed(bucketId, reason)
                : diskFull();
    }

    /** A buffer with room for so many bytes, whose place is that of {@link #stamp}. */
    ByteBuffer reserve(int lengthBytes) {
        return segmentWriter.reserve(lengthBytes);
    }

    /** Stamp of the next frame, with its place and its partition's watermark. */
    FrameStamp stamp(long watermark) {
        return new FrameStamp(
                segmentWriter.segment(),
                segmentWriter.stagedEnd(),
                segmentWriter.durableEnd(),
                watermark);
    }

    /** Notes that the frame just put into the buffer has an entry to be confirmed. */
    void noteUnconfirmed(int lengthBytes) {
        openSegments.getLast().unconfirmedEntries++;
        unconfirmedBytes += lengthBytes;
    }

    /** Drops an entry that is no longer part of its log: no index will ever know it. */
    void drop(UnconfirmedEntry entry) {
        openSegmentOf(entry.segmentNumber()).unconfirmedEntries--;
        unconfirmedBytes -= entry.lengthBytes();
        assert unconfirmedBytes >= 0 : "dropped twice";
    }

    /** Confirms an entry: the indexes know it from now on. */
    void confirm(UnconfirmedEntry entry, int partitionId) {
        OpenSegment holder = openSegmentOf(entry.segmentNumber());
        entry.addTo(holder.index, partitionId);
        holder.unconfirmedEntries--;
        unconfirmedBytes -= entry.lengthBytes();
        assert holder.unconfirmedEntries >= 0 && unconfirmedBytes >= 0 : "confirmed twice";
    }

    /**
     * Writes the staged entries. After an error the bucket takes no more writes.
     *
     * @return false if there is no room for them: they stay staged, see {@link SegmentWriter#write}
     */
    boolean write() throws IOException {
        requireWorking();
        requireLockForBatch();
        long before = segmentWriter.writtenEnd();
        boolean hasWaited = waitsForRoom();
        boolean isWritten;
        try {
            isWritten = segmentWriter.write();
        } catch (IOException e) {
            fail(e);
            throw e;
        }
        writtenBytes.add(segmentWriter.writtenEnd() - before);
        if (hasWaited && isWritten) {
            sync(); // a segment may begin with it, see sealConfirmedSegments
        }
        return isWritten;
    }

    /** Whether staged entries wait for room on the disk. Any thread. */
    boolean waitsForRoom() {
        return segmentWriter.waitsForRoom();
    }

    /** Makes the written entries durable. After an error the bucket takes no more writes. */
    void sync() throws IOException {
        requireWorking();
        if (segmentWriter.durableEnd() == segmentWriter.writtenEnd()) {
            return;
        }
        long start = System.nanoTime();
        try {
            segmentWriter.sync();
            syncs.add(1);
            syncTimes.record(System.nanoTime() - start);
        } catch (IOException e) {
            fail(e);
            throw e;
        }
        requireLock(); // before anybody hears that this is stored
    }

    /** Does the same as {@link #requireLock} once for a batch, unless that has to wait. */
    private void requireLockForBatch() throws IOException {
        boolean isBatchBegun = segmentWriter.stagedEnd() > segmentWriter.writtenEnd();
        if (!isBatchBegun || waitsForRoom()) {
            requireLock();
        }
    }

    /** Checks that no other process has the store. If one has, the bucket takes no more writes. */
    private void requireLock() throws IOException {
        try {
            files.device().requireLock();
        } catch (IOException e) {
            fail(e);
            throw e;
        }
    }

    /**
     * Checks that the segment is still where it was opened, and nobody else's. After an error the
     * bucket takes no more writes.
     */
    void checkFilesInPlace() throws IOException {
        requireWorking();
        requireLock();
        try {
            segmentWriter.checkFilesInPlace();
        } catch (IOException e) {
            fail(e);
            throw e;
        }
    }

    private OpenSegment openSegmentOf(int segmentNumber) {
        for (OpenSegment open : openSegments) {
            if (open.index.segmentNumber() == segmentNumber) {
                return open;
            }
        }
        throw new IllegalStateException("segment " + segmentNumber + " is sealed already");
    }

    /** Has indexes written for ended segments whose entries are all confirmed. */
    void sealConfirmedSegments() {
        if (waitsForRoom()) {
            return; // an index says that the next segment has begun, with all that it begins with
        }
        while (openSegments.size() > 1 && openSegments.getFirst().unconfirmedEntries == 0) {
            OpenSegment sealed = openSegments.removeFirst();
            assert sealed.dataEnd > 0 : "a segment is sealed after its end";
            index.seal(sealed.index, sealed.dataEnd);
        }
    }

    /** Writes the durable end into the log, see {@link BucketStore#noteDurableEnd}. */
    void noteDurableEnd() throws IOException {
        if (failure != null || rollingOver) {
            return;
        }
        List<ReplicaState> states =
                logs.stream().map(PartitionLog::unnotedWatermark).filter(Objects::nonNull).toList();
        if (segmentWriter.writtenEnd() == notedEnd && states.isEmpty()) {
            return;
        }
        boolean isWritten = write();
        sync();
        int length =
                (int)
                        (states.isEmpty()
                                ? FrameEncoder.lengthOfEmpty()
                                : FrameEncoder.lengthOfReplicas(states));
        if (!isWritten || !segmentWriter.fits(length) || !segmentWriter.allocate(length)) {
            return;
        }
        ByteBuffer buffer = segmentWriter.reserve(length);
        if (states.isEmpty()) {
            encoder.encodeDurableEnd(buffer, stamp(/* watermark= */ 0));
        } else {
            encoder.encodeReplicas(buffer, stamp(/* watermark= */ 0), states);
        }
        if (write()) {
            sync();
            logs.forEach(PartitionLog::onWatermarkNoted);
            notedEnd = segmentWriter.writtenEnd();
        }
    }

    /** Fails after an error: a later sync would not write the pages that a failed one left. */
    private void requireWorking() throws IOException {
        if (failure != null) {
            throw new IOException("bucket %d has failed: %s".formatted(bucketId, failure));
        }
    }

    /** Ends all writing: nobody knows what the disk has, or what is half-way there. */
    void fail(Throwable e) {
        if (failure == null) {
            failure = SOME_ERROR; // first of all: there may be no memory for more
            failure = e.toString();
            LOG.error("bucket {} rejects writes until the server is restarted", bucketId, e);
        }
    }

    private Failure.DiskFull diskFull() {
        try {
            return new Failure.DiskFull(files.device().usableBytes());
        } catch (IOException e) {
            return new Failure.DiskFull(0);
        }
    }

    /** Reason why nothing more is written until the bucket is opened again, or null. Any thread. */
    @Nullable String failure() {
        return failure;
    }

    /** Number of segments in the bucket. Any thread. */
    int segments() {
        return segmentWriter.segment().segmentNumber() + 1;
    }

    /** Exclusive end of the frames in the open segment. Any thread. */
    long writtenEnd() {
        return segmentWriter.writtenEnd();
    }

    /** Number of syncs of the log. Any thread. */
    long syncs() {
        return syncs.get();
    }

    /** Durations of these syncs. Any thread. */
    DurationCounts syncTimes() {
        return syncTimes;
    }

    /** Number of bytes written. Any thread. */
    long writtenBytes() {
        return writtenBytes.get();
    }

    /** Reason why appends are refused for now, or null. Any thread. */
    @Nullable String readOnlyReason() {
        Shortage shortage = noNewSegment != null ? noNewSegment : segmentWriter.shortage();
        if (shortage != null) {
            return shortage instanceof Shortage.Refused(String reason) ? reason : "disk full";
        }
        String failed = indexingFailure;
        return failed != null && tooManySealsPending() ? failed : null;
    }

    /**
     * Makes everything durable, notes that in the log and closes the files. The next start reads
     * the last part of the open segment, so one longer than {@link SegmentLengths#sealAtCloseBytes}
     * is sealed. Allocated and unused room is given back.
     */
    @Override
    public void close() throws IOException {
        try {
            if (failure == null) {
                write();
                sync();
                noteDurableEnd();
                sealForNextStart();
            }
        } finally {
            spare.close();
            segmentWriter.close(/* givesBackRoom= */ mayBeCut());
        }
    }

    /** Whether nothing is damaged. Damage stays as it is, for repair and for each start to find. */
    private boolean isWhole() {
        return failure == null
                && !rollingOver
                && logs.stream().allMatch(log -> log.damage() == null);
    }

    /**
     * Whether the open segment's file may be cut after its last frame. That must be a durable end,
     * not an entry, and a full disk may lack room for one.
     */
    private boolean mayBeCut() {
        return isWhole() && segmentWriter.writtenEnd() == notedEnd;
    }

    private void sealForNextStart() throws IOException {
        SegmentId ended = segmentWriter.segment();
        long end = segmentWriter.writtenEnd();
        if (!mayBeCut() || end <= files.lengths().sealAtCloseBytes()) {
            return;
        }
        Failure refusal = rollOver(/* neededBytes= */ 0);
        if (refusal == null) {
            files.giveBackRoom(ended, end);
        } else {
            LOG.info(
                    "bucket {}: cannot seal the open segment, so the next startup will take longer:"
                            + " {}",
                    bucketId,
                    refusal);
        }
    }
}
