package io.sierra.storage.bucket;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.Features;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.ReplicaState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs of a bucket's partitions as replicas of others: they take entries that another node has
 * made, keep promises, and give entries to replicas that lack them.
 *
 * <p>An entry that is added here is staged like an append, and durable after the same {@link
 * BucketStore#write} and {@link BucketStore#sync}. It is not added if there is no room, or after a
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
    private final StoredEntries stored;
    private final FeatureGate features;
    private final Erasures hidden;
    private final Erasures confirmed;
    private final FrameEraser eraser = new FrameEraser();
    private final FrameEncoder encoder = new FrameEncoder();
    private final FrameReader reader;

    ReplicatedLogs(
            int bucketId,
            BucketFiles files,
            IntFunction<PartitionLog> logs,
            BucketWriter writer,
            Collection<PartitionLog> staged,
            Erasures hidden,
            Erasures confirmed,
            ArchiveReads archive) {
        this.bucketId = bucketId;
        this.logs = logs;
        this.writer = writer;
        this.staged = staged;
        this.stored = new StoredEntries(bucketId, files, archive);
        this.features = files.features();
        this.hidden = hidden;
        this.confirmed = confirmed;
        this.reader =
                new FrameReader(files.segment(bucketId, 0), "a new frame", MemorySegment.NULL);
    }

    /** Refusal of an entry that belongs to another log. */
    public static final class MisfitException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        MisfitException(String misfit) {
            super(misfit);
        }
    }

    /** Term of the last confirmed entry of a partition's log; 0 if there is none. */
    public long confirmedTerm(int partitionId) {
        return log(partitionId).confirmedPosition().lastTerm();
    }

    /** Term of the last entry of a partition's log; 0 if there is none. */
    public long lastTerm(int partitionId) {
        return log(partitionId).lastTerm();
    }

    /** The term that was promised last; 0 if none was. */
    public long promised(int partitionId) {
        return log(partitionId).promised();
    }

    /** The last configuration in the log, confirmed or not; empty if there is none. */
    public byte[] configuration(int partitionId) {
        return log(partitionId).configurations().last();
    }

    /** Log index of that configuration; 0 if there is none. */
    public long configurationIndex(int partitionId) {
        return log(partitionId).configurations().lastIndex();
    }

    /** Stages a promise; false if there is no room for it. */
    public boolean promise(int partitionId, long term) {
        long watermark = log(partitionId).watermark().end();
        List<ReplicaState> states = List.of(ReplicaState.of(partitionId, term, watermark));
        int length = (int) FrameEncoder.lengthOfReplicas(states);
        if (!hasRoom(length, /* isVote= */ true)) {
            return false;
        }
        encoder.encodeReplicas(writer.reserve(length), writer.stamp(/* watermark= */ 0), states);
        log(partitionId).promise(term);
        return true;
    }

    /** Whether {@link #add} would find room for the entry that begins a leadership. */
    public boolean hasRoomToLead() {
        return hasRoom((int) FrameEncoder.lengthOfEntry(0), /* isVote= */ true);
    }

    /** Whether events would find room; there may be no appends that would find out. */
    public boolean hasRoomForEvents() {
        return hasRoom((int) FrameEncoder.lengthOfEntry(0), /* isVote= */ false);
    }

    /**
     * Adds an entry without events.
     *
     * @param kind {@link FrameKind#TERM_START} or {@link FrameKind#CONFIGURATION}
     * @param body contents of the entry
     * @return the entry; null if there is no room for it
     */
    public @Nullable EncodedEntry add(int partitionId, FrameKind kind, long term, byte[] body) {
        PartitionLog log = log(partitionId);
        int length = (int) FrameEncoder.lengthOfEntry(body.length);
        if (!hasRoom(length, kind == FrameKind.TERM_START)) {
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
                        log.digest(),
                        /* transactionIdMostSignificantBits= */ 0,
                        /* transactionIdLeastSignificantBits= */ 0,
                        NO_KEY);
        FrameStamp stamp = writer.stamp(log.watermark().end());
        ByteBuffer buffer = writer.reserve(length);
        int start = buffer.position();
        int digest = encoder.encodeEntry(buffer, stamp, entry, body);
        EncodedEntry encoded = EncodedEntry.copyOf(buffer, start);
        readAt(stamp, buffer, start);
        take(log, encoded, UnconfirmedEntry.of(reader), digest);
        return encoded;
    }

    /**
     * Appends an entry that a leader has made. It replaces the entry at its index and all after
     * that.
     *
     * @return false if there is no room for it, or {@link FeatureGate} cannot allow it now
     * @throws MisfitException if the two logs differ before it; nothing has changed then
     */
    public boolean append(EncodedEntry sent) {
        return append(sent, /* isMajorityFull= */ false);
    }

    /**
     * The same.
     *
     * @param isMajorityFull whether the leader accepts no new events, so that any entry may use the
     *     reserve
     */
    public boolean append(EncodedEntry sent, boolean isMajorityFull) {
        PartitionLog log = log(sent.partitionId());
        EncodedEntry entry = sent.isCut() ? chained(sent, log) : sent;
        if (!writer.mayWait(log, entry.lengthBytes(), replacedBytes(log, entry.logIndex()))
                || !(hasRoom(entry.lengthBytes(), entry.kind() == FrameKind.TERM_START)
                        || hasRoomInReserve(entry, isMajorityFull))) {
            return false;
        }
        FrameStamp stamp = writer.stamp(log.watermark().end());
        ByteBuffer buffer = writer.reserve(entry.lengthBytes());
        int start = buffer.position();
        buffer.put(entry.frame());
        encoder.restamp(buffer, start, stamp);
        readAt(stamp, buffer, start);
        String misfit = log.misfitOf(reader);
        if (misfit != null) {
            buffer.position(start);
            throw new MisfitException(misfit);
        }
        UnconfirmedEntry added = UnconfirmedEntry.of(reader);
        String ofOrders = featureOfOrders(added.erasure());
        if ((reader.hasLongStreamId() && !mayHave(Features.LONG_IDS))
                || (ofOrders != null && !mayHave(ofOrders))) {
            buffer.position(start);
            return false;
        }
        take(log, entry, added, reader.digest());
        return true;
    }

    /** X5: gives the rest of a run the sequence and the chain that this log has at its index. */
    private static EncodedEntry chained(EncodedEntry cut, PartitionLog log) {
        long sequence = log.nextSequence();
        int chain = log.digest();
        for (UnconfirmedEntry held : log.unconfirmed()) {
            if (held.logIndex() == cut.logIndex()) {
                sequence = held.firstSequence();
                chain = held.chain();
            }
        }
        LostEntries run = cut.run();
        if (run.endSequence() - sequence <= run.lastLogIndex() - run.logIndex()) {
            throw new MisfitException(
                    "entries %d to %d of partition %d cannot have the sequences from %d to %d"
                            .formatted(
                                    run.logIndex(),
                                    run.lastLogIndex(),
                                    run.partitionId(),
                                    sequence,
                                    run.endSequence()));
        }
        return EncodedEntry.ofGone(run.from(run.logIndex(), sequence, chain));
    }

    /** Feature that the entry at the reader needs, as an order or as the result of one; or null. */
    private @Nullable String featureOfOrders(@Nullable Erasure order) {
        if (order != null) {
            return order.expiry() == null ? Features.ERASURES : Features.EXPIRED;
        }
        if (reader.kind() != FrameKind.ERASED) {
            return reader.kind() == FrameKind.GONE ? Features.EXPIRED : null;
        }
        boolean hasExpired = false;
        reader.rewindEvents();
        while (!hasExpired && reader.nextEvent()) {
            hasExpired = reader.isExpired();
        }
        return hasExpired ? Features.EXPIRED : Features.ERASURES;
    }

    private boolean mayHave(String feature) {
        try {
            return features.allow(feature, /* isNew= */ false) == null;
        } catch (IOException e) {
            LOG.error("cannot store a replicated entry until meta.json can be written", e);
            return false;
        }
    }

    /** Length of the entries that one at this index replaces. */
    private static long replacedBytes(PartitionLog log, long logIndex) {
        return logIndex > log.lastLogIndex()
                ? 0
                : log.unconfirmed().stream()
                        .filter(held -> held.logIndex() >= logIndex)
                        .mapToLong(UnconfirmedEntry::lengthBytes)
                        .sum();
    }

    /** Moves the reader to the frame in a buffer, from this index to the buffer's position. */
    private void readAt(FrameStamp stamp, ByteBuffer buffer, int start) {
        MemorySegment frame =
                MemorySegment.ofBuffer(buffer.slice(start, buffer.position() - start));
        reader.standAt(stamp.segment(), frame, stamp.fileOffset());
    }

    /** Takes the entry at the reader. */
    private void take(PartitionLog log, EncodedEntry entry, UnconfirmedEntry added, int digest) {
        if (entry.logIndex() <= log.lastLogIndex()) {
            log.unconfirmed().stream()
                    .filter(held -> held.logIndex() >= entry.logIndex())
                    .forEach(this::drop);
            long end = log.nextSequence();
            log.dropFrom(entry.logIndex());
            tellOfReplaced(log, end);
        }
        log.append(added, digest);
        if (entry.kind() == FrameKind.CONFIGURATION) {
            log.configurations().add(entry.logIndex(), reader.body());
        }
        writer.noteUnconfirmed(entry.lengthBytes());
        staged.add(log);
    }

    private void drop(UnconfirmedEntry entry) {
        writer.drop(entry);
        Erasure erasure = entry.erasure();
        if (erasure != null) {
            hidden.remove(erasure); // a start may have followed it
        }
    }

    /**
     * Logs replaced events. Most were never acknowledged; the message is for those that were,
     * shortly before the copy of a disk that is now put back.
     */
    private void tellOfReplaced(PartitionLog log, long end) {
        if (log.nextSequence() < end) {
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
     * Entries of a partition's log that are on disk, from this index on. May pass over a whole
     * segment, unless the first one {@link #isAtHand}.
     *
     * @param maxBytes of all but the first
     * @return in their order, the first one a run that may begin earlier; empty if they cannot be
     *     read
     */
    public List<EncodedEntry> read(int partitionId, long logIndex, int maxBytes)
            throws IOException {
        return stored.read(
                partitionId, logIndex, maxBytes, writer.segments() - 1, writer.writtenEnd());
    }

    /** Whether an entry is {@link #read} without a long search; if not, a search is under way. */
    public boolean isAtHand(int partitionId, long logIndex) {
        return stored.isAtHand(partitionId, logIndex, writer.segments() - 1, writer.writtenEnd());
    }

    /** Whether {@link #search} has work. Afterwards more entries may be at hand. */
    public boolean isSearching() {
        return stored.isSearching();
    }

    /** Goes on with the search for entries, by a few megabytes. */
    public void search() {
        stored.search(writer.segments() - 1, writer.writtenEnd());
    }

    /** Entries of a partition's log that are not confirmed, in their order. */
    public List<UnconfirmedEntry> unconfirmed(int partitionId) {
        return List.copyOf(log(partitionId).unconfirmed());
    }

    /** Whether there are events that are to be erased. */
    public boolean hasErasures() {
        return !confirmed.isEmpty();
    }

    /** Number that grows with each confirmed order to erase events. */
    public int erasuresAdded() {
        return confirmed.added();
    }

    /**
     * An entry as others may get it: without events that are to be erased. Only confirmed orders
     * count: what another node gets without contents never comes back (X2).
     */
    public EncodedEntry withoutErased(EncodedEntry entry) {
        if (!entry.kind().hasEvents()) {
            return entry;
        }
        reader.standAt(reader.segment(), MemorySegment.ofArray(entry.frame()), 0);
        if (!confirmed.concernAny(reader)) {
            return entry;
        }
        ByteBuffer bytes = ByteBuffer.allocate(entry.lengthBytes()).order(ByteOrder.LITTLE_ENDIAN);
        eraser.putWithout(
                reader,
                confirmed::erase,
                confirmed::expire,
                /* lengthBytes= */ 0,
                bytes,
                new FrameStamp(reader.segment(), 0, 0, 0));
        return EncodedEntry.copyOf(bytes, 0);
    }

    /** Closes files of which a new version may be there. */
    void forgetFiles() throws IOException {
        stored.close();
    }

    private boolean hasRoom(int lengthBytes, boolean isVote) {
        if (writer.failure() != null) {
            return false;
        }
        try {
            Failure refusal =
                    isVote ? writer.makeRoomForVote(lengthBytes) : writer.makeRoom(lengthBytes);
            return refusal == null;
        } catch (IOException e) {
            writer.fail(e);
            return false;
        }
    }

    private boolean hasRoomInReserve(EncodedEntry entry, boolean isMajorityFull) {
        reader.standAt(reader.segment(), MemorySegment.ofArray(entry.frame()), 0);
        boolean isDeletion =
                entry.kind().hasEvents() && Reserve.isForDeletion(reader.partitionKey());
        try {
            return (isDeletion || isMajorityFull)
                    && writer.failure() == null
                    && writer.makeRoomInReserve(
                                    entry.lengthBytes(),
                                    isDeletion ? Reserve.DELETION : Reserve.BACKLOG)
                            == null;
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
        stored.close();
    }
}
