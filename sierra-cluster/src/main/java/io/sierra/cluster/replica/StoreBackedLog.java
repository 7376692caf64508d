package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.FileDescriptorExhaustionBackoff;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements a partition's {@link ReplicaLog} on top of the local store. */
@OwnedBy(OwnedBy.Role.BUCKET)
final class StoreBackedLog implements ReplicaLog {
    /** Maximum size of the entries in one message; a larger entry is sent alone. */
    private static final int MESSAGE_BYTES = 40_000;

    /** Sentinel term for an entry that cannot be read. */
    private static final long UNKNOWN_TERM = -1;

    /** Result of {@link #write} for entries that do not chain to the local log. */
    private static final int MISFIT = -1;

    private static final byte[] NOTHING = {};

    private static final Logger LOG = LoggerFactory.getLogger(StoreBackedLog.class);

    private final int partitionId;
    private BucketStore store;
    private ReplicatedLogs logs;
    private final LogTailCache recent;
    private final LogTermCache terms = new LogTermCache();

    /** The current voters, cached in decoded form because the protocol reads them constantly. */
    private VoterConfiguration configuration;

    private long configurationIndex;

    /** The term and index of the last entry, cached because the protocol reads it constantly. */
    private TermIndex end;

    /** End of the last run that was received from another node, or uncommitted at startup (L1). */
    private long lastGoneIndex;

    /** The last entry that predates this instance, or ends a lost run from another node. */
    private long lossBound;

    /** Cached result of {@link #firstEstimatedLostIndex()}; negative until it is needed. */
    private long guessedFrom = -1;

    /** The entry whose file was unavailable to {@link #firstEstimatedLostIndex()}, or 0. */
    private long unreadIndex;

    private boolean awaitsHistory;

    private int lastLengthBytes;

    private @Nullable String readFailure;

    /** Cached result of {@link #conflictFrom} for {@link #conflictIndex}. */
    private @Nullable Conflict conflict;

    private long conflictIndex;

    /** Number of erasures that have been applied to {@link #recent}. */
    private int erasuresAdded;

    /** Whether entries were committed since the last {@link #takeCommitted}. */
    private boolean hasCommitted;

    private boolean isMajorityFull;

    StoreBackedLog(int partitionId, BucketStore store, long recentBytes) {
        this.partitionId = partitionId;
        this.store = store;
        this.logs = store.replicatedLogs();
        this.recent = new LogTailCache(recentBytes);
        this.configurationIndex = logs.configurationIndex(partitionId);
        this.configuration = decodeConfiguration();
        this.end = new TermIndex(logs.lastTerm(partitionId), store.lastLogIndex(partitionId));
        this.lossBound = end.index();
        terms.note(store.committedLogIndex(partitionId), logs.committedTerm(partitionId));
        for (UncommittedEntry entry : logs.uncommittedEntries(partitionId)) {
            terms.note(entry.logIndex(), entry.term());
            terms.note(entry.lastLogIndex(), entry.term());
            if (entry.lost() != null) {
                lastGoneIndex = entry.lastLogIndex();
            }
        }
        terms.note(end.index(), end.term());
    }

    void onReopened(BucketStore reopened) {
        store = reopened;
        logs = reopened.replicatedLogs();
        erasuresAdded = -1;
        if (recent.hasReference()) {
            recent.clear(); // the frames may have moved
        }
    }

    private VoterConfiguration decodeConfiguration() {
        return ConfigurationCodec.decode(ByteBuffer.wrap(logs.configuration(partitionId)));
    }

    @Override
    public TermIndex end() {
        return end;
    }

    @Override
    public long lastExpiredOrLostIndex() {
        return lastGoneIndex;
    }

    @Override
    public long acceptedLossUpperBound() {
        return lossBound;
    }

    @Override
    public boolean isLost(long index) {
        if (index > 0 && index <= lossBound && !recent.has(index) && !isKnownLost(index)) {
            var _ = readToSend(index, /* maxBytes= */ 0);
        }
        return isKnownLost(index);
    }

    @Override
    public long firstEstimatedLostIndex() {
        if (guessedFrom < 0 || (unreadIndex > 0 && isEntryReadyToRead(unreadIndex))) {
            guessedFrom = 0;
            long index = logs.mayLackStreamVersions(partitionId) ? end.index() : 0;
            while (index > 0) {
                List<EncodedEntry> read = readToSend(index, /* maxBytes= */ 0);
                unreadIndex = read.isEmpty() ? index : 0;
                if (read.isEmpty() || !new ReplicatedEntry(read.getFirst()).hasEstimatedEnd()) {
                    break;
                }
                guessedFrom = read.getFirst().logIndex();
                index = guessedFrom - 1;
            }
        }
        return guessedFrom;
    }

    /** Returns true if the log has only lost runs with a guessed end from this index on. */
    boolean isGuessed(long index) {
        return index > 0 && firstEstimatedLostIndex() > 0 && index >= firstEstimatedLostIndex();
    }

    private boolean isKnownLost(long index) {
        return logs.isKnownLost(partitionId, index);
    }

    @Override
    public boolean isConfigurationLost() {
        return isKnownLost(configurationIndex);
    }

    @Override
    public boolean hasEntryMatchingEndOf(Entry lostRun) {
        return logs.hasUncommittedLastEntryOf(((ReplicatedEntry) lostRun).encoded().decodeRange());
    }

    @Override
    public long cachedTermAt(long index) {
        if (isKnownLost(index)) {
            return UNKNOWN_TERM;
        }
        if (index == 0) {
            return 0;
        }
        return index == end.index() ? end.term() : terms.termAt(index);
    }

    @Override
    public long termAt(long index) {
        long known = cachedTermAt(index);
        if (known >= 0 || isKnownLost(index)) {
            return known;
        }
        List<EncodedEntry> read = read(index, /* maxBytes= */ 0);
        return read.isEmpty() || isKnownLost(index) ? UNKNOWN_TERM : read.getFirst().term();
    }

    @Override
    public boolean isEntryReadyToRead(long index) {
        boolean isAtHand =
                recent.has(index)
                        || index > end.index()
                        || readFailure != null
                        || logs.catchUpReader().checkOrStartLoad(partitionId, index);
        awaitsHistory |= !isAtHand;
        return isAtHand;
    }

    /** Returns true if the protocol has waited for an entry since the last call. */
    boolean takeAwaitsHistory() {
        boolean hasWaited = awaitsHistory;
        awaitsHistory = false;
        return hasWaited;
    }

    @Override
    public int oldSegmentNumberOf(long index) {
        return recent.has(index) || index > end.index()
                ? -1
                : logs.estimateOldSegmentNumber(partitionId, index);
    }

    @Override
    public boolean isTermReadyToRead(long index) {
        if (cachedTermAt(index) >= 0 || isKnownLost(index)) {
            return true;
        }
        if (!isEntryReadyToRead(index)) {
            return false;
        }
        // Reading caches the term, which then survives the eviction of its segment.
        return !readToSend(index, /* maxBytes= */ 0).isEmpty()
                || index > end.index()
                || readFailure != null;
    }

    @Override
    public List<Entry> entriesFrom(long index) {
        return entriesFrom(index, /* isProbe= */ false);
    }

    @Override
    public List<Entry> entriesFrom(long index, boolean isProbe) {
        List<Entry> entries = withoutErased(batchFrom(index, isProbe));
        return logs.mayLackStreamVersions(partitionId)
                ? entries.stream()
                        .map(entry -> ((ReplicatedEntry) entry).encoded().withVersionCheck())
                        .<Entry>map(ReplicatedEntry::new)
                        .toList()
                : entries;
    }

    /** Returns entries up to the next lost run, or a lost run and the entries that follow it. */
    private List<Entry> batchFrom(long index, boolean isProbe) {
        List<Entry> entries = storedFrom(index, isProbe);
        if (entries.isEmpty() || index > lossBound) {
            return entries;
        }
        Entry first = entries.getFirst();
        List<Entry> rest = entries.subList(1, entries.size());
        if (first.isLost() && rest.isEmpty()) { // the receiver needs the next entry's term (L3)
            if (!isEntryReadyToRead(index + first.indexCount())) {
                return List.of();
            }
            rest = storedFrom(index + first.indexCount(), /* isProbe= */ true);
        }
        return Stream.concat(Stream.of(first), rest.stream().takeWhile(it -> !it.isLost()))
                .toList();
    }

    private List<Entry> storedFrom(long index, boolean isProbe) {
        return recent.has(index)
                ? recent.from(index, MESSAGE_BYTES)
                : readToSend(index, isProbe ? 0 : MESSAGE_BYTES).stream()
                        .map(entry -> entry.logIndex() < index ? entry.suffixFrom(index) : entry)
                        .<Entry>map(ReplicatedEntry::new)
                        .toList();
    }

    private List<Entry> withoutErased(List<Entry> entries) {
        return logs.mayChangeSentEntries()
                ? entries.stream().<Entry>map(this::withoutErased).toList()
                : entries;
    }

    /** Strips contents that await erasure, so that they are never replicated (rule X2). */
    private ReplicatedEntry withoutErased(Entry entry) {
        return new ReplicatedEntry(logs.stripDeletedEvents(((ReplicatedEntry) entry).encoded()));
    }

    /**
     * Reads entries that the protocol needs now. Waits for a free file descriptor, but unavailable
     * cold storage fails the replica.
     */
    private List<EncodedEntry> read(long index, int maxBytes) {
        FileDescriptorExhaustionBackoff retry = new FileDescriptorExhaustionBackoff();
        while (true) {
            try {
                return readOrThrow(index, maxBytes);
            } catch (StorageUnavailableException e) {
                if (!retry.awaitRetry(e)) {
                    return fail(index, e.toString());
                }
            }
        }
    }

    /** Reads entries for a follower; returns none while cold storage is unavailable. */
    private List<EncodedEntry> readToSend(long index, int maxBytes) {
        try {
            return readOrThrow(index, maxBytes);
        } catch (StorageUnavailableException e) {
            LOG.debug(
                    "partition {}: cannot read log entry {} for a follower while its file is"
                            + " unavailable",
                    partitionId,
                    index,
                    e);
            return List.of();
        }
    }

    @Override
    public List<Entry> prepareForSending(List<Entry> entries) {
        return withoutErased(entries);
    }

    /** Returns the parts of an entry's frame, which the caller must close; null if unavailable. */
    @Nullable List<StoredBytes> openForSending(EncodedEntry entry) {
        if (!entry.isReference()) {
            return List.of(StoredBytes.of(entry.frame()));
        }
        if (!logs.tryWrite()) {
            return null;
        }
        List<StoredBytes> frame = logs.openForSending(entry);
        if (frame == null) {
            recent.clear(); // the next attempt searches the segments
        }
        return frame;
    }

    /** Takes the replica out of replication, because it cannot read its own log. */
    private List<EncodedEntry> fail(long index, String reason) {
        readFailure = "entry %d cannot be read: %s".formatted(index, reason);
        LOG.error(
                "partition {} has stopped replicating on this node: {}", partitionId, readFailure);
        return List.of();
    }

    private List<EncodedEntry> readOrThrow(long index, int maxBytes)
            throws StorageUnavailableException {
        if (readFailure != null || index > end.index()) {
            return List.of();
        }
        List<EncodedEntry> read;
        try {
            read = logs.read(partitionId, index, maxBytes);
        } catch (StorageUnavailableException e) {
            throw e;
        } catch (IOException e) {
            return fail(index, e.toString());
        }
        if (read.isEmpty()) {
            return fail(index, "the entry is missing from its segment");
        }
        if (read.getFirst().kind() != FrameKind.LOST) {
            terms.note(index, read.getFirst().term());
        }
        if (read.getLast().kind() != FrameKind.LOST) {
            terms.note(read.getLast().lastLogIndex(), read.getLast().term());
        }
        return read;
    }

    @Override
    public int write(long index, List<Entry> entries) {
        int written = 0;
        for (Entry entry : entries) {
            ReplicatedEntry replicated = (ReplicatedEntry) entry;
            try {
                if (!logs.append(replicated.encoded(), isMajorityFull)) {
                    break;
                }
            } catch (ReplicatedLogs.MisfitException e) {
                LOG.error(
                        "partition {}: an entry from the leader does not match the local log",
                        partitionId,
                        e);
                return MISFIT;
            }
            EncodedEntry added = replicated.encoded();
            noteAdded(added.isLarge() ? logs.referenceTo(added) : added);
            written++;
        }
        return written;
    }

    void setMajorityFull(boolean isFull) {
        isMajorityFull = isFull;
    }

    @Override
    public boolean hasDiskSpaceForCatchUp(List<Entry> entries, boolean isUrgent) {
        if (!isUrgent && store.isReclaimingTombstoneMemory()) {
            return false;
        }
        long indexes = 0;
        long lengthBytes = 0;
        for (Entry entry : entries) {
            indexes += entry.indexCount();
            lengthBytes += entry.lengthBytes();
        }
        return store.diskSpaceGate().tryAdmitReplicaCopy(indexes, lengthBytes, isUrgent);
    }

    @Override
    public boolean hasDiskSpaceToLead() {
        return logs.hasDiskSpaceToLead();
    }

    @Override
    public boolean writeTermStart(long term) {
        return add(FrameKind.TERM_START, term, NOTHING);
    }

    @Override
    public boolean writeConfiguration(long term, VoterConfiguration wanted) {
        return add(FrameKind.CONFIGURATION, term, ConfigurationCodec.encode(wanted));
    }

    private boolean add(FrameKind kind, long term, byte[] body) {
        EncodedEntry entry = logs.appendControlEntry(partitionId, kind, term, body);
        if (entry != null) {
            noteAdded(entry);
        }
        return entry != null;
    }

    /** Updates the caches for an entry added to the log, as leader or as follower. */
    void noteAdded(EncodedEntry entry) {
        guessedFrom = 0;
        unreadIndex = 0;
        if (entry.logIndex() <= end.index()) {
            lossBound = Math.min(lossBound, entry.logIndex() - 1);
            terms.dropFrom(entry.logIndex());
        }
        terms.note(entry.logIndex(), entry.term());
        if (entry.kind().isGapMarker()) {
            lastGoneIndex = entry.lastLogIndex();
            lossBound = entry.kind() == FrameKind.LOST ? lastGoneIndex : lossBound;
            terms.note(lastGoneIndex, entry.term());
            recent.clear(); // the cache cannot hold an entry that spans several indexes
        } else {
            recent.put(entry.logIndex(), new ReplicatedEntry(entry));
        }
        end = new TermIndex(entry.term(), entry.lastLogIndex());
        lastLengthBytes = entry.lengthBytes();
        long index = logs.configurationIndex(partitionId);
        if (index != configurationIndex || entry.kind() == FrameKind.CONFIGURATION) {
            configurationIndex = index;
            configuration = decodeConfiguration();
        }
    }

    @Override
    public VoterConfiguration configuration() {
        return configuration;
    }

    @Override
    public long configurationIndex() {
        return configurationIndex;
    }

    @Override
    public void commitUpTo(long index) {
        store.commit(partitionId, index);
        hasCommitted = true;
        if (erasuresAdded != logs.committedTombstoneCount()) {
            // Cached entries can outlive the tombstone, so erase their contents now.
            erasuresAdded = logs.committedTombstoneCount();
            recent.replaceAll(this::withoutErased);
        }
    }

    /** Returns the committed events from a diverged index on; null if {@code index} is 0. */
    @Nullable Conflict conflictFrom(long index) {
        if (index != conflictIndex) {
            conflictIndex = index;
            List<EncodedEntry> read = index == 0 ? List.of() : read(index, /* maxBytes= */ 0);
            long first = read.isEmpty() ? 0 : read.getFirst().firstSequence();
            long end = isGuessed(index) ? first : store.watermark(partitionId).endSequence();
            conflict = index == 0 ? null : new Conflict(partitionId, first, end);
        }
        return conflict;
    }

    int lastLengthBytes() {
        return lastLengthBytes;
    }

    /** Records that all entries are on disk, and fully replicated up to {@code sharedIndex}. */
    void onWritten(long sharedIndex) {
        recent.onWritten(sharedIndex);
    }

    boolean hasCommitted() {
        return hasCommitted;
    }

    /** Returns true if entries were committed since the last call. */
    boolean takeCommitted() {
        boolean committed = hasCommitted;
        hasCommitted = false;
        return committed;
    }

    /** Returns why this log cannot be used, or null. */
    @Nullable String failure() {
        String failure = store.failure();
        String corruption = failure == null ? store.corruptionOf(partitionId) : failure;
        return corruption == null ? readFailure : corruption;
    }
}
