package io.sierra.storage.write;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BackPressureCounts.Cause;
import io.sierra.storage.write.SegmentPreallocator.Shortage;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a bucket's log: buffers frames, writes and syncs them in batches, and rolls to a new
 * segment when the open segment is full. After a failed write or sync the state of the disk is
 * unknown, so nothing more is written.
 *
 * <p>Methods must be called on the bucket thread, unless they are marked "Any thread".
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class BucketWriter implements AutoCloseable {
    /** Maximum number of sealed indexes that may wait in memory to be written to disk. */
    private static final int MAX_PENDING_SEALS = 4;

    /**
     * Tests raise the limit, because their small segments fill faster than a thread is scheduled.
     */
    private final int pendingSealLimit =
            Integer.getInteger("sierra.pendingSealLimit", MAX_PENDING_SEALS);

    /** Longest frame that recovery can read into a single buffer, in whole blocks. */
    private static final long MAX_RECOVERABLE_BYTES =
            Integer.MAX_VALUE - 2L * FileWindow.BLOCK_BYTES;

    /**
     * A replicated transaction is limited to the maximum frame size divided by this number, because
     * all uncommitted entries must fit when they are copied to a new segment.
     */
    private static final int REPLICATED_DIVISOR = 4;

    /**
     * Uncommitted entries are copied to each new segment, so their total size is limited to the
     * maximum frame size divided by this number. The remainder is left for frames that restore a
     * quorum, such as promises.
     */
    private static final int UNCOMMITTED_DIVISOR = 2;

    /**
     * Limit on uncommitted bytes for a partition with no other uncommitted entry, in quarters of
     * the maximum frame size.
     */
    private static final int SOLE_ENTRY_QUARTERS = 3;

    /** Partitions share 1/8 of the maximum frame size as a guaranteed uncommitted quota. */
    private static final int QUOTA_DIVISOR = 8;

    /** Maximum number of in-memory indexes: the pending seals plus the open segment's index. */
    public static final int MAX_INDEXES = MAX_PENDING_SEALS + 1;

    /** Allocated at class load, so that recording an {@link OutOfMemoryError} needs no memory. */
    private static final String INTERNAL_ERROR = "internal error";

    private static final Logger LOG = LoggerFactory.getLogger(BucketWriter.class);

    private final int bucketId;
    private final BucketFiles files;
    private final Collection<PartitionLog> logs;
    private Runnable onDurable = () -> {};
    private TombstoneSet erasures = TombstoneSet.NONE;
    private final BucketIndex index;
    private final PreallocatedSegmentFile spare;
    private final FrameEncoder encoder = new FrameEncoder();
    private final Deque<OpenSegment> openSegments = new ArrayDeque<>();
    @Published private volatile SegmentWriter segmentWriter;

    private long uncommittedBytes;

    private final long maxFrameBytes;

    /** Log end offset as of the last durable-end marker; 0 if there is no marker. */
    private long markedDurableEnd;

    /**
     * True after a failed attempt to create the next segment. The old segment must not grow any
     * more, because the next segment may exist on disk with a checkpoint of the old state.
     */
    private boolean rollingOver;

    @Published private volatile SegmentRollPolicy rollPolicy = SegmentRollPolicy.ANY_TIME;

    /** The corrupt uncommitted entry that prevented the last early roll, or null. */
    @Published private volatile @Nullable String corruptCarryOver;

    /** Why the last attempt to create a segment failed, or null if it succeeded. */
    @Published private volatile @Nullable Shortage rollShortage;

    /** The error that keeps earlier indexes from being written, and so blocks a segment roll. */
    @Published private volatile @Nullable String indexingFailure;

    @Published private volatile @Nullable String failure;
    private Cause lastBackPressureCause = Cause.UNCOMMITTED;
    private final Counter syncs = new Counter();
    private final LongConsumer onSync;
    private final Counter writtenBytes = new Counter();

    /** A segment whose index is not sealed yet. Only the newest such segment receives frames. */
    private static final class OpenSegment {
        /** The index of the segment's last part. */
        OpenIndex index;

        /** Number of events added to the segment's earlier parts since startup. */
        long earlierEvents;

        long dataEnd;
        int uncommittedEntries;

        OpenSegment(OpenIndex index) {
            this.index = index;
        }
    }

    /**
     * Creates a writer that continues the recovered log.
     *
     * @param openIndex the index of the last segment
     * @param markedDurableEnd end of the log if a frame records that it is durable, otherwise 0
     * @param onSync receives the duration of each log sync, in nanoseconds
     */
    public BucketWriter(
            int bucketId,
            BucketFiles files,
            Collection<PartitionLog> logs,
            BucketIndex index,
            OpenIndex openIndex,
            SegmentWriter segmentWriter,
            PreallocatedSegmentFile spare,
            long markedDurableEnd,
            LongConsumer onSync) {
        this.bucketId = bucketId;
        this.files = files;
        this.logs = logs;
        this.index = index;
        this.segmentWriter = segmentWriter;
        this.spare = spare;
        this.markedDurableEnd = markedDurableEnd;
        this.onSync = onSync;
        OpenSegment open = new OpenSegment(openIndex);
        for (PartitionLog log : logs) {
            open.uncommittedEntries += log.uncommittedEntries().size();
            uncommittedBytes += log.uncommittedBytes();
        }
        openSegments.addLast(open);
        this.maxFrameBytes = maxFrameBytes(files.segmentSizeBytes(), logs.size());
    }

    /** Returns the size of the largest frame that fits in an empty segment. */
    private static long maxFrameBytes(long segmentSizeBytes, int partitions) {
        long overhead =
                SegmentHeader.LENGTH_BYTES
                        + FrameEncoder.lengthOfCheckpoint(partitions)
                        + FrameEncoder.lengthOfEmptyFrame();
        return Math.min(segmentSizeBytes - overhead, MAX_RECOVERABLE_BYTES);
    }

    /** Returns the size limit for the frame of a new transaction. */
    public long maxTransactionBytes(CommitRule quorum) {
        return CommitRule.ALONE.equals(quorum) ? maxFrameBytes : maxFrameBytes / REPLICATED_DIVISOR;
    }

    /** Sets the callback that commits entries after the sync that precedes a segment roll. */
    public void setPreRollCommitAction(Runnable action) {
        onDurable = action;
    }

    /** Sets the committed tombstones, whose events are omitted when entries are carried over. */
    public void omitFromCarryOver(TombstoneSet confirmed) {
        erasures = confirmed;
    }

    /**
     * Like {@link #ensureSpace}, for a local append that must await a quorum. Entries from remote
     * leaders may use more uncommitted bytes, because those leaders are waiting for this node.
     */
    public @Nullable Failure ensureSpaceForAppend(PartitionLog log, int lengthBytes)
            throws IOException {
        return fitsUncommittedLimit(log, lengthBytes, 0, maxFrameBytes / REPLICATED_DIVISOR)
                ? ensureSpace(lengthBytes)
                : backPressure(Cause.UNCOMMITTED);
    }

    /**
     * Returns true if a replicated entry fits within the limit on uncommitted bytes. A sole entry
     * always fits, because a standalone node may have written it at the maximum frame size.
     *
     * @param replacedBytes length of the uncommitted entries that the new entry replaces
     */
    public boolean fitsUncommittedLimit(PartitionLog log, int lengthBytes, long replacedBytes) {
        return uncommittedBytes == replacedBytes
                || fitsUncommittedLimit(
                        log, lengthBytes, replacedBytes, maxFrameBytes / UNCOMMITTED_DIVISOR);
    }

    /**
     * Returns true if the entry fits the bucket's limit or its partition's own quota. The quotas
     * keep a partition without a quorum from blocking the others.
     */
    private boolean fitsUncommittedLimit(
            PartitionLog log, int lengthBytes, long replacedBytes, long limit) {
        long all = uncommittedBytes - replacedBytes + lengthBytes;
        if (all <= limit) {
            return true;
        }
        long own = log.uncommittedBytes() - replacedBytes;
        return own + lengthBytes <= maxFrameBytes / QUOTA_DIVISOR / logs.size()
                || (own == 0 && all <= maxFrameBytes / 4 * SOLE_ENTRY_QUARTERS);
    }

    /** Returns true if the unsynced entries take a quarter of the limit on uncommitted bytes. */
    public boolean shouldEndBatch() {
        return segmentWriter.stagedEnd() - segmentWriter.durableEnd()
                > maxFrameBytes / UNCOMMITTED_DIVISOR / 4;
    }

    /** Ensures that the open segment has space for a frame. Returns null, or the failure. */
    public @Nullable Failure ensureSpace(int lengthBytes) throws IOException {
        requireLockForBatch(); // preallocation may write far ahead from here on
        if (segmentWriter.isBatchFull(lengthBytes) && !write()) {
            return toFailure(segmentWriter.shortage());
        }
        long needed =
                lengthBytes
                        + FrameEncoder.lengthOfEmptyFrame(); // a file must not end with an entry
        if (rollingOver
                || rollShortage != null
                || !segmentWriter.fits(needed)
                || (isPartFull() && !canStartPart())
                || isSpareBetter(needed)) {
            Failure rejection = rollOver(needed);
            if (rejection != null) {
                return rejection;
            }
        } else if (isPartFull()) {
            Failure rejection = endPart();
            if (rejection != null) {
                return rejection;
            }
        }
        if (isSpareWanted()) {
            spare.setSkipsZeros(segmentWriter.writesLargeBatches());
            spare.prepare(expectedLengthBytes(), segmentWriter.addedBytes());
        }
        boolean hasSpace =
                (spare.isReady() || segmentWriter.leavesSpaceForVotes(needed))
                        && segmentWriter.allocate(needed);
        return hasSpace ? null : toFailure(segmentWriter.shortage());
    }

    /**
     * Like {@link #ensureSpace}, for a promise or the first entry of a term. On a full disk, such a
     * frame may use the preallocated space that appends leave unused.
     */
    public @Nullable Failure ensureSpaceForVote(int lengthBytes) throws IOException {
        Failure rejection = ensureSpace(lengthBytes);
        long needed = lengthBytes + FrameEncoder.lengthOfEmptyFrame();
        boolean fitsInVoteSpace =
                rejection != null
                        && !rollingOver
                        && !segmentWriter.isBatchFull(lengthBytes)
                        && segmentWriter.fits(needed)
                        && segmentWriter.allocateForVote(needed);
        return fitsInVoteSpace ? null : rejection;
    }

    /** Like {@link #ensureSpace}, for an entry that may use the reserve of a full disk. */
    public @Nullable Failure ensureSpaceInReserve(int lengthBytes, ReservedSpaceWriteKind reserve)
            throws IOException {
        Failure rejection = ensureSpace(lengthBytes);
        if (!(rejection instanceof Failure.DiskFull) || segmentWriter.isBatchFull(lengthBytes)) {
            return rejection;
        }
        long needed = lengthBytes + FrameEncoder.lengthOfEmptyFrame();
        if (rollingOver || !segmentWriter.fits(needed)) {
            rejection = rollOver(needed, /* releasesSpace= */ false, reserve);
            if (rejection != null) {
                return rejection;
            }
        }
        return segmentWriter.allocateInReserve(needed, reserve) ? null : diskFull();
    }

    private boolean isSpareWanted() {
        SegmentSizeThresholds lengths = files.lengths();
        return segmentWriter.addedBytes() > lengths.spareAfterBytes()
                || addedEvents() > lengths.maxEventsPerSegment() / 2;
    }

    /** Counts the open segment's events, except those in parts completed before startup. */
    private long addedEvents() {
        return openSegments.getLast().earlierEvents + openIndex().eventCount();
    }

    private boolean isPartFull() {
        return openIndex().eventAndGapCount() >= files.lengths().maxEvents();
    }

    /** Returns true if another index part may start; false at the cap or after corruption. */
    private boolean canStartPart() {
        return openIndex().part().number() + 1 < files.lengths().maxParts() && isHealthy();
    }

    /** Returns the last committed version of a stream, or -1 if there is none. */
    public long lastStreamVersion(long keyHigh, long keyLow) throws IOException {
        return index.lastStreamVersion(keyHigh, keyLow);
    }

    private OpenIndex openIndex() {
        return openSegments.getLast().index;
    }

    /** Estimates the open segment's final length from its average event size so far. */
    private long expectedLengthBytes() {
        long eventBytes = segmentWriter.stagedEnd() / Math.max(1, addedEvents());
        long events = Math.min(files.lengths().maxEventsPerSegment(), Integer.MAX_VALUE);
        return Math.min(eventBytes * events, files.segmentSizeBytes());
    }

    /** Returns true if the open segment would have to grow, while a preallocated file is ready. */
    private boolean isSpareBetter(long neededBytes) {
        return spare.isReady() && !segmentWriter.isAllocated(neededBytes) && !tooManySealsPending();
    }

    /** Ends the current index part, with a bookmark from which recovery can start. */
    private @Nullable Failure endPart() throws IOException {
        Failure rejection = makeAllDurable();
        if (rejection != null) {
            return rejection;
        }
        sealCommittedSegments();
        OpenSegment open = openSegments.getLast();
        assert segmentWriter.durableEnd() == segmentWriter.stagedEnd()
                : "all staged frames must be durable before a bookmark is taken";
        open.earlierEvents += open.index.eventCount();
        open.index =
                index.splitAtBookmark(
                        open.index,
                        PartitionLog.createRecoveryBookmark(
                                segmentWriter.writtenEndOffset(), logs));
        return null;
    }

    /** Syncs all staged entries before an index is sealed. Returns null, or the failure. */
    private @Nullable Failure makeAllDurable() throws IOException {
        if (tooManySealsPending()) {
            return sealBacklogFailure();
        }
        indexingFailure = null;
        if (!write()) {
            return toFailure(segmentWriter.shortage());
        }
        sync();
        onDurable.run();
        return null;
    }

    /**
     * Ends the open segment and creates the next. The old segment is synced first, because a
     * segment with a successor must be complete. Uncommitted entries are copied to the new segment.
     *
     * @param neededBytes space that the new segment must have left
     */
    private @Nullable Failure rollOver(long neededBytes) throws IOException {
        return rollOver(neededBytes, /* releasesSpace= */ false, /* reserve= */ null);
    }

    private @Nullable Failure rollOver(
            long neededBytes, boolean releasesSpace, @Nullable ReservedSpaceWriteKind reserve)
            throws IOException {
        if (rollPolicy == SegmentRollPolicy.NEVER && !rollingOver) {
            return backPressure(Cause.UNCOMMITTED);
        }
        Failure rejection = makeAllDurable();
        if (rejection != null) {
            return rejection;
        }
        checkFilesInPlace(); // a newly created file would always pass this check
        try (Arena arena = Arena.ofConfined()) {
            return startNextSegment(neededBytes, releasesSpace, reserve, arena);
        }
    }

    private @Nullable Failure startNextSegment(
            long neededBytes,
            boolean releasesSpace,
            @Nullable ReservedSpaceWriteKind reserve,
            Arena arena)
            throws IOException {
        SegmentWriter ended = segmentWriter;
        assert ended.durableEnd() == ended.stagedEnd()
                : "a segment must be fully durable before the next one is created";
        SegmentRollCarryOver carried;
        try {
            carried = SegmentRollCarryOver.read(files, ended.segment(), logs, erasures, arena);
        } catch (StorageUnavailableException e) {
            return onRollFailed(new Shortage.Rejected(e.toString()), e.toString());
        }
        List<SegmentCheckpoint.Position> positions = PartitionLog.committedPositions(logs);
        long headEnd =
                SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(positions.size());
        if (headEnd + carried.lengthBytes() + neededBytes > files.segmentSizeBytes()) {
            return backPressure(Cause.UNCOMMITTED); // clears once entries commit
        }
        SegmentId next = ended.segment().next();
        Shortage shortage = shortageOfSegment(reserve, carried.lengthBytes());
        if (shortage != null) {
            return onRollFailed(shortage, "not enough disk space");
        }
        rollingOver = true;
        try {
            segmentWriter =
                    files.createSegment(
                            next,
                            ended.writtenEndOffset(),
                            positions,
                            carried.lengthBytes(),
                            spare,
                            ended.batch(),
                            reserve);
        } catch (IOException e) {
            Shortage found = Shortage.of(e, files.device(), SegmentPreallocator.STEP_BYTES);
            return onRollFailed(found, e.toString());
        }
        onRollSucceeded();
        spare.retry();
        ended.close(releasesSpace);
        if (releasesSpace) {
            files.mappings().invalidate(ended.segment().dataFile());
        }
        markedDurableEnd = segmentWriter.writtenEndOffset();
        openSegments.getLast().dataEnd = ended.writtenEndOffset();
        openSegments.getLast().uncommittedEntries -= carried.count();
        openSegments.addLast(new OpenSegment(index.beginSegment(next.segmentNumber())));
        openSegments.getLast().uncommittedEntries = carried.count();
        if (carried.lengthBytes() > 0 && !carried.writeTo(segmentWriter)) {
            return toFailure(segmentWriter.shortage());
        }
        sealCommittedSegments();
        return null;
    }

    /** Any thread. */
    public void setRollPolicy(SegmentRollPolicy policy) {
        rollPolicy = policy;
    }

    /** Any thread. */
    public @Nullable String describeCorruptUncommittedEntry() {
        return corruptCarryOver;
    }

    /** Rolls a segment that is not full, so that appends can continue if the roll is impossible. */
    private @Nullable Failure rollEarly(boolean releasesSpace) throws IOException {
        if (rollPolicy != SegmentRollPolicy.ANY_TIME) {
            return new Failure.ReadFailed("the open segment must be healed first");
        }
        try {
            return rollOver(/* neededBytes= */ 0, releasesSpace, ReservedSpaceWriteKind.DELETION);
        } catch (CorruptSegmentException e) {
            corruptCarryOver = e.getMessage();
            return new Failure.ReadFailed(String.valueOf(e.getMessage()));
        }
    }

    /** Records why no segment can be created, logging each reason only once. */
    private Failure onRollFailed(Shortage shortage, String reason) {
        if (!shortage.equals(rollShortage)) {
            LOG.warn(
                    "bucket {}: cannot create a new segment: {}; appends are rejected until it can"
                            + " be created",
                    bucketId,
                    reason);
            rollShortage = shortage;
        }
        return toFailure(shortage);
    }

    private void onRollSucceeded() {
        corruptCarryOver = null;
        rollingOver = false;
        if (rollShortage != null) {
            if (segmentWriter.shortage() == null) {
                LOG.info("bucket {}: disk space is available again; accepting appends", bucketId);
            }
            rollShortage = null;
        }
    }

    /**
     * Rolls the open segment if the disk or its reserve has space for the next. Otherwise nothing
     * is attempted, because a failed roll would block appends that still fit in the open segment.
     *
     * @return why the segment cannot be rolled yet, or null if it was rolled
     */
    public @Nullable String rollOpenSegment() throws IOException {
        Shortage shortage = shortageOfSegment(ReservedSpaceWriteKind.DELETION, uncommittedBytes);
        Failure rejection =
                shortage == null ? rollEarly(/* releasesSpace= */ false) : toFailure(shortage);
        return rejection == null ? null : rejection.toString();
    }

    /** Like {@link #rollOpenSegment}, but also truncates unused space. Returns true on success. */
    public boolean rollAndTruncate() throws IOException {
        if (shortageOfSegment(ReservedSpaceWriteKind.DELETION, uncommittedBytes) != null) {
            return false;
        }
        writeDurableEndMarker();
        boolean truncate = canTruncate() && segmentWriter.stagedEnd() == markedDurableEnd;
        return rollEarly(truncate) == null;
    }

    /** See {@link PreallocatedSegmentFile#release}. */
    public void releasePreallocatedFile() {
        spare.release();
    }

    /** Returns true if {@link #rollAndTruncate} would free more than the next segment takes. */
    public boolean hasMuchUnusedSpace() {
        long lengthBytes = 2 * SegmentPreallocator.AHEAD_BYTES;
        return segmentWriter.fits(lengthBytes) && segmentWriter.isAllocated(lengthBytes);
    }

    private Failure backPressure(Cause cause) {
        lastBackPressureCause = cause;
        return new Failure.MailboxFull(bucketId);
    }

    /** Returns the cause of the latest {@link Failure.MailboxFull} that this writer returned. */
    public Cause lastBackPressureCause() {
        return lastBackPressureCause;
    }

    private boolean tooManySealsPending() {
        return index.pendingFlushCount() >= pendingSealLimit;
    }

    /** Returns back-pressure while indexes await writing, or the error that blocks the writing. */
    private Failure sealBacklogFailure() {
        String failed = index.lastFlushError();
        if (failed == null) {
            return backPressure(Cause.INDEXING);
        }
        indexingFailure = failed;
        return shortageOfSegment() instanceof Shortage.DiskFull
                ? diskFull()
                : new Failure.IndexingFailed(bucketId, failed);
    }

    /** Returns null if the spare file, the disk or the reserve has space for a new segment. */
    private @Nullable Shortage shortageOfSegment(
            @Nullable ReservedSpaceWriteKind reserve, long carriedBytes) {
        Shortage shortage = spare.isReady() ? null : shortageOfSegment();
        boolean isInReserve =
                reserve != null
                        && shortage instanceof Shortage.DiskFull
                        && reserve.allows(
                                diskFull().usableBytes(),
                                carriedBytes + SegmentPreallocator.STEP_BYTES);
        return isInReserve ? null : shortage;
    }

    private @Nullable Shortage shortageOfSegment() {
        try {
            return files.hasSpaceForSegment() ? null : new Shortage.DiskFull();
        } catch (IOException e) {
            return new Shortage.Rejected("cannot determine the free disk space: " + e);
        }
    }

    /** Converts a disk space shortage to a failure. A null shortage counts as a full disk. */
    private Failure toFailure(@Nullable Shortage shortage) {
        return shortage instanceof Shortage.Rejected(String reason)
                ? new Failure.AllocationFailed(bucketId, reason)
                : diskFull();
    }

    /**
     * Returns a buffer with space for a frame, positioned at the offset in {@link #nextFrameStamp}.
     */
    public ByteBuffer reserve(int lengthBytes) {
        return segmentWriter.reserve(lengthBytes);
    }

    /** Returns the stamp for the next frame: its location and its partition's watermark. */
    public FrameStamp nextFrameStamp(long watermark) {
        return new FrameStamp(
                segmentWriter.segment(),
                segmentWriter.stagedEnd(),
                segmentWriter.durableEnd(),
                watermark);
    }

    /** Accounts for an uncommitted entry that was just added to the buffer. */
    public void addUncommitted(int lengthBytes) {
        openSegments.getLast().uncommittedEntries++;
        uncommittedBytes += lengthBytes;
    }

    /** Accounts for an uncommitted entry that was replaced, and so will never be indexed. */
    public void onEntryTruncated(UncommittedEntry entry) {
        openSegmentOf(entry.segmentNumber()).uncommittedEntries--;
        uncommittedBytes -= entry.lengthBytes();
        assert uncommittedBytes >= 0 : "an uncommitted entry was dropped twice";
    }

    /** Adds a newly committed entry to its segment's index. */
    public void indexCommittedEntry(UncommittedEntry entry, int partitionId) {
        OpenSegment holder = openSegmentOf(entry.segmentNumber());
        entry.addTo(holder.index, partitionId);
        holder.uncommittedEntries--;
        uncommittedBytes -= entry.lengthBytes();
        assert holder.uncommittedEntries >= 0 && uncommittedBytes >= 0
                : "an entry was committed twice";
    }

    /**
     * Writes the staged entries. After an error, the bucket accepts no more writes.
     *
     * @return false if the disk is full; the entries stay staged, see {@link SegmentWriter#write}
     */
    public boolean write() throws IOException {
        requireNotFailed();
        requireLockForBatch();
        long before = segmentWriter.writtenEndOffset();
        boolean hasWaited = isWaitingForDiskSpace();
        boolean isWritten;
        try {
            isWritten = segmentWriter.write();
        } catch (IOException e) {
            fail(e);
            throw e;
        }
        writtenBytes.add(segmentWriter.writtenEndOffset() - before);
        if (hasWaited && isWritten) {
            sync(); // may be a segment's first frames; see sealCommittedSegments
        }
        return isWritten;
    }

    /** Returns true if staged entries are waiting for disk space. Any thread. */
    public boolean isWaitingForDiskSpace() {
        return segmentWriter.waitsForRoom();
    }

    /** Makes the written entries durable. After an error, the bucket accepts no more writes. */
    public void sync() throws IOException {
        requireNotFailed();
        if (segmentWriter.durableEnd() == segmentWriter.writtenEndOffset()) {
            return;
        }
        long start = System.nanoTime();
        try {
            segmentWriter.sync();
            syncs.add(1);
            onSync.accept(System.nanoTime() - start);
        } catch (IOException e) {
            fail(e);
            throw e;
        }
        requireLock(); // before the write is acknowledged
    }

    /** Calls {@link #requireLock} at the start of a batch, and while a batch awaits disk space. */
    private void requireLockForBatch() throws IOException {
        boolean isBatchBegun = segmentWriter.stagedEnd() > segmentWriter.writtenEndOffset();
        if (!isBatchBegun || isWaitingForDiskSpace()) {
            requireLock();
        }
    }

    /** Fails the bucket if another process has taken the store's lock. */
    private void requireLock() throws IOException {
        try {
            files.device().requireLockHeld();
        } catch (IOException e) {
            fail(e);
            throw e;
        }
    }

    /** Fails the bucket if the lock was lost, or the open segment was deleted or unmounted. */
    public void checkFilesInPlace() throws IOException {
        requireNotFailed();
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

    /** Schedules the index writes for rolled segments whose entries are all committed. */
    public void sealCommittedSegments() {
        if (isWaitingForDiskSpace()) {
            return; // an index file implies that the next segment's first frames are durable
        }
        while (openSegments.size() > 1 && openSegments.getFirst().uncommittedEntries == 0) {
            OpenSegment sealed = openSegments.removeFirst();
            assert sealed.dataEnd > 0 : "a segment cannot be sealed before its end offset is known";
            index.seal(sealed.index, sealed.dataEnd);
        }
    }

    /** Writes the durable end into the log, see {@link BucketStore#writeDurableEndMarker}. */
    public void writeDurableEndMarker() throws IOException {
        if (failure != null || rollingOver) {
            return;
        }
        List<ReplicaState> states =
                logs.stream()
                        .map(PartitionLog::unpersistedWatermark)
                        .filter(Objects::nonNull)
                        .toList();
        if (segmentWriter.writtenEndOffset() == markedDurableEnd && states.isEmpty()) {
            return;
        }
        boolean isWritten = write();
        sync();
        int length =
                (int)
                        (states.isEmpty()
                                ? FrameEncoder.lengthOfEmptyFrame()
                                : FrameEncoder.lengthOfReplicaStates(states));
        if (!isWritten || !segmentWriter.fits(length) || !segmentWriter.allocate(length)) {
            return;
        }
        ByteBuffer buffer = segmentWriter.reserve(length);
        if (states.isEmpty()) {
            encoder.encodeDurableEndMarker(buffer, nextFrameStamp(/* watermark= */ 0));
        } else {
            encoder.encodeReplicaStates(buffer, nextFrameStamp(/* watermark= */ 0), states);
        }
        if (write()) {
            sync();
            logs.forEach(PartitionLog::onWatermarkPersisted);
            markedDurableEnd = segmentWriter.writtenEndOffset();
        }
    }

    /** Throws after any earlier write error, as a retried sync would skip failed pages. */
    private void requireNotFailed() throws IOException {
        if (failure != null) {
            throw new IOException("bucket %d has failed: %s".formatted(bucketId, failure));
        }
    }

    /** Stops all writes, because the state of the disk is unknown after an error. */
    public void fail(Throwable e) {
        if (failure == null) {
            failure = INTERNAL_ERROR; // first, as the next line may run out of memory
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

    /** Returns why nothing more is written until the bucket is reopened, or null. Any thread. */
    public @Nullable String failureReason() {
        return failure;
    }

    /** Returns the result for an append after a {@link #failure}. Any thread. */
    public AppendResult.Refused writeFailureResult() {
        return new AppendResult.Refused(new Failure.WriteFailed(bucketId, String.valueOf(failure)));
    }

    public int segmentCount() {
        return segmentWriter.segment().segmentNumber() + 1;
    }

    /** Exclusive end of the frames in the open segment. Any thread. */
    public long writtenEndOffset() {
        return segmentWriter.writtenEndOffset();
    }

    /** Any thread. */
    public SyncedLogPosition durableEnd() {
        SegmentWriter open = segmentWriter;
        return new SyncedLogPosition(open.segment().segmentNumber(), open.durableEnd());
    }

    public long syncCount() {
        return syncs.get();
    }

    public long writtenBytes() {
        return writtenBytes.get();
    }

    /** Returns why appends are rejected temporarily, or null. Any thread. */
    public @Nullable String readOnlyReason() {
        Shortage shortage = rollShortage != null ? rollShortage : segmentWriter.shortage();
        if (shortage != null) {
            return shortage instanceof Shortage.Rejected(String reason) ? reason : "disk full";
        }
        String failed = indexingFailure;
        return failed != null && tooManySealsPending() ? failed : null;
    }

    /**
     * Syncs the log, records its durable end, releases unused space and closes the files. A segment
     * longer than {@link SegmentSizeThresholds#sealAtCloseBytes} is sealed, to shorten the next
     * recovery.
     */
    @Override
    public void close() throws IOException {
        try {
            if (failure == null) {
                write();
                sync();
                writeDurableEndMarker();
                sealForNextStart();
            }
        } finally {
            spare.close();
            segmentWriter.close(/* releasesSpace= */ canTruncate());
        }
    }

    /** Returns true if the bucket has no failure or corruption to preserve for repair. */
    private boolean isHealthy() {
        return failure == null
                && !rollingOver
                && logs.stream().allMatch(log -> log.offlineReason() == null);
    }

    /**
     * Returns true if the open segment may be truncated after its last frame. That frame must be a
     * durable-end marker, for which a full disk may have had no space.
     */
    private boolean canTruncate() {
        return isHealthy() && segmentWriter.writtenEndOffset() == markedDurableEnd;
    }

    private void sealForNextStart() throws IOException {
        SegmentId ended = segmentWriter.segment();
        long end = segmentWriter.writtenEndOffset();
        if (!canTruncate() || end <= files.lengths().sealAtCloseBytes()) {
            return;
        }
        Failure rejection = rollOver(/* neededBytes= */ 0);
        if (rejection == null) {
            files.releaseUnusedSpace(ended, end);
        } else {
            LOG.info(
                    "bucket {}: cannot seal the open segment, so the next startup will take longer:"
                            + " {}",
                    bucketId,
                    rejection);
        }
    }
}
