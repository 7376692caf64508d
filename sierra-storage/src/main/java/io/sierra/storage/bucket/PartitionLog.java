package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.ReplicaState;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition of an open bucket: its end, the suffix of it that is not confirmed yet,
 * what readers may see, and whether it is in service.
 *
 * <p>Invariant: {@code watermark <= nextSequence}, and they differ by the events in the unconfirmed
 * entries.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class PartitionLog {
    private final IntConsumer onFailure;
    private final Watermark watermark = new Watermark();
    private final LogFollower<UnconfirmedEntry> entries;
    private final Configurations configurations = new Configurations();

    /** Promised term: no leader of an earlier one is followed; 0 if nothing was promised. */
    private long promised;

    /** Last watermark that a frame has noted, apart from frames of entries. */
    private long notedWatermark;

    @Published private volatile @Nullable String damage;

    /** Whether an entry with events was appended, even one that was replaced later. */
    @Published private volatile boolean hasGotEvents;

    /**
     * An empty log.
     *
     * @param onFailure takes the id when the partition goes out of service, maybe more than once
     */
    PartitionLog(int partitionId, IntConsumer onFailure) {
        this.entries = new LogFollower<>(partitionId);
        this.onFailure = onFailure;
    }

    /** Confirmed ends of the logs that have one. */
    static List<Checkpoint.Position> positions(Collection<PartitionLog> logs) {
        return logs.stream()
                .filter(log -> !log.isEmpty())
                .map(PartitionLog::confirmedPosition)
                .toList();
    }

    /** Promises and configurations of the logs that have any. */
    static List<ReplicaState> replicaStates(Collection<PartitionLog> logs) {
        return logs.stream().map(PartitionLog::replicaState).filter(Objects::nonNull).toList();
    }

    /** The state of logs whose frames end at this offset. */
    static Bookmark bookmark(long fileOffset, Collection<PartitionLog> logs) {
        return new Bookmark(
                fileOffset,
                positions(logs),
                replicaStates(logs),
                logs.stream()
                        .flatMap(log -> log.unconfirmed().stream())
                        .map(UnconfirmedEntry::fileOffset)
                        .toList());
    }

    int partitionId() {
        return entries.partitionId();
    }

    Watermark watermark() {
        return watermark;
    }

    long lastLogIndex() {
        return entries.lastLogIndex();
    }

    long confirmedLogIndex() {
        return entries.confirmedIndex();
    }

    long nextSequence() {
        return entries.nextSequence();
    }

    /** Digest that the next entry carries as its chain. */
    int digest() {
        return entries.digest();
    }

    /** Reason why the partition is out of service, or null. */
    @Nullable String damage() {
        return damage;
    }

    /** Takes the partition out of service; the first reason stays. */
    void fail(String reason) {
        if (damage == null) {
            damage = reason;
            onFailure.accept(partitionId());
        }
    }

    /** Whether nothing of it was ever confirmed, as far as is known. */
    boolean isEmpty() {
        return entries.confirmedIndex() == 0 && damage == null;
    }

    /** Whether it has or had events, confirmed or not. Any thread. */
    boolean hasEvents() {
        return hasGotEvents || watermark.end() > 0;
    }

    /** Confirmed end, as the checkpoint of a new segment holds it. */
    Checkpoint.Position confirmedPosition() {
        return entries.confirmedPosition(damage != null);
    }

    /** Reason why an entry does not belong to the log, null if it does. */
    @Nullable String misfitOf(FrameReader entry) {
        return entries.misfitOf(entry);
    }

    /** Appends an entry that fits. */
    void append(UnconfirmedEntry entry, int entryDigest) {
        configurations.dropFrom(entry.logIndex());
        assert entry.firstSequence() >= watermark.end() : "visible events would be replaced";
        entries.take(entry, entryDigest);
        noteEvents();
    }

    private void noteEvents() {
        if (!hasGotEvents && nextSequence() > 0) {
            hasGotEvents = true;
        }
    }

    /** Drops the unconfirmed entries from an index on: they are not part of the log. */
    void dropFrom(long logIndex) {
        configurations.dropFrom(logIndex);
        entries.dropFrom(logIndex);
        assert nextSequence() >= watermark.end() : "visible events were dropped";
    }

    /** Configurations in the log: the replicas that decide about the partition. */
    Configurations configurations() {
        return configurations;
    }

    /** The term that was promised last; 0 if none was. */
    long promised() {
        return promised;
    }

    void promise(long term) {
        promised = Math.max(promised, term);
    }

    /**
     * State to be written for a replica that has got nothing new for a while: no later entry tells
     * that its last ones are confirmed. Null if there is nothing to write.
     */
    @Nullable ReplicaState unnotedWatermark() {
        long end = watermark.end();
        return promised == 0 || end == notedWatermark
                ? null
                : ReplicaState.of(partitionId(), promised, end);
    }

    /** Notes that a frame holds the current watermark. */
    void onWatermarkNoted() {
        notedWatermark = watermark.end();
    }

    /** Restores the state that a frame holds besides the log. */
    void restore(ReplicaState state) {
        promise(state.promised());
        notedWatermark = state.watermark();
        if (state.configurationIndex() > configurations.lastIndex()) {
            configurations.add(state.configurationIndex(), state.configuration());
        }
    }

    /** Lets the walk of a start read this log, which is empty so far. */
    void beReadBy(LogWalk walk) {
        walk.followInto(entries);
        String known = damage;
        if (known != null) {
            walk.noteLoss(partitionId(), known);
        }
    }

    /** Takes note of an entry that the walk has added. */
    void onRead(FrameReader entry) {
        configurations.dropFrom(entry.logIndex());
        if (entry.kind() == FrameKind.CONFIGURATION) {
            configurations.add(entry.logIndex(), entry.body());
        }
        noteEvents();
    }

    /** Makes the confirmed events visible. */
    void publish() {
        watermark.advanceTo(entries.confirmedSequence());
    }

    /** State that the next segment must hold besides the confirmed log; null if there is none. */
    @Nullable ReplicaState replicaState() {
        long index = configurations.indexAt(confirmedLogIndex());
        return promised == 0 && index == 0
                ? null
                : new ReplicaState(
                        partitionId(),
                        promised,
                        index,
                        configurations.validAt(confirmedLogIndex()),
                        watermark.end());
    }

    /** Term of the last entry; 0 if there is none. */
    long lastTerm() {
        return entries.lastTerm();
    }

    /** Whether there are entries that are not confirmed. */
    boolean hasUnconfirmed() {
        return entries.confirmedIndex() < entries.lastLogIndex();
    }

    /** Those entries, in their order. */
    List<UnconfirmedEntry> unconfirmed() {
        return entries.unconfirmed();
    }

    /** Length of their frames; adds it up each time. */
    long unconfirmedBytes() {
        return unconfirmed().stream().mapToLong(UnconfirmedEntry::lengthBytes).sum();
    }

    /** Notes the new place of an unconfirmed entry's frame. */
    void move(UnconfirmedEntry entry, int segmentNumber, long fileOffset) {
        entries.replace(entry, entry.at(segmentNumber, fileOffset));
    }

    /** Confirms the entries up to this index, inclusive, and makes their events visible. */
    void confirmUpTo(long logIndex, Consumer<UnconfirmedEntry> index) {
        entries.confirmUpTo(logIndex, index);
        configurations.confirmUpTo(confirmedLogIndex());
        publish();
    }
}
