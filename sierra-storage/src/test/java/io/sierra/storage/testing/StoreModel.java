package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory model of a store's expected contents and results. A transaction is staged, and then
 * either acknowledged or left with an unknown outcome. A power loss makes the outcome of unsynced
 * transactions unknown again.
 *
 * <p>A partition is <em>concerned</em> by corruption if the store may take it offline or fail to
 * read it, and <em>rotten</em> if an acknowledged entry is corrupt. A concerned partition that was
 * seen offline stays offline, and counts as <em>lost</em>.
 */
public final class StoreModel {
    /** Stands for an id that the store generated for an append that never got a result. */
    static final EventId UNKNOWN_ID = new EventId(0, 0);

    /** A transaction and the positions that its events must have. */
    record Transaction(
            PartitionKey key,
            int partitionId,
            long firstSequence,
            List<NewEvent> events,
            List<Long> versions,
            List<EventId> ids,
            List<Long> timestampsMillis) {

        /** Returns the events as readers must see them, with {@link #UNKNOWN_ID} if needed. */
        List<StoredEvent> stored() {
            List<StoredEvent> stored = new ArrayList<>(events.size());
            for (int i = 0; i < events.size(); i++) {
                NewEvent event = events.get(i);
                stored.add(
                        StoredEvent.of(
                                event,
                                ids.get(i),
                                key,
                                partitionId,
                                firstSequence + i,
                                versions.get(i),
                                timestampsMillis.get(i) * 1_000_000));
            }
            return stored;
        }
    }

    record Stream(int partitionId, String name) {}

    private record Head(long version, PartitionKey key, long sequence) {}

    private record IdInPartition(int partitionId, EventId id) {}

    private final Partitioning partitioning;
    private final long segmentSizeBytes;
    private final Map<Integer, List<Transaction>> acknowledged = new TreeMap<>();
    private final Map<Integer, List<Transaction>> staged = new TreeMap<>();

    /** Number of acknowledged transactions that are certainly on disk, by partition. */
    private final Map<Integer, Integer> synced = new HashMap<>();

    private final Map<Stream, Head> heads = new HashMap<>();
    private final Map<IdInPartition, Transaction> ids = new HashMap<>();
    private final Map<Integer, Long> ends = new HashMap<>();
    private final Set<Integer> concerned = new TreeSet<>();
    private final Set<Integer> rotten = new TreeSet<>();

    /** Lost partitions, each with the events that a read may still return. */
    private final Map<Integer, List<StoredEvent>> lost = new TreeMap<>();

    /** Expired sequences by partition. A lost partition also counts uncertain tombstones. */
    private final Map<Integer, BitSet> expired = new HashMap<>();

    /** Acknowledged events by partition, as readers must see them unless they have expired. */
    private final Map<Integer, List<StoredEvent>> stored = new TreeMap<>();

    public StoreModel(Partitioning partitioning, long segmentSizeBytes) {
        this.partitioning = partitioning;
        this.segmentSizeBytes = segmentSizeBytes;
    }

    /** Stages an append and returns its expected result. Generated ids are taken from the store. */
    public AppendResult append(
            PartitionKey key, List<NewEvent> events, long nowMillis, AppendResult actual) {
        int partitionId = partitioning.partitionOf(key);
        AppendResult repeated = answerToRepeat(partitionId, key, events);
        while (repeated != null
                && !repeated.equals(actual)
                && forgetsExpiredId(partitionId, events)) {
            repeated = answerToRepeat(partitionId, key, events);
        }
        if (repeated != null) {
            return repeated;
        }
        Map<Stream, Head> changed = new HashMap<>();
        List<Long> versions = new ArrayList<>();
        for (NewEvent event : events) {
            Stream stream = new Stream(partitionId, event.streamId().toString());
            Head head = changed.getOrDefault(stream, heads.get(stream));
            String problem = problemWith(event);
            if (problem != null) {
                return new AppendResult.Refused(new Failure.InvalidArgument(problem));
            }
            long current = head == null ? -1 : head.version();
            boolean isAllExpired = head != null && isExpired(partitionId, head.sequence());
            if (head != null && !head.key().equals(key)) {
                AppendResult conflict =
                        new AppendResult.Refused(new Failure.PartitionKeyConflict(head.key(), key));
                if (!isAllExpired || conflict.equals(actual)) { // compaction forgets the key
                    return conflict;
                }
            }
            boolean asksForEvents =
                    event.expectedVersion() instanceof ExpectedVersion.Empty
                            || event.expectedVersion() instanceof ExpectedVersion.Exists;
            long shown = isAllExpired && asksForEvents ? -1 : current;
            if (!event.expectedVersion().isMetBy(new CurrentVersion(shown))) {
                return new AppendResult.Refused(
                        new Failure.WrongExpectedVersion(
                                event.streamId(),
                                key,
                                event.expectedVersion(),
                                new CurrentVersion(shown)));
            }
            versions.add(current + 1);
            changed.put(stream, new Head(current + 1, key, end(partitionId) + versions.size() - 1));
        }
        long length = FrameEncoder.lengthOf(events);
        if (length > maxTransactionBytes(partitionId)) {
            return new AppendResult.Refused(
                    new Failure.TransactionTooLarge(length, maxTransactionBytes(partitionId)));
        }
        Transaction transaction =
                new Transaction(
                        key,
                        partitionId,
                        end(partitionId),
                        events,
                        versions,
                        idsOf(events, actual),
                        events.stream()
                                .map(e ->
                                        e.timestampMillis() == NewEvent.NOW
                                                ? nowMillis
                                                : e.timestampMillis())
                                .toList());
        staged.computeIfAbsent(partitionId, _ -> new ArrayList<>()).add(transaction);
        note(transaction);
        return answer(transaction, 0, events.size());
    }

    /** Forgets an append's first known id if its event has expired, as compaction does. */
    private boolean forgetsExpiredId(int partitionId, List<NewEvent> events) {
        for (NewEvent event : events) {
            EventId id = event.id();
            if (id != null && ids.containsKey(new IdInPartition(partitionId, id))) {
                return isOfExpired(partitionId, id)
                        && ids.remove(new IdInPartition(partitionId, id)) != null;
            }
        }
        return false;
    }

    private boolean isOfExpired(int partitionId, @Nullable EventId id) {
        Transaction first = id == null ? null : ids.get(new IdInPartition(partitionId, id));
        return first != null
                && isExpired(partitionId, first.firstSequence() + first.ids().indexOf(id));
    }

    /** Returns true if the append's result depends on whether compaction has already run. */
    public boolean dependsOnRewrites(PartitionKey key, List<NewEvent> events) {
        int partitionId = partitioning.partitionOf(key);
        return events.stream()
                .anyMatch(event -> {
                    Head head = heads.get(new Stream(partitionId, event.streamId().toString()));
                    return isOfExpired(partitionId, event.id())
                            || (head != null
                                    && !head.key().equals(key)
                                    && isExpired(partitionId, head.sequence()));
                });
    }

    private static @Nullable String problemWith(NewEvent event) {
        if (event.name().length > NewEvent.MAX_NAME_LENGTH_BYTES) {
            return "event name must be at most 255 bytes, but is " + event.name().length;
        }
        long max = Long.MAX_VALUE / 1_000_000;
        return event.timestampMillis() < NewEvent.NOW || event.timestampMillis() > max
                ? "timestamp must be 0 to %d milliseconds, but is %d"
                        .formatted(max, event.timestampMillis())
                : null;
    }

    /** Makes a partition's staged events visible. */
    public void acknowledge(int partitionId) {
        List<Transaction> all = staged.remove(partitionId);
        if (all != null) {
            keep(partitionId, all);
        }
    }

    /** Makes unacknowledged events below the sequence visible, as a mid-batch segment roll does. */
    public void acknowledgeBefore(int partitionId, long endSequence) {
        List<Transaction> all = stagedIn(partitionId);
        int visible = 0;
        while (visible < all.size() && all.get(visible).firstSequence() < endSequence) {
            visible++;
        }
        if (visible > 0) {
            List<Transaction> part = all.subList(0, visible);
            keep(partitionId, part);
            part.clear();
        }
    }

    /** Records that a partition's acknowledged events are synced. */
    public void sync(int partitionId) {
        synced.put(partitionId, acknowledged.getOrDefault(partitionId, List.of()).size());
    }

    /** Simulates a power loss, which may drop any suffix of the unsynced events. */
    public void losePower() {
        acknowledged.forEach((partitionId, all) -> {
            List<Transaction> unsynced =
                    all.subList(synced.getOrDefault(partitionId, 0), all.size());
            if (!unsynced.isEmpty() && !isLost(partitionId)) {
                staged.computeIfAbsent(partitionId, _ -> new ArrayList<>()).addAll(0, unsynced);
                unsynced.clear();
                List<StoredEvent> events = eventsIn(partitionId);
                events.clear(); // a tombstone that erased some of them may be lost
                expired.remove(partitionId);
                all.forEach(transaction -> {
                    events.addAll(transaction.stored());
                    eraseBy(transaction, events);
                });
            }
        });
    }

    private void keep(int partitionId, List<Transaction> transactions) {
        acknowledged.computeIfAbsent(partitionId, _ -> new ArrayList<>()).addAll(transactions);
        List<StoredEvent> events = stored.computeIfAbsent(partitionId, _ -> new ArrayList<>());
        transactions.forEach(transaction -> {
            events.addAll(transaction.stored());
            eraseBy(transaction, events);
        });
    }

    /** Erases or expires events if the transaction is a tombstone. */
    private void eraseBy(Transaction transaction, List<StoredEvent> events) {
        Tombstone tombstone = tombstoneIn(transaction);
        if (tombstone == null) {
            return;
        }
        if (tombstone.expiry() != null) {
            expireBy(tombstone, events);
            return;
        }
        long first = firstErasedVersion(tombstone, transaction.events().getFirst().payload());
        events.replaceAll(event ->
                event.streamId().equals(tombstone.streamId().toString())
                                && first <= event.streamVersion()
                                && event.streamVersion() <= tombstone.lastVersion()
                        ? event.erased()
                        : event);
    }

    /** An erasure also covers the trimmed events that it requested. */
    private static long firstErasedVersion(Tombstone erasure, byte[] payload) {
        try {
            long requested = TombstonePayload.parseFromVersion(payload);
            return requested < 0 ? erasure.firstVersion() : requested;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static @Nullable Tombstone tombstoneIn(Transaction transaction) {
        NewEvent first = transaction.events().getFirst();
        return Tombstone.isTombstone(transaction.partitionId(), transaction.key(), first)
                ? Tombstone.parse(
                        transaction.partitionId(),
                        0,
                        0,
                        transaction.timestampsMillis().getFirst() * 1_000_000,
                        first.payload())
                : null;
    }

    private void expireBy(Tombstone tombstone, List<StoredEvent> events) {
        BitSet sequences = expired.computeIfAbsent(tombstone.partitionId(), _ -> new BitSet());
        events.stream()
                .filter(event -> expires(tombstone, event))
                .forEach(event -> sequences.set((int) event.partitionSequence()));
    }

    /** Returns true if the tombstone expires the event, ignoring its range's lower bound. */
    static boolean expires(Tombstone tombstone, StoredEvent event) {
        String stream = event.streamId();
        return switch (tombstone.expiry()) {
            case null -> false;
            case Expiry.Trim trim ->
                    (stream.equals(tombstone.streamId().toString())
                                    && event.streamVersion() <= tombstone.lastVersion())
                            || (stream.equals(tombstone.streamId() + "~")
                                    && event.partitionSequence() < trim.snapshotsEnd());
            case Expiry.Prefix(String prefix, List<String> except) ->
                    event.partitionSequence() <= tombstone.lastSequence()
                            && stream.startsWith(prefix)
                            && !stream.startsWith("$")
                            && except.stream()
                                    .noneMatch(
                                            pattern -> stream.matches(pattern.replace("*", ".*")));
        };
    }

    /** Returns the acknowledged tombstones of a partition. */
    List<Tombstone> tombstonesIn(int partitionId) {
        return acknowledged.getOrDefault(partitionId, List.of()).stream()
                .map(StoreModel::tombstoneIn)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the events that no trim hides from a reader with the given start. */
    List<StoredEvent> deliverableIn(int partitionId, long startMillis) {
        List<Tombstone> hiding =
                tombstonesIn(partitionId).stream()
                        .filter(trim -> !trim.isDeliverable() || trim.timeMillis() < startMillis)
                        .toList();
        return eventsIn(partitionId).stream()
                .filter(event ->
                        !isExpired(event)
                                || (!DisposableStreams.isDisposable(StreamId.of(event.streamId()))
                                        && hiding.stream()
                                                .noneMatch(trim ->
                                                        trim.firstSequence()
                                                                        <= event.partitionSequence()
                                                                && expires(trim, event))))
                .toList();
    }

    /** Returns the first version of the stream's current generation. */
    long generationStartOf(int partitionId, StreamId stream) {
        return tombstonesIn(partitionId).stream()
                .filter(tombstone ->
                        tombstone.deletesStream() && tombstone.streamId().equals(stream))
                .mapToLong(tombstone -> tombstone.lastVersion() + 1)
                .max()
                .orElse(0);
    }

    boolean isExpired(int partitionId, long sequence) {
        BitSet sequences = expired.get(partitionId);
        return sequences != null && sequences.get((int) sequence);
    }

    boolean isExpired(StoredEvent event) {
        return isExpired(event.partitionId(), event.partitionSequence());
    }

    /** Returns true if any event of the partition has expired. */
    boolean hasExpired(int partitionId) {
        return !expired.getOrDefault(partitionId, new BitSet()).isEmpty();
    }

    /** Returns the given events without those that have expired. */
    public List<StoredEvent> liveOf(List<StoredEvent> events) {
        return events.stream().filter(event -> !isExpired(event)).toList();
    }

    /** Returns the payloads of erased and expired events that no other event shares. */
    public List<byte[]> erasedPayloads() {
        List<byte[]> erased = new ArrayList<>();
        Set<ByteBuffer> others = new HashSet<>();
        acknowledged.forEach((partitionId, all) -> {
            for (Transaction transaction : all) {
                for (int i = 0; i < transaction.events().size(); i++) {
                    byte[] payload = transaction.events().get(i).payload();
                    if (isErased(partitionId, transaction.firstSequence() + i)) {
                        erased.add(payload);
                    } else {
                        others.add(ByteBuffer.wrap(payload));
                    }
                }
            }
        });
        erased.removeIf(payload -> others.contains(ByteBuffer.wrap(payload)));
        return erased;
    }

    private boolean isErased(int partitionId, long sequence) {
        List<StoredEvent> events = eventsIn(partitionId);
        return sequence < events.size()
                && (events.get((int) sequence).isErased() || isExpired(partitionId, sequence));
    }

    /** Returns the partition's events by sequence, including expired events. */
    public List<StoredEvent> eventsIn(int partitionId) {
        return stored.getOrDefault(partitionId, List.of());
    }

    /** Records corruption: the first partitions may fail from now on, and the second must. */
    public void rot(Collection<Integer> concernedPartitions, Collection<Integer> rottenPartitions) {
        concerned.addAll(concernedPartitions);
        concerned.addAll(rottenPartitions);
        rotten.addAll(rottenPartitions);
    }

    public boolean isConcerned(int partitionId) {
        return concerned.contains(partitionId);
    }

    boolean isRotten(int partitionId) {
        return rotten.contains(partitionId);
    }

    boolean isLost(int partitionId) {
        return lost.containsKey(partitionId);
    }

    boolean hasLost() {
        return !lost.isEmpty();
    }

    /** Records that a partition affected by corruption has gone offline. */
    public void lose(int partitionId) {
        assertThat(concerned).as("partitions that corruption affects").contains(partitionId);
        if (!lost.containsKey(partitionId)) {
            List<StoredEvent> possible = new ArrayList<>(eventsIn(partitionId));
            stagedIn(partitionId).forEach(transaction -> possible.addAll(transaction.stored()));
            stagedIn(partitionId).stream()
                    .map(StoreModel::tombstoneIn)
                    .filter(Objects::nonNull)
                    .forEach(tombstone -> expireBy(tombstone, possible));
            staged.remove(partitionId);
            lost.put(partitionId, possible);
        }
    }

    /** Returns an offline partition's events; reads may return any prefix of them. */
    List<StoredEvent> possibleIn(int lostPartitionId) {
        return Objects.requireNonNull(lost.get(lostPartitionId));
    }

    /** Returns true if a client-supplied id may be in a partition affected by corruption. */
    public boolean isInConcerned(EventId id) {
        return concerned.stream()
                .anyMatch(partition -> ids.containsKey(new IdInPartition(partition, id)));
    }

    /** Returns the staged transactions, any prefix of which may survive a restart. */
    List<Transaction> stagedIn(int partitionId) {
        return staged.getOrDefault(partitionId, List.of());
    }

    /** Keeps the given number of staged transactions for each partition, and drops the rest. */
    public void restart(Map<Integer, Integer> survivors) {
        for (int partitionId : List.copyOf(staged.keySet())) {
            List<Transaction> all = stagedIn(partitionId);
            keep(partitionId, all.subList(0, survivors.getOrDefault(partitionId, 0)));
        }
        staged.clear();
        heads.clear();
        ids.clear();
        ends.clear();
        acknowledged.values().forEach(transactions -> transactions.forEach(this::note));
        acknowledged.keySet().forEach(this::sync);
    }

    public long maxTransactionBytes(int partitionId) {
        int bucketId = partitioning.bucketOf(partitionId);
        int inBucket =
                (partitioning.partitionCount() - bucketId + partitioning.bucketCount() - 1)
                        / partitioning.bucketCount();
        return segmentSizeBytes
                - SegmentHeader.LENGTH_BYTES
                - FrameEncoder.lengthOfCheckpoint(inBucket)
                - FrameEncoder.lengthOfEmptyFrame();
    }

    private @Nullable AppendResult answerToRepeat(
            int partitionId, PartitionKey key, List<NewEvent> events) {
        Set<EventId> seen = new HashSet<>();
        for (NewEvent event : events) {
            if (event.id() != null && !seen.add(event.id())) {
                return new AppendResult.Refused(
                        new Failure.InvalidArgument(
                                "event id " + event.id() + " occurs twice in one transaction"));
            }
        }
        for (NewEvent event : events) {
            EventId id = event.id();
            Transaction first = id == null ? null : ids.get(new IdInPartition(partitionId, id));
            if (first != null) {
                return answerToRepeat(first, first.ids().indexOf(id), key, events);
            }
        }
        return null;
    }

    private AppendResult answerToRepeat(
            Transaction first, int index, PartitionKey key, List<NewEvent> events) {
        int from = events.size() == 1 ? index : 0;
        boolean same =
                first.key().equals(key)
                        && (events.size() == 1 || events.size() == first.events().size());
        for (int i = 0; same && i < events.size(); i++) {
            NewEvent event = events.get(i);
            NewEvent stored = first.events().get(from + i);
            same =
                    (event.id() == null || event.id().equals(first.ids().get(from + i)))
                            && event.streamId().equals(stored.streamId())
                            && Arrays.equals(event.name(), stored.name())
                            && (isErased(first.partitionId(), first.firstSequence() + from + i)
                                    || (Arrays.equals(event.metadata(), stored.metadata())
                                            && Arrays.equals(event.payload(), stored.payload())));
        }
        return same
                ? answer(first, from, events.size())
                : new AppendResult.Refused(
                        new Failure.EventIdConflict(
                                first.ids().get(index),
                                first.events().get(index).streamId(),
                                first.versions().get(index)));
    }

    private static AppendResult answer(Transaction transaction, int from, int count) {
        List<AppendedEvent> events = new ArrayList<>();
        for (int i = from; i < from + count; i++) {
            events.add(
                    new AppendedEvent(
                            transaction.ids().get(i),
                            transaction.events().get(i).streamId(),
                            transaction.versions().get(i),
                            transaction.timestampsMillis().get(i)));
        }
        return new AppendResult.Appended(
                transaction.key(),
                transaction.partitionId(),
                transaction.firstSequence() + from,
                events);
    }

    private static List<EventId> idsOf(List<NewEvent> events, AppendResult actual) {
        List<EventId> ids = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            EventId id = events.get(i).id();
            if (id == null) {
                id =
                        actual instanceof AppendResult.Appended appended
                                ? appended.events().get(i).id()
                                : UNKNOWN_ID;
            }
            ids.add(id);
        }
        return ids;
    }

    private long end(int partitionId) {
        return ends.getOrDefault(partitionId, 0L);
    }

    private void note(Transaction transaction) {
        int partitionId = transaction.partitionId();
        for (int i = 0; i < transaction.events().size(); i++) {
            Stream stream =
                    new Stream(partitionId, transaction.events().get(i).streamId().toString());
            heads.put(
                    stream,
                    new Head(
                            transaction.versions().get(i),
                            transaction.key(),
                            transaction.firstSequence() + i));
            ids.put(new IdInPartition(partitionId, transaction.ids().get(i)), transaction);
        }
        ends.put(partitionId, transaction.firstSequence() + transaction.events().size());
    }
}
