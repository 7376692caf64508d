package io.sierra.cluster.replica;

import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.partition.Configuration;
import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log of a partition in the store of this node. */
@OwnedBy(OwnedBy.Role.BUCKET)
final class StoredLog implements ReplicaLog {
    /** Maximum length of the entries in a message; one that is longer goes alone. */
    private static final int MESSAGE_BYTES = 40_000;

    /** Term of an entry that could not be read; no entry has it. */
    private static final long UNKNOWN_TERM = -1;

    /** Result of {@link #write} for entries that do not fit. */
    private static final int MISFIT = -1;

    private static final byte[] NOTHING = {};

    private static final Logger LOG = LoggerFactory.getLogger(StoredLog.class);

    private final int partitionId;
    private final BucketStore store;
    private final ReplicatedLogs logs;
    private final RecentEntries recent;
    private final KnownTerms terms = new KnownTerms();

    /** Decoded once, since the protocol asks for it all the time. */
    private Configuration configuration;

    private long configurationIndex;

    /** Known here, since the protocol asks for it all the time. */
    private LogPoint end;

    /** End of the last run that has come from another node; own ones are confirmed. */
    private long lastGoneIndex;

    private int lastLengthBytes;

    private @Nullable String readFailure;

    /** Last result of {@link #conflictFrom}, and its index. */
    private @Nullable Conflict conflict;

    private long conflictIndex;

    /** Number of erasures that {@link #recent} has followed. */
    private int erasuresAdded;

    /** Whether readers see more than at the last {@link #takeConfirmed}. */
    private boolean hasConfirmed;

    private boolean isMajorityFull;

    StoredLog(int partitionId, BucketStore store, long recentBytes) {
        this.partitionId = partitionId;
        this.store = store;
        this.logs = store.replicatedLogs();
        this.recent = new RecentEntries(recentBytes);
        this.configurationIndex = logs.configurationIndex(partitionId);
        this.configuration = decodeConfiguration();
        this.end = new LogPoint(logs.lastTerm(partitionId), store.lastLogIndex(partitionId));
        terms.note(store.confirmedLogIndex(partitionId), logs.confirmedTerm(partitionId));
        for (UnconfirmedEntry entry : logs.unconfirmed(partitionId)) {
            terms.note(entry.logIndex(), entry.term());
            terms.note(entry.lastLogIndex(), entry.term());
            if (entry.lost() != null) {
                lastGoneIndex = entry.lastLogIndex();
            }
        }
        terms.note(end.index(), end.term());
    }

    private Configuration decodeConfiguration() {
        return ConfigurationCodec.decode(ByteBuffer.wrap(logs.configuration(partitionId)));
    }

    @Override
    public LogPoint end() {
        return end;
    }

    @Override
    public long lastGoneIndex() {
        return lastGoneIndex;
    }

    @Override
    public long knownTermAt(long index) {
        if (index == 0) {
            return 0;
        }
        return index == end.index() ? end.term() : terms.termAt(index);
    }

    @Override
    public long termAt(long index) {
        long known = knownTermAt(index);
        if (known >= 0) {
            return known;
        }
        List<EncodedEntry> read = read(index, /* maxBytes= */ 0);
        return read.isEmpty() ? UNKNOWN_TERM : read.getFirst().term();
    }

    @Override
    public boolean isAtHand(long index) {
        return recent.has(index)
                || index > end.index()
                || readFailure != null
                || logs.isAtHand(partitionId, index);
    }

    @Override
    public boolean isTermAtHand(long index) {
        if (knownTermAt(index) >= 0) {
            return true;
        }
        if (!isAtHand(index)) {
            return false;
        }
        // Known from now on, even if its segment gives way to another.
        return !readToSend(index, /* maxBytes= */ 0).isEmpty()
                || index > end.index()
                || readFailure != null;
    }

    @Override
    public List<Entry> entriesFrom(long index) {
        List<Entry> entries =
                recent.has(index)
                        ? recent.from(index, MESSAGE_BYTES)
                        : readToSend(index, MESSAGE_BYTES).stream()
                                .map(entry -> entry.logIndex() < index ? entry.from(index) : entry)
                                .<Entry>map(ReplicatedEntry::new)
                                .toList();
        return logs.hasErasures()
                ? entries.stream().<Entry>map(this::withoutErased).toList()
                : entries;
    }

    /** Nobody gets events that are to be erased (X2). */
    private ReplicatedEntry withoutErased(Entry entry) {
        return new ReplicatedEntry(logs.withoutErased(((ReplicatedEntry) entry).encoded()));
    }

    /** Reads entries for a decision, which cannot wait for an archive that is away. */
    private List<EncodedEntry> read(long index, int maxBytes) {
        try {
            return readUnlessAway(index, maxBytes);
        } catch (UnreachableException e) {
            return fail(index, e.toString());
        }
    }

    /** Reads entries for another node; none while the archive is away, and that node waits. */
    private List<EncodedEntry> readToSend(long index, int maxBytes) {
        try {
            return readUnlessAway(index, maxBytes);
        } catch (UnreachableException e) {
            LOG.debug("partition {}: entry {} cannot be read now", partitionId, index, e);
            return List.of();
        }
    }

    /** A node that cannot read its own log can neither lead nor help others. */
    private List<EncodedEntry> fail(long index, String reason) {
        readFailure = "entry %d cannot be read: %s".formatted(index, reason);
        LOG.error(
                "partition {} has stopped replicating on this node: {}", partitionId, readFailure);
        return List.of();
    }

    private List<EncodedEntry> readUnlessAway(long index, int maxBytes)
            throws UnreachableException {
        if (readFailure != null || index > end.index()) {
            return List.of();
        }
        List<EncodedEntry> read;
        try {
            read = logs.read(partitionId, index, maxBytes);
        } catch (UnreachableException e) {
            throw e;
        } catch (IOException e) {
            return fail(index, e.toString());
        }
        if (read.isEmpty()) {
            return fail(index, "the entry is a placeholder for lost entries");
        }
        terms.note(index, read.getFirst().term());
        terms.note(read.getLast().lastLogIndex(), read.getLast().term());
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
            noteAdded(replicated.encoded());
            written++;
        }
        return written;
    }

    /** See {@link ReplicatedLogs#append(EncodedEntry, boolean)}. */
    void setMajorityFull(boolean isFull) {
        isMajorityFull = isFull;
    }

    @Override
    public boolean hasRoomToLead() {
        return logs.hasRoomToLead();
    }

    @Override
    public boolean writeStart(long term) {
        return add(FrameKind.TERM_START, term, NOTHING);
    }

    @Override
    public boolean writeConfiguration(long term, Configuration wanted) {
        return add(FrameKind.CONFIGURATION, term, ConfigurationCodec.encode(wanted));
    }

    private boolean add(FrameKind kind, long term, byte[] body) {
        EncodedEntry entry = logs.add(partitionId, kind, term, body);
        if (entry != null) {
            noteAdded(entry);
        }
        return entry != null;
    }

    /** Notes an entry that was added to the log, by this node or another one. */
    void noteAdded(EncodedEntry entry) {
        if (entry.logIndex() <= end.index()) {
            terms.dropFrom(entry.logIndex());
        }
        terms.note(entry.logIndex(), entry.term());
        if (entry.kind() == FrameKind.GONE) {
            lastGoneIndex = entry.lastLogIndex();
            terms.note(lastGoneIndex, entry.term());
            recent.clear(); // it has a place for each index
        } else {
            recent.put(entry.logIndex(), new ReplicatedEntry(entry));
        }
        end = new LogPoint(entry.term(), entry.lastLogIndex());
        lastLengthBytes = entry.lengthBytes();
        long index = logs.configurationIndex(partitionId);
        if (index != configurationIndex || entry.kind() == FrameKind.CONFIGURATION) {
            configurationIndex = index;
            configuration = decodeConfiguration();
        }
    }

    @Override
    public Configuration configuration() {
        return configuration;
    }

    @Override
    public long configurationIndex() {
        return configurationIndex;
    }

    @Override
    public void confirm(long index) {
        store.confirm(partitionId, index);
        hasConfirmed = true;
        if (erasuresAdded != logs.erasuresAdded()) {
            // They may stay in memory until long after the order is carried out and forgotten.
            erasuresAdded = logs.erasuresAdded();
            recent.replaceAll(this::withoutErased);
        }
    }

    /** Confirmed events from an index on, which others lack; null if it is 0. */
    @Nullable Conflict conflictFrom(long index) {
        if (index != conflictIndex) {
            conflictIndex = index;
            List<EncodedEntry> read = index == 0 ? List.of() : read(index, /* maxBytes= */ 0);
            long first = read.isEmpty() ? 0 : read.getFirst().firstSequence();
            long end = store.watermark(partitionId).end();
            conflict = index == 0 ? null : new Conflict(partitionId, first, end);
        }
        return conflict;
    }

    /** Bytes of the entry that was added last. */
    int lastLengthBytes() {
        return lastLengthBytes;
    }

    /**
     * Notes that everything that was added is on disk.
     *
     * @param sharedIndex index up to which no other replica waits for entries
     */
    void onWritten(long sharedIndex) {
        recent.onWritten(sharedIndex);
    }

    /** Next result of {@link #takeConfirmed}. */
    boolean hasConfirmed() {
        return hasConfirmed;
    }

    /** Whether something has become visible since the last call. */
    boolean takeConfirmed() {
        boolean confirmed = hasConfirmed;
        hasConfirmed = false;
        return confirmed;
    }

    /** Reason why this log cannot be used, or null. */
    @Nullable String failure() {
        String failure = store.failure();
        String damage = failure == null ? store.damageOf(partitionId) : failure;
        return damage == null ? readFailure : damage;
    }
}
