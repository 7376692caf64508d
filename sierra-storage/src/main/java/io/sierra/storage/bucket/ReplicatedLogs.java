package io.sierra.storage.bucket;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.catchup.ReplicaCatchUpReader;
import io.sierra.storage.compaction.TrimHorizon;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.BucketWriter;
import io.sierra.storage.write.FormatFeatureGate;
import io.sierra.storage.write.ReservedSpaceWriteKind;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations that replication performs on the partition logs of one bucket: appends entries
 * from leaders, persists election promises (to reject leaders of earlier terms), and reads entries
 * for replicas that lag.
 *
 * <p>An entry that is added here is staged like an append, and becomes durable with the same {@link
 * BucketStore#write} and {@link BucketStore#sync}. Nothing is added if the disk is full, or after a
 * {@link BucketStore#failure}.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class ReplicatedLogs implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedLogs.class);
    private static final PartitionKey NO_KEY = new PartitionKey(0, 0);

    private final int bucketId;
    private final IntFunction<PartitionLog> logs;
    private final BucketWriter writer;
    private final Collection<PartitionLog> staged;
    private final ReplicaCatchUpReader history;
    private final FormatFeatureGate features;
    private final TombstoneSet hidden;
    private final TombstoneSet confirmed;
    private final TrimHorizon trimHorizon;
    private final FrameEraser eraser = new FrameEraser();
    private final FrameEncoder encoder = new FrameEncoder();
    private final FrameReader reader;

    private final DataLossMarkerFiles losses;
    private final LargeEntryOpener largeEntries;

    ReplicatedLogs(
            int bucketId,
            BucketFiles files,
            IntFunction<PartitionLog> logs,
            BucketWriter writer,
            Collection<PartitionLog> staged,
            TombstoneSet hidden,
            TombstoneSet confirmed,
            TrimHorizon trimHorizon,
            ArchiveFrameFetcher archive) {
        this.bucketId = bucketId;
        this.logs = logs;
        this.writer = writer;
        this.staged = staged;
        this.history = new ReplicaCatchUpReader(bucketId, files, logs, writer, archive);
        this.features = files.features();
        this.losses = new DataLossMarkerFiles(files.device(), bucketId, files.clock());
        this.hidden = hidden;
        this.confirmed = confirmed;
        this.trimHorizon = trimHorizon;
        this.largeEntries = new LargeEntryOpener(archive, confirmed, trimHorizon);
        this.reader =
                new FrameReader(files.segmentId(bucketId, 0), "a new frame", MemorySegment.NULL);
    }

    /** Returns true if a partition may have stream versions that this replica does not know. */
    public boolean mayLackStreamVersions(int partitionId) {
        return mayHaveDataLoss(partitionId) || log(partitionId).hasLosses();
    }

    /**
     * Returns true if the data directory records a loss that may affect a partition. Any thread.
     */
    public boolean mayHaveDataLoss(int partitionId) {
        return losses.mayHaveLoss(partitionId);
    }

    /** Thrown if a replicated entry does not continue the local log. */
    public static final class MisfitException extends IllegalStateException {
        MisfitException(String misfit) {
            super(misfit);
        }
    }

    /** Returns the term of a partition's last committed entry, or 0 if there is none. */
    public long committedTerm(int partitionId) {
        return log(partitionId).committedPosition().lastTerm();
    }

    /** Term of the last entry of a partition's log; 0 if there is none. */
    public long lastTerm(int partitionId) {
        return log(partitionId).lastTerm();
    }

    /** Returns the highest term that this replica has promised, or 0 if none. */
    public long promisedTerm(int partitionId) {
        return log(partitionId).promisedTerm();
    }

    /** The last configuration in the log, committed or not; empty if there is none. */
    public byte[] configuration(int partitionId) {
        return log(partitionId).configurations().last();
    }

    /** Returns the log index of the last configuration, or 0 if there is none. */
    public long configurationIndex(int partitionId) {
        return log(partitionId).configurations().lastIndex();
    }

    /** Stages a promise to reject leaders of earlier terms. Returns false if there is no space. */
    public boolean promiseTerm(int partitionId, long term) {
        long watermark = log(partitionId).watermark().endSequence();
        List<ReplicaState> states = List.of(ReplicaState.of(partitionId, term, watermark));
        int length = (int) FrameEncoder.lengthOfReplicaStates(states);
        if (!hasSpace(length, /* isVote= */ true)) {
            return false;
        }
        encoder.encodeReplicaStates(
                writer.reserve(length), writer.nextFrameStamp(/* watermark= */ 0), states);
        log(partitionId).promiseTerm(term);
        return true;
    }

    /**
     * Returns true if there is disk space to {@link #appendControlEntry} the first entry of a new
     * term.
     */
    public boolean hasDiskSpaceToLead() {
        return hasSpace((int) FrameEncoder.lengthOfEntry(0), /* isVote= */ true);
    }

    /** Returns true if the batch should end, because further entries might be rejected. */
    public boolean shouldEndBatch() {
        return writer.shouldEndBatch();
    }

    /** Returns true if there is disk space for events. Rechecks a disk that was full. */
    public boolean hasDiskSpaceForEvents() {
        return hasSpace((int) FrameEncoder.lengthOfEntry(0), /* isVote= */ false);
    }

    /**
     * Adds an entry without events.
     *
     * @param kind {@link FrameKind#TERM_START} or {@link FrameKind#CONFIGURATION}
     * @return the entry, or null if there is no space for it
     */
    public @Nullable EncodedEntry appendControlEntry(
            int partitionId, FrameKind kind, long term, byte[] body) {
        PartitionLog log = log(partitionId);
        int length = (int) FrameEncoder.lengthOfEntry(body.length);
        if (!hasSpace(length, kind == FrameKind.TERM_START)) {
            return null;
        }
        LogEntry entry =
                new LogEntry(
                        kind,
                        partitionId,
                        /* eventCount= */ 0,
                        log.lastLogIndex() + 1,
                        term,
                        log.nextSequence(),
                        log.lastDigest(),
                        /* transactionIdMostSignificantBits= */ 0,
                        /* transactionIdLeastSignificantBits= */ 0,
                        NO_KEY,
                        /* salt= */ 0);
        FrameStamp stamp = writer.nextFrameStamp(log.watermark().endSequence());
        ByteBuffer buffer = writer.reserve(length);
        int start = buffer.position();
        int digest = encoder.encodeControlEntry(buffer, stamp, entry, body);
        EncodedEntry encoded = EncodedEntry.copyOf(buffer, start);
        readAt(stamp, buffer, start);
        take(log, encoded, UncommittedEntry.of(reader), digest);
        return encoded;
    }

    /**
     * Appends an entry from a leader, replacing all entries at or after its index.
     *
     * @return false if there is no space, or the entry's format feature cannot be enabled
     * @throws MisfitException if the logs differ before the entry; nothing is changed then
     */
    public boolean append(EncodedEntry sent) {
        return append(sent, /* isMajorityFull= */ false);
    }

    /**
     * Like {@link #append(EncodedEntry)}, optionally using the disk reserve.
     *
     * @param isMajorityFull true if the leader accepts no new events, so that any entry may use the
     *     reserve
     */
    public boolean append(EncodedEntry sent, boolean isMajorityFull) {
        PartitionLog log = log(sent.partitionId());
        EncodedEntry entry = sent.isRangeSuffix() ? chained(sent, log) : sent;
        try {
            trimHorizon.adoptFrom(sent);
            if (sent.kind() == FrameKind.LOST) {
                entry = EncodedEntry.ofLostRange(missingPart(sent.decodeRange(), log));

            } else if (sent.needsVersionCheck() && sent.kind().hasEvents()) {
                requireNewVersions(sent, log);
            }
        } catch (IOException e) {
            LOG.error("cannot store a replicated entry of partition {}", log.partitionId(), e);
            return false;
        }
        if (!writer.fitsUncommittedLimit(
                        log, entry.lengthBytes(), replacedBytes(log, entry.logIndex()))
                || !(hasSpace(entry.lengthBytes(), entry.kind() == FrameKind.TERM_START)
                        || hasSpaceInReserve(entry, isMajorityFull))) {
            return false;
        }
        FrameStamp stamp = writer.nextFrameStamp(log.watermark().endSequence());
        ByteBuffer buffer = writer.reserve(entry.lengthBytes());
        int start = buffer.position();
        entry.copyTo(buffer);
        encoder.updateStampAndChecksums(buffer, start, stamp);
        readAt(stamp, buffer, start);
        String misfit = log.mismatchReason(reader);
        if (misfit != null) {
            buffer.position(start);
            throw new MisfitException(misfit);
        }
        UncommittedEntry added = UncommittedEntry.of(reader);
        String neededFeature = deletionFeature(added.erasure());
        if ((reader.hasLongStreamId() && !tryEnable(FormatFeatures.LONG_IDS))
                || (entry.isAcceptedLoss()
                        && !losses.tryMark(
                                log.partitionId(), entry.firstSequence(), log.nextSequence()))
                || (neededFeature != null && !tryEnable(neededFeature))) {
            buffer.position(start);
            return false;
        }
        take(log, entry, added, reader.digest());
        log.onReplicated(reader);
        return true;
    }

    /** Chains a partial expired range to this log's last sequence and digest (invariant X5). */
    private static EncodedEntry chained(EncodedEntry suffix, PartitionLog log) {
        SegmentCheckpoint.Position before = log.positionAfter(suffix.logIndex() - 1);
        long sequence = before.nextSequence();
        LostEntries run = suffix.decodeRange();
        if (run.endSequence() - sequence <= run.lastLogIndex() - run.logIndex()) {
            throw new MisfitException(
                    "entries %d to %d of partition %d cannot have the sequences from %d to %d: each entry needs at least one sequence"
                            .formatted(
                                    run.logIndex(),
                                    run.lastLogIndex(),
                                    run.partitionId(),
                                    sequence,
                                    run.endSequence()));
        }
        return EncodedEntry.ofExpiredRange(
                run.suffixFrom(run.logIndex(), sequence, before.digest()));
    }

    /** Chains a lost run to this log, without the events that the log has (rules L3, L4). */
    private LostEntries missingPart(LostEntries run, PartitionLog log) throws IOException {
        SegmentCheckpoint.Position before = log.positionAfter(run.logIndex() - 1);
        boolean hidesEvents =
                run.hasEstimatedEnd()
                        && log.nextSequence() > run.firstSequence()
                        && !log.isKnownLost(log.lastLogIndex());
        if (hidesEvents
                || before.nextSequence() < run.firstSequence()
                || before.nextSequence() > run.endSequence()) {
            throw new MisfitException(
                    "the accepted loss of sequences %d to %d does not continue partition %d"
                            .formatted(
                                    run.firstSequence(), run.endSequence() - 1, run.partitionId()));
        }
        List<UncommittedEntry> kept =
                log.uncommittedEntries().stream()
                        .filter(it -> it.logIndex() < run.logIndex())
                        .toList();
        List<LostEntries.Versions> missing = new ArrayList<>();
        for (LostEntries.Versions lost : run.versions()) {
            long last = lastVersion(lost.keyHigh(), lost.keyLow(), kept);
            long first = Math.max(lost.firstVersion(), last + 1);
            long count = lost.firstVersion() + lost.count() - first;
            if (count > 0) {
                missing.add(
                        new LostEntries.Versions(
                                lost.keyHigh(), lost.keyLow(), first, (int) count));
            }
        }
        return new LostEntries(
                run.partitionId(),
                run.logIndex(),
                run.lastLogIndex(),
                Math.max(run.term(), before.lastTerm()),
                before.nextSequence(),
                run.endSequence(),
                before.digest(),
                run.digest(),
                missing);
    }

    /** Rejects an entry that reuses the version of an event which only its leader has lost (L6). */
    private void requireNewVersions(EncodedEntry entry, PartitionLog log) throws IOException {
        List<UncommittedEntry> earlier =
                log.uncommittedEntries().stream()
                        .takeWhile(
                                it -> it.term() < entry.term() && it.logIndex() < entry.logIndex())
                        .toList();
        reader.moveToUnverified(reader.segment(), entry.bytes(), 0);
        reader.rewindEvents();
        while (reader.nextEvent()) {
            StreamKey key = StreamKey.of(reader.streamId(), log.partitionId());
            if (reader.streamVersion() <= lastVersion(key.high(), key.low(), earlier)) {
                throw new MisfitException(
                        "entry %d reuses a stream version that the leader has lost"
                                .formatted(entry.logIndex()));
            }
        }
    }

    private long lastVersion(long keyHigh, long keyLow, List<UncommittedEntry> uncommitted)
            throws IOException {
        long last = writer.lastStreamVersion(keyHigh, keyLow);
        for (UncommittedEntry entry : uncommitted) {
            last = Math.max(last, entry.lastVersionOf(keyHigh, keyLow));
        }
        return last;
    }

    /** Returns true if the run's last entry is an uncommitted entry of the local log. */
    public boolean hasUncommittedLastEntryOf(LostEntries run) {
        SegmentCheckpoint.Position end = log(run.partitionId()).positionAfter(run.lastLogIndex());
        return end.lastLogIndex() == run.lastLogIndex() && end.digest() == run.digest();
    }

    /** Returns the feature that the current tombstone or compacted entry needs, or null. */
    private @Nullable String deletionFeature(@Nullable Tombstone tombstone) {
        if (tombstone != null) {
            return tombstone.expiry() == null ? FormatFeatures.ERASURES : FormatFeatures.EXPIRED;
        }
        if (reader.kind() != FrameKind.ERASED) {
            return reader.kind() == FrameKind.GONE ? FormatFeatures.EXPIRED : null;
        }
        return reader.hasExpiredEvent() ? FormatFeatures.EXPIRED : FormatFeatures.ERASURES;
    }

    private boolean tryEnable(String feature) {
        try {
            features.enable(feature);
            return true;
        } catch (IOException e) {
            LOG.error("cannot store a replicated entry until meta.json can be written", e);
            return false;
        }
    }

    /** Returns the total length of the entries that a new entry at this index replaces. */
    private static long replacedBytes(PartitionLog log, long logIndex) {
        return logIndex > log.lastLogIndex()
                ? 0
                : log.uncommittedEntries().stream()
                        .filter(entryInLog -> entryInLog.logIndex() >= logIndex)
                        .mapToLong(UncommittedEntry::lengthBytes)
                        .sum();
    }

    /** Positions the reader on the frame between {@code start} and the buffer's position. */
    private void readAt(FrameStamp stamp, ByteBuffer buffer, int start) {
        MemorySegment frame =
                MemorySegment.ofBuffer(buffer.slice(start, buffer.position() - start));
        reader.moveToUnverified(stamp.segment(), frame, stamp.fileOffset());
    }

    /** Adds the reader's current entry to the log, dropping any entries that it replaces. */
    private void take(PartitionLog log, EncodedEntry entry, UncommittedEntry added, int digest) {
        if (entry.logIndex() <= log.lastLogIndex()) {
            log.uncommittedEntries().stream()
                    .filter(entryInLog -> entryInLog.logIndex() >= entry.logIndex())
                    .forEach(this::drop);
            long end = log.nextSequence();
            log.truncateFrom(entry.logIndex());
            logReplacedEvents(log, end, entry.kind());
        }
        log.append(added, digest);
        if (entry.kind() == FrameKind.CONFIGURATION) {
            log.configurations().add(entry.logIndex(), reader.body());
        } else if (entry.kind() == FrameKind.LOST) {
            log.recordLostRange(reader);
        }
        writer.addUncommitted(entry.lengthBytes());
        staged.add(log);
    }

    private void drop(UncommittedEntry entry) {
        writer.onEntryTruncated(entry);
        Tombstone erasure = entry.erasure();
        if (erasure != null) {
            hidden.remove(erasure); // startup may have hidden its events already
        }
    }

    /**
     * Logs replaced events. They were usually never acknowledged, unless a disk was restored from a
     * copy that was made just after the acknowledgement.
     */
    private void logReplacedEvents(PartitionLog log, long end, FrameKind replacement) {
        if (log.nextSequence() < end && replacement == FrameKind.LOST) {
            LOG.warn(
                    "partition {}: events {} to {} are replaced by a loss that another node has"
                            + " accepted. They may have been acknowledged, and this node may have"
                            + " the last copy; save them with `sierradb dump --bucket {} --events`",
                    log.partitionId(),
                    log.nextSequence(),
                    end - 1,
                    bucketId);
        } else if (log.nextSequence() < end) {
            LOG.info(
                    "partition {}: events {} to {} were not known to be committed and are replaced"
                            + " by the leader's events; `sierradb dump --bucket {} --events` shows"
                            + " both",
                    log.partitionId(),
                    log.nextSequence(),
                    end - 1,
                    bucketId);
        }
    }

    /**
     * Reads a partition's entries from disk, starting at an index. May scan a whole segment unless
     * {@link ReplicaCatchUpReader#checkOrStartLocate} is true for that index.
     *
     * @param maxBytes size limit, which the first entry may exceed
     * @return the entries in log order, of which the first may be a run that starts earlier; empty
     *     if they cannot be read
     */
    public List<EncodedEntry> read(int partitionId, long logIndex, int maxBytes)
            throws IOException {
        List<EncodedEntry> entries = history.read(partitionId, logIndex, maxBytes);
        for (EncodedEntry entry : entries) {
            if (entry.kind() == FrameKind.LOST) {
                log(partitionId).recordLostRange(entry.reader());
            }
        }
        return entries;
    }

    /** Returns the reader that loads entries for {@link #read} in the background. */
    public ReplicaCatchUpReader catchUpReader() {
        return history;
    }

    /** Returns true if the entry is in a lost run that was read or written since startup. */
    public boolean isKnownLost(int partitionId, long logIndex) {
        return log(partitionId).isKnownLost(logIndex);
    }

    /** Returns the approximate number of an entry's segment, or -1 for the two newest segments. */
    public int estimateOldSegmentNumber(int partitionId, long logIndex) {
        int last = writer.segmentCount() - 1;
        int segment = history.segmentOf(partitionId, logIndex);
        return segment < last - 1 ? segment : -1;
    }

    public List<UncommittedEntry> uncommittedEntries(int partitionId) {
        return List.copyOf(log(partitionId).uncommittedEntries());
    }

    /** Returns false if {@link #stripDeletedEvents} would change no entry. */
    public boolean mayChangeSentEntries() {
        return !confirmed.isEmpty() || trimHorizon.isAhead();
    }

    /** Returns a counter that increases with each committed tombstone. */
    public int committedTombstoneCount() {
        return confirmed.totalAddedCount();
    }

    /**
     * Strips erased events, and expired events that no consumer can receive, from an entry before
     * it is sent to another node. Only committed tombstones apply, because stripped contents cannot
     * be restored (invariant X2).
     */
    public EncodedEntry stripDeletedEvents(EncodedEntry entry) {
        if (entry.isReference()) {
            return entry; // stripped by openForSending
        }
        if (!entry.kind().hasEvents()) {
            return trimHorizon.addTo(entry);
        }
        reader.moveToUnverified(reader.segment(), entry.bytes(), 0);
        return trimHorizon.addTo(
                confirmed.changesCopyOf(reader)
                        ? eraser.copyErased(
                                reader, confirmed::isErased, confirmed::isExpiredInCopies)
                        : entry);
    }

    /**
     * Returns a reference to a large transaction that has just been {@linkplain #append appended}.
     */
    public EncodedEntry referenceTo(EncodedEntry appended) {
        UncommittedEntry stored = uncommittedEntries(appended.partitionId()).getLast();
        return appended.storedAt(stored.segmentNumber(), stored.fileOffset());
    }

    /**
     * Writes the staged entries without a sync. Returns false if the disk is full or has failed.
     */
    public boolean tryWrite() {
        try {
            return writer.write();
        } catch (IOException _) {
            return false; // the writer has recorded its failure
        }
    }

    /**
     * Opens a referenced transaction that has been written, as {@link #stripDeletedEvents} would
     * return it.
     *
     * @return the parts of the frame, which the caller must close; null if the frame has moved or
     *     is unreadable now, in which case {@link #read} finds it or reports the error
     */
    public @Nullable List<StoredBytes> openForSending(EncodedEntry reference) {
        return largeEntries.open(reference);
    }

    /** Closes the cached segment files, because they may have been replaced. */
    public void invalidateOpenFiles() throws IOException {
        history.reset();
    }

    private boolean hasSpace(int lengthBytes, boolean isVote) {
        if (writer.failureReason() != null) {
            return false;
        }
        try {
            Failure rejection =
                    isVote
                            ? writer.ensureSpaceForVote(lengthBytes)
                            : writer.ensureSpace(lengthBytes);
            return rejection == null;
        } catch (IOException e) {
            writer.fail(e);
            return false;
        }
    }

    private boolean hasSpaceInReserve(EncodedEntry entry, boolean isMajorityFull) {
        reader.moveToUnverified(reader.segment(), entry.bytes(), 0);
        boolean isDeletion =
                entry.kind().hasEvents()
                        && ReservedSpaceWriteKind.isForDeletion(reader.partitionKey());
        try {
            ReservedSpaceWriteKind kind =
                    isDeletion ? ReservedSpaceWriteKind.DELETION : ReservedSpaceWriteKind.BACKLOG;
            return (isDeletion || isMajorityFull)
                    && writer.failureReason() == null
                    && writer.ensureSpaceInReserve(entry.lengthBytes(), kind) == null;
        } catch (IOException e) {
            writer.fail(e);
            return false;
        }
    }

    private PartitionLog log(int partitionId) {
        return logs.apply(partitionId);
    }

    @Override
    public void close() throws IOException {
        history.close();
    }
}
