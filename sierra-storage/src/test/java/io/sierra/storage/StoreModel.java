package io.sierra.storage;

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
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentHeader;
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
 * Expected contents and answers of a store, in maps. Transactions are staged, then acknowledged or
 * left with an unknown outcome. A power loss makes the outcome unknown again for those acknowledged
 * before a sync.
 *
 * <p>A partition is <em>concerned</em> by corruption if the store may take it out of service or
 * fail to read it. It is <em>rotten</em> if an acknowledged entry of it is damaged, so that it
 * cannot be read completely. A concerned partition that was found out of service stays so and
 * counts as <em>lost</em>.
 */
final class StoreModel {
    /** Id that the store made up for an append that it never answered. */
    static final EventId UNKNOWN_ID = new EventId(0, 0);

    /** A transaction and where its events must stand. */
    record Transaction(
            PartitionKey key,
            int partitionId,
            long firstSequence,
            List<NewEvent> events,
            List<Long> versions,
            List<EventId> ids,
            List<Long> timestampsMillis) {

        /** The events as they must be read; those without a known id have {@link #UNKNOWN_ID}. */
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

    /** A stream of a partition. */
    record Stream(int partitionId, String name) {}

    private record Head(long version, PartitionKey key, long sequence) {}

    private record IdInPartition(int partitionId, EventId id) {}

    private final Partitioning partitioning;
    private final long segmentSizeBytes;
    private final Map<Integer, List<Transaction>> acknowledged = new TreeMap<>();
    private final Map<Integer, List<Transaction>> staged = new TreeMap<>();

    /** Acknowledged transactions that are certainly on disk, by partition. */
    private final Map<Integer, Integer> synced = new HashMap<>();

    private final Map<Stream, Head> heads = new HashMap<>();
    private final Map<IdInPartition, Transaction> ids = new HashMap<>();
    private final Map<Integer, Long> ends = new HashMap<>();
    private final Set<Integer> concerned = new TreeSet<>();
    private final Set<Integer> rotten = new TreeSet<>();

    /** Lost partitions, with what may be read of them besides what was acknowledged. */
    private final Map<Integer, List<StoredEvent>> lost = new TreeMap<>();

    /** Sequences that orders have let expire, by partition; in a lost one also uncertain orders. */
    private final Map<Integer, BitSet> expired = new HashMap<>();

    /** Events of the acknowledged transactions, as they must be read unless they have expired. */
    private final Map<Integer, List<StoredEvent>> stored = new TreeMap<>();

    StoreModel(Partitioning partitioning, long segmentSizeBytes) {
        this.partitioning = partitioning;
        this.segmentSizeBytes = segmentSizeBytes;
    }

    /** The answer that an append must get; ids that the store made up are taken from it. */
    AppendResult append(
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
                if (!isAllExpired || conflict.equals(actual)) { // the key goes with the last frame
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

    /** Forgets the first known id of an append if its event has expired, as a rewrite does. */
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

    /** Whether the answer to an append depends on whether expired events have left the files. */
    boolean dependsOnRewrites(PartitionKey key, List<NewEvent> events) {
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
    void acknowledge(int partitionId) {
        List<Transaction> all = staged.remove(partitionId);
        if (all != null) {
            keep(partitionId, all);
        }
    }

    /**
     * Makes events before this sequence visible, though unacknowledged: a segment has ended in the
     * middle of the batch.
     */
    void acknowledgeBefore(int partitionId, long endSequence) {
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

    /** Notes that a partition's acknowledged events are synced. */
    void sync(int partitionId) {
        synced.put(partitionId, acknowledged.getOrDefault(partitionId, List.of()).size());
    }

    /** Ends the power: acknowledged but unsynced events may be lost, from some place on. */
    void losePower() {
        acknowledged.forEach((partitionId, all) -> {
            List<Transaction> unsynced =
                    all.subList(synced.getOrDefault(partitionId, 0), all.size());
            if (!unsynced.isEmpty() && !isLost(partitionId)) {
                staged.computeIfAbsent(partitionId, _ -> new ArrayList<>()).addAll(0, unsynced);
                unsynced.clear();
                List<StoredEvent> events = eventsIn(partitionId);
                events.clear(); // an order to erase some of them may be lost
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

    /** Erases events, or lets them expire, if the transaction is an order to do so. */
    private void eraseBy(Transaction transaction, List<StoredEvent> events) {
        Erasure order = orderIn(transaction);
        if (order == null) {
            return;
        }
        if (order.expiry() != null) {
            expireBy(order, events);
            return;
        }
        events.replaceAll(event ->
                event.streamId().equals(order.streamId().toString())
                                && order.firstVersion() <= event.streamVersion()
                                && event.streamVersion() <= order.lastVersion()
                        ? event.erased()
                        : event);
    }

    private static @Nullable Erasure orderIn(Transaction transaction) {
        NewEvent first = transaction.events().getFirst();
        return Erasure.isOrder(transaction.partitionId(), transaction.key(), first)
                ? Erasure.parse(transaction.partitionId(), 0, 0, 0, first.payload())
                : null;
    }

    private void expireBy(Erasure order, List<StoredEvent> events) {
        BitSet sequences = expired.computeIfAbsent(order.partitionId(), _ -> new BitSet());
        events.stream()
                .filter(event -> names(order, event))
                .forEach(event -> sequences.set((int) event.partitionSequence()));
    }

    /** Ignores where the order's ranges begin: all before that has to be gone, too. */
    static boolean names(Erasure order, StoredEvent event) {
        String stream = event.streamId();
        return switch (order.expiry()) {
            case null -> false;
            case Expiry.Trim trim ->
                    (stream.equals(order.streamId().toString())
                                    && event.streamVersion() <= order.lastVersion())
                            || (stream.equals(order.streamId() + "~")
                                    && event.partitionSequence() < trim.snapshotsEnd());
            case Expiry.Prefix(String prefix, List<String> except) ->
                    event.partitionSequence() <= order.lastSequence()
                            && stream.startsWith(prefix)
                            && !stream.startsWith("$")
                            && except.stream()
                                    .noneMatch(
                                            pattern -> stream.matches(pattern.replace("*", ".*")));
        };
    }

    /** Acknowledged orders of a partition. */
    List<Erasure> ordersIn(int partitionId) {
        return acknowledged.getOrDefault(partitionId, List.of()).stream()
                .map(StoreModel::orderIn)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Version at which the present life of a stream begins. */
    long lifeStartOf(int partitionId, StreamId stream) {
        return ordersIn(partitionId).stream()
                .filter(order -> order.endsLife() && order.streamId().equals(stream))
                .mapToLong(order -> order.lastVersion() + 1)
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

    /** Whether an event of the partition has expired. */
    boolean hasExpired(int partitionId) {
        return !expired.getOrDefault(partitionId, new BitSet()).isEmpty();
    }

    /** Those of these events that have not expired. */
    List<StoredEvent> liveOf(List<StoredEvent> events) {
        return events.stream().filter(event -> !isExpired(event)).toList();
    }

    /** Payloads of erased and expired events that no other event has. */
    List<byte[]> erasedPayloads() {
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

    /** Events that must be there unless they have expired, one for each sequence. */
    List<StoredEvent> eventsIn(int partitionId) {
        return stored.getOrDefault(partitionId, List.of());
    }

    /** Notes flipped bits: concerned partitions may fail from now on, rotten ones will. */
    void rot(Collection<Integer> concernedPartitions, Collection<Integer> rottenPartitions) {
        concerned.addAll(concernedPartitions);
        concerned.addAll(rottenPartitions);
        rotten.addAll(rottenPartitions);
    }

    boolean isConcerned(int partitionId) {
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

    /** Notes that a concerned partition is out of service. */
    void lose(int partitionId) {
        assertThat(concerned).as("partitions that rot concerns").contains(partitionId);
        if (!lost.containsKey(partitionId)) {
            List<StoredEvent> possible = new ArrayList<>(eventsIn(partitionId));
            stagedIn(partitionId).forEach(transaction -> possible.addAll(transaction.stored()));
            stagedIn(partitionId).stream()
                    .map(StoreModel::orderIn)
                    .filter(Objects::nonNull)
                    .forEach(order -> expireBy(order, possible));
            staged.remove(partitionId);
            lost.put(partitionId, possible);
        }
    }

    /** Events a lost partition may show a prefix of. */
    List<StoredEvent> possibleIn(int lostPartitionId) {
        return Objects.requireNonNull(lost.get(lostPartitionId));
    }

    /** Whether an id that a client chose is, or may be, in a concerned partition. */
    boolean isInConcerned(EventId id) {
        return concerned.stream()
                .anyMatch(partition -> ids.containsKey(new IdInPartition(partition, id)));
    }

    /** Transactions of which a prefix may be there after a restart. */
    List<Transaction> stagedIn(int partitionId) {
        return staged.getOrDefault(partitionId, List.of());
    }

    /** Keeps the staged transactions that survived a restart, so many by partition. */
    void restart(Map<Integer, Integer> survivors) {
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

    /** Longest frame that fits into an empty segment. */
    long maxTransactionBytes(int partitionId) {
        int bucketId = partitioning.bucketOf(partitionId);
        int inBucket =
                (partitioning.partitionCount() - bucketId + partitioning.bucketCount() - 1)
                        / partitioning.bucketCount();
        return segmentSizeBytes
                - SegmentHeader.LENGTH_BYTES
                - FrameEncoder.lengthOfCheckpoint(inBucket)
                - FrameEncoder.lengthOfEmpty();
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
