package io.sierra.storage.log;

import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentCheckpoint;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one partition's log: its end, its uncommitted suffix, its watermark, and
 * whether the partition is offline.
 *
 * <p>Invariant: {@code watermark <= nextSequence}. The difference is the number of events in
 * uncommitted entries.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class PartitionLog {
    private final IntConsumer onFailure;
    private Watermark watermark = new Watermark();
    private final PartitionLogTracker<UncommittedEntry> entries;
    private final ReplicaConfigurationHistory configurations = new ReplicaConfigurationHistory();

    /** The lost runs that were read or written since startup: first index to last index. */
    private final NavigableMap<Long, Long> lostRuns = new TreeMap<>();

    private boolean hasLosses;

    /** The highest term voted for (promised), or 0. Leaders of earlier terms are rejected. */
    private long promised;

    private long replicatedNanos;

    /** The last watermark that was written in a frame other than a log entry. */
    private long persistedWatermark;

    @Published private volatile @Nullable String corruption;

    /** Whether an offline partition can be healed from other replicas. */
    private final boolean isReplica;

    /**
     * True if recovery may have missed the log's last entries or a promise. Set before publication.
     */
    private boolean hasUnknownEnd;

    private final AtomicInteger failures = new AtomicInteger();

    /** True if an entry with events was ever appended, even if that entry was later replaced. */
    @Published private volatile boolean hasHadEvents;

    /** Set before {@link #corruption}, and shared by the logs of an open bucket. */
    @Published private volatile AtomicBoolean isAnyCorrupt = new AtomicBoolean();

    /** Creates an empty log. {@code onFailure} gets the partition id when it goes offline. */
    public PartitionLog(int partitionId, IntConsumer onFailure) {
        this(partitionId, /* isReplica= */ false, onFailure);
    }

    public PartitionLog(int partitionId, boolean isReplica, IntConsumer onFailure) {
        this.isReplica = isReplica;
        this.entries = new PartitionLogTracker<>(partitionId);
        this.onFailure = onFailure;
    }

    /** Returns the committed position of each non-empty log. */
    public static List<SegmentCheckpoint.Position> committedPositions(
            Collection<PartitionLog> logs) {
        return logs.stream()
                .filter(log -> !log.isEmpty())
                .map(PartitionLog::committedPosition)
                .toList();
    }

    /** Returns the election promises and replica configurations of the logs that have any. */
    public static List<ReplicaState> replicaStates(Collection<PartitionLog> logs) {
        return logs.stream().map(PartitionLog::replicaState).filter(Objects::nonNull).toList();
    }

    /** Captures the state of the logs at a file offset, so that recovery can start there. */
    public static RecoveryBookmark createRecoveryBookmark(
            long fileOffset, Collection<PartitionLog> logs) {
        return new RecoveryBookmark(
                fileOffset,
                committedPositions(logs),
                replicaStates(logs),
                logs.stream()
                        .flatMap(log -> log.uncommittedEntries().stream())
                        .map(UncommittedEntry::fileOffset)
                        .toList());
    }

    public int partitionId() {
        return entries.partitionId();
    }

    public Watermark watermark() {
        return watermark;
    }

    /** Takes over the watermark that readers know from before the bucket was reopened. */
    public void inheritWatermark(PartitionLog previous) {
        previous.watermark.resetTo(watermark.endSequence());
        watermark = previous.watermark;
        replicatedNanos = previous.replicatedNanos;
        lostRuns.putAll(previous.lostRuns.headMap(lastLogIndex(), /* inclusive= */ true));
        hasLosses |= previous.hasLosses;
    }

    public long lastLogIndex() {
        return entries.lastLogIndex();
    }

    public long committedLogIndex() {
        return entries.committedIndex();
    }

    public long nextSequence() {
        return entries.nextSequence();
    }

    /** Returns the last entry's digest, which the next entry stores as its chain value. */
    public int lastDigest() {
        return entries.lastDigest();
    }

    /** Returns why the partition is offline, or null. */
    public @Nullable String offlineReason() {
        return corruption;
    }

    /** Takes the partition offline. The first reason is kept. */
    public void fail(String reason) {
        failures.incrementAndGet();
        suspend(reason);
    }

    /** Like {@link #fail}, for corruption that recovery has found in the open segment. */
    public void failWithUnknownEnd(String reason) {
        hasUnknownEnd = true;
        fail(reason);
    }

    /**
     * Returns true if the log cannot continue without a repair of the open segment or its
     * checkpoint.
     */
    public boolean hasUnknownLogEnd() {
        return isReplica ? hasUnknownEnd : corruption != null;
    }

    /** Counts the calls of {@link #fail}, each of which may have left an index incomplete. */
    public int failureCount() {
        return failures.get();
    }

    /** Sets a flag if the partition is offline, or when it goes offline. */
    public void reportCorruptionTo(AtomicBoolean flag) {
        isAnyCorrupt = flag;
        if (corruption != null) {
            flag.set(true);
        }
    }

    /** Takes the partition offline while a segment is healed. The first reason is kept. */
    public void suspend(String reason) {
        if (corruption == null) {
            isAnyCorrupt.set(true);
            corruption = reason;
            onFailure.accept(partitionId());
        }
    }

    /** Returns true if the log is known to have no committed entry. */
    boolean isEmpty() {
        return entries.committedIndex() == 0 && !hasUnknownLogEnd();
    }

    /** Returns true if the log has ever had events, committed or not. Any thread. */
    public boolean hasEvents() {
        return hasHadEvents || watermark.endSequence() > 0;
    }

    /** Returns the committed position, for the checkpoint of a new segment. */
    public SegmentCheckpoint.Position committedPosition() {
        return entries.committedPosition(hasUnknownLogEnd());
    }

    /** Returns why the entry does not continue this log, or null if it does. */
    public @Nullable String mismatchReason(FrameReader entry) {
        return entries.mismatchReason(entry);
    }

    /** Appends an entry for which {@link #mismatchReason} returned null. */
    public void append(UncommittedEntry entry, int entryDigest) {
        configurations.dropFrom(entry.logIndex());
        assert entry.firstSequence() >= watermark.endSequence()
                : "an append must not replace events below the watermark";
        entries.append(entry, entryDigest);
        noteEvents();
    }

    /** Remembers the time that another node assigned to the events of an entry. */
    public void onReplicated(FrameReader entry) {
        entry.rewindEvents();
        while (entry.kind().hasEvents() && entry.nextEvent()) {
            if (SubMillisecondTimestamp.isAssigned(entry.timestampNanos())) {
                replicatedNanos = entry.timestampNanos();
                break;
            }
        }
    }

    /** Returns the last event time that another leader assigned since startup, or 0. */
    public long lastReplicatedTimestampNanos() {
        return replicatedNanos;
    }

    private void noteEvents() {
        if (!hasHadEvents && nextSequence() > 0) {
            hasHadEvents = true;
        }
    }

    /** Drops the uncommitted entries at or after the index. */
    public void truncateFrom(long logIndex) {
        configurations.dropFrom(logIndex);
        entries.truncateFrom(logIndex);
        assert nextSequence() >= watermark.endSequence()
                : "a truncation must not drop events below the watermark";
    }

    public ReplicaConfigurationHistory configurations() {
        return configurations;
    }

    /** Returns the highest promised term, or 0 if none was promised. */
    public long promisedTerm() {
        return promised;
    }

    public void promiseTerm(long term) {
        promised = Math.max(promised, term);
    }

    /**
     * Returns the state that an idle replica writes to persist its watermark, since no later entry
     * records that the last entries are committed. Returns null if there is nothing to write.
     */
    public @Nullable ReplicaState unpersistedWatermark() {
        long end = watermark.endSequence();
        return promised == 0 || end == persistedWatermark
                ? null
                : ReplicaState.of(partitionId(), promised, end);
    }

    public void onWatermarkPersisted() {
        persistedWatermark = watermark.endSequence();
    }

    /** Restores the promise, watermark and configuration from a recovered frame. */
    public void restore(ReplicaState state) {
        promiseTerm(state.promised());
        persistedWatermark = state.watermark();
        if (state.configurationIndex() > configurations.lastIndex()) {
            configurations.add(state.configurationIndex(), state.configuration());
        }
    }

    /** Registers this still empty log with the walk that replays the segment at startup. */
    public void registerWith(LogWalk walk) {
        walk.trackPartition(entries);
        String known = corruption;
        if (known != null && hasUnknownLogEnd()) {
            walk.recordLoss(partitionId(), known);
        }
    }

    /** Updates the configurations and the event flag for an entry that recovery has replayed. */
    public void onEntryReplayed(FrameReader entry) {
        configurations.dropFrom(entry.logIndex());
        if (entry.kind() == FrameKind.CONFIGURATION) {
            configurations.add(entry.logIndex(), entry.body());
        } else if (entry.kind() == FrameKind.LOST) {
            recordLostRange(entry);
        }
        noteEvents();
    }

    /** Records a LOST frame. Replication transfers a jump like a lost run of one entry. */
    public void recordLostRange(FrameReader run) {
        lostRuns.put(run.logIndex(), run.lastLogIndex());
        hasLosses |= run.isAcceptedLoss();
    }

    /** Returns true if a lost run other than a jump was read or written since startup. */
    public boolean hasLosses() {
        return hasLosses;
    }

    public boolean isKnownLost(long logIndex) {
        Map.Entry<Long, Long> run = lostRuns.isEmpty() ? null : lostRuns.floorEntry(logIndex);
        return run != null && logIndex <= run.getValue();
    }

    /** Returns the position after an entry that is uncommitted, or is the last committed entry. */
    public SegmentCheckpoint.Position positionAfter(long logIndex) {
        long term = committedPosition().lastTerm();
        for (UncommittedEntry next : uncommittedEntries()) {
            if (next.logIndex() == logIndex + 1) {
                return new SegmentCheckpoint.Position(
                        partitionId(),
                        next.chain(),
                        logIndex,
                        term,
                        next.firstSequence(),
                        watermark.endSequence(),
                        /* corrupted= */ false);
            }
            term = next.term();
        }
        return entries.endPosition(/* corrupted= */ false);
    }

    /** Advances the watermark, making the committed events visible. */
    public void publishWatermark() {
        watermark.advanceTo(entries.committedSequence());
    }

    /** Returns the promise and configuration to copy into a new segment, or null if none. */
    @Nullable ReplicaState replicaState() {
        long index = configurations.indexAt(committedLogIndex());
        return promised == 0 && index == 0
                ? null
                : new ReplicaState(
                        partitionId(),
                        promised,
                        index,
                        configurations.validAt(committedLogIndex()),
                        watermark.endSequence());
    }

    /** Term of the last entry; 0 if there is none. */
    public long lastTerm() {
        return entries.lastTerm();
    }

    public boolean hasUncommitted() {
        return entries.committedIndex() < entries.lastLogIndex();
    }

    /** Returns the uncommitted entries in log order. */
    public List<UncommittedEntry> uncommittedEntries() {
        return entries.uncommittedEntries();
    }

    /** Returns the total frame length of the uncommitted entries. Takes linear time. */
    public long uncommittedBytes() {
        return uncommittedEntries().stream().mapToLong(UncommittedEntry::lengthBytes).sum();
    }

    /** Updates an uncommitted entry's location after its frame was copied to a new segment. */
    public void relocateEntry(UncommittedEntry entry, int segmentNumber, long fileOffset) {
        entries.replace(entry, entry.withLocation(segmentNumber, fileOffset));
    }

    /** Commits the entries up to and including the index, and makes their events visible. */
    public void commitUpTo(long logIndex, Consumer<UncommittedEntry> index) {
        entries.commitUpTo(logIndex, index);
        configurations.commitUpTo(committedLogIndex());
        publishWatermark();
    }
}
