package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.protocol.version.TrimArgumentValidator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory event store with the server's semantics, for tests. A single thread owns the state.
 * Other threads may call {@link #append}, and must go through {@link #call} or {@link #submit} for
 * the rest.
 */
class InMemoryEventStore {
    private static final int DEFAULT_PARTITIONS = 32;

    /** How long erased contents are reported as still in files. A real server takes an hour. */
    private static final long ERASE_MILLIS = 1_000;

    final InMemoryDeletionHistory deletions = new InMemoryDeletionHistory(this::nowMillis);

    private final List<InMemoryEventLog> partitions = new ArrayList<>();
    private final Map<StreamKey, InMemoryEventLog> streams = new HashMap<>();

    /** Partition keys by stream. Within a partition, a stream's first event fixes its key. */
    private final Map<PartitionScoped<String>, PartitionKey> keys = new HashMap<>();

    private final Map<PartitionScoped<UUID>, InMemoryEvent> byId = new HashMap<>();
    private final Map<UUID, InMemoryTombstone> erasures = new HashMap<>();

    /** The number of earlier events in the whole store, by sequence. */
    private final Map<PartitionScoped<Long>, Integer> ranks = new HashMap<>();

    /** The owner thread, which exits when idle, so that the store needs no closing. */
    private final Executor owner =
            new ThreadPoolExecutor(
                    0,
                    1,
                    1,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    InMemoryEventStore::newThread);

    private CompletableFuture<Void> nextAppend = new CompletableFuture<>();

    /** True once any stream has been trimmed. */
    private boolean canExpire;

    /** The pending deadline of each stream that has one. */
    private final Map<StreamKey, InMemoryScheduledEvent> deadlines = new LinkedHashMap<>();

    private final LongSupplier clockMillis;

    /** How far tests have moved the store's clock ahead. */
    private long advancedMillis;

    @FunctionalInterface
    interface StoreTask<T> {
        T answer() throws CommandException;
    }

    private record StreamKey(String stream, PartitionKey key) {}

    /** A stream id, event id or sequence, which is unique only within its partition. */
    private record PartitionScoped<T>(int partition, T id) {}

    /** An event to store. A timestamp of {@link #NOW} stands for the time of the append. */
    record NewEvent(
            String stream,
            String name,
            UUID id,
            ExpectedVersion expected,
            long timestampMillis,
            byte[] payload,
            byte[] metadata) {
        static final long NOW = -1;
    }

    /** An expected version for a stream that is not written. */
    record Check(String stream, ExpectedVersion expected) {}

    /** Rejects a command. The message is sent as the error reply. */
    static final class CommandException extends Exception {
        private static final long serialVersionUID = 1L;

        CommandException(String message) {
            super(message);
        }
    }

    InMemoryEventStore() {
        this(DEFAULT_PARTITIONS);
    }

    InMemoryEventStore(int partitionCount) {
        this(partitionCount, () -> System.currentTimeMillis());
    }

    InMemoryEventStore(LongSupplier clockMillis) {
        this(DEFAULT_PARTITIONS, clockMillis);
    }

    private InMemoryEventStore(int partitionCount, LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
        for (int i = 0; i < partitionCount; i++) {
            partitions.add(new InMemoryEventLog());
        }
    }

    private static Thread newThread(Runnable task) {
        Thread thread = new Thread(task, "sierra-test-events");
        thread.setDaemon(true);
        return thread;
    }

    void submit(Runnable message) {
        owner.execute(message);
    }

    /** Runs a task on the owner thread and waits for its result. */
    <T> T call(StoreTask<T> question) throws CommandException {
        CompletableFuture<T> answer = new CompletableFuture<>();
        submit(() -> {
            try {
                fireDeadlines();
                answer.complete(question.answer());
            } catch (Throwable e) { // rethrown in the calling thread
                answer.completeExceptionally(e);
            }
        });
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof CommandException refusal) {
                throw refusal;
            }
            throw e;
        }
    }

    /** Returns a stream's partition key. If the stream has a tag, {@code named} must match it. */
    static PartitionKey keyOf(String stream, @Nullable PartitionKey named) throws CommandException {
        try {
            StreamId id = StreamId.of(stream);
            String problem = named == null ? null : PartitionKeyRule.TAG.problemWith(id, named);
            if (problem != null) {
                throw new CommandException("INVALIDARG " + problem);
            }
            return named == null ? PartitionKeyRule.TAG.keyOf(id) : named;
        } catch (IllegalArgumentException e) {
            throw new CommandException("INVALIDARG " + e.getMessage());
        }
    }

    int partitionCount() {
        return partitions.size();
    }

    int partitionOf(PartitionKey key) {
        return key.hash() % partitionCount();
    }

    /** Stores events atomically. A retry with the same ids and contents returns the originals. */
    List<InMemoryEvent> append(PartitionKey key, List<Check> checks, List<NewEvent> events)
            throws CommandException {
        return call(() -> appendAlone(key, checks, events, List.of(), /* cancelled= */ List.of()));
    }

    long nowMillis() {
        return clockMillis.getAsLong() + advancedMillis;
    }

    /** Moves the clock ahead, and returns the new time. */
    long advance(long millis) {
        advancedMillis += millis;
        fireDeadlines();
        return nowMillis();
    }

    /** Appends the events of the deadlines that are due, the earliest first. */
    void fireDeadlines() {
        long now = nowMillis();
        List<InMemoryScheduledEvent> due =
                deadlines.values().stream()
                        .filter(deadline -> deadline.dueMillis() <= now)
                        .sorted(Comparator.comparingLong(InMemoryScheduledEvent::dueMillis))
                        .toList();
        for (InMemoryScheduledEvent deadline : due) {
            var unused = store(deadline.key(), deadline.event(), UUID.randomUUID(), now);
            signalAppend();
        }
    }

    /** Like {@link #append}, but also sets and cancels deadlines. Runs on the owner thread. */
    List<InMemoryEvent> appendAlone(
            PartitionKey key,
            List<Check> checks,
            List<NewEvent> events,
            List<InMemoryScheduledEvent> later,
            List<String> cancelled)
            throws CommandException {
        List<InMemoryEvent> known = new ArrayList<>();
        for (NewEvent event : events) {
            InMemoryEvent stored = byId.get(new PartitionScoped<>(partitionOf(key), event.id()));
            if (stored != null && stored.isSameAs(event)) {
                known.add(stored);
            } else if (stored != null) {
                throw conflict(stored);
            }
        }
        if (!events.isEmpty() && known.size() == events.size()) {
            return known;
        }
        if (!known.isEmpty()) {
            throw conflict(known.get(0));
        }
        for (Check check : checks) {
            InMemoryEventLog log = log(check.stream(), key);
            requireVersion(key, check.stream(), check.expected(), log.end() - 1, log.isEmpty());
        }
        requireKey(key, events);
        requireVersions(key, events);
        cancelled.forEach(stream -> deadlines.remove(new StreamKey(stream, key)));
        UUID transaction = UUID.randomUUID();
        long now = nowMillis();
        for (NewEvent event : events) {
            known.add(store(key, event, transaction, now));
        }
        later.forEach(
                deadline -> deadlines.put(new StreamKey(deadline.event().stream(), key), deadline));
        signalAppend();
        return known;
    }

    private static CommandException conflict(InMemoryEvent stored) {
        return new CommandException(
                "IDCONFLICT event %s already exists in stream %s at version %d with other content"
                        .formatted(stored.id(), stored.stream(), stored.version()));
    }

    private void requireKey(PartitionKey key, List<NewEvent> events) throws CommandException {
        for (NewEvent event : events) {
            PartitionKey first =
                    keys.getOrDefault(new PartitionScoped<>(partitionOf(key), event.stream()), key);
            if (!first.equals(key)) {
                throw new CommandException(
                        "DBOPFAILED database operation failed: partition key must be the same for all events in a stream: expected %s, got %s"
                                .formatted(first, key));
            }
        }
    }

    private void requireVersions(PartitionKey key, List<NewEvent> events) throws CommandException {
        Map<String, Long> versions = new HashMap<>();
        for (NewEvent event : events) {
            InMemoryEventLog log = log(event.stream(), key);
            long version = versions.getOrDefault(event.stream(), log.end() - 1);
            boolean isEmpty = log.isEmpty() && version < log.end();
            requireVersion(key, event.stream(), event.expected(), version, isEmpty);
            versions.put(event.stream(), version + 1);
        }
    }

    private static void requireVersion(
            PartitionKey key,
            String stream,
            ExpectedVersion expected,
            long version,
            boolean isEmpty)
            throws CommandException {
        // The last assigned version still matches after all of a stream's events have expired.
        CurrentVersion current =
                isEmpty && !expected.equals(ExpectedVersion.at(version))
                        ? CurrentVersion.EMPTY
                        : new CurrentVersion(version);
        if (!expected.isMetBy(current)) {
            throw new CommandException(
                    "WRONGVER current stream version is %s but expected %s for partition key %s and stream id %s"
                            .formatted(current, expected, key, stream));
        }
    }

    private InMemoryEvent store(PartitionKey key, NewEvent event, UUID transaction, long now) {
        int partition = partitionOf(key);
        InMemoryEventLog stream =
                streams.computeIfAbsent(
                        new StreamKey(event.stream(), key), unused -> new InMemoryEventLog());
        InMemoryEvent stored =
                new InMemoryEvent(
                        event.id(),
                        key,
                        partition,
                        transaction,
                        partitions.get(partition).end(),
                        stream.end(),
                        event.timestampMillis() == NewEvent.NOW ? now : event.timestampMillis(),
                        event.stream(),
                        event.name(),
                        event.metadata(),
                        event.payload(),
                        /* formerName= */ null);
        put(stored);
        deadlines.remove(new StreamKey(event.stream(), key));
        ranks.put(new PartitionScoped<>(partition, stored.sequence()), ranks.size());
        keys.put(new PartitionScoped<>(partition, stored.stream()), key);

        return stored;
    }

    /** Erases an inclusive range of versions. May return null if the range is empty. */
    @Nullable InMemoryTombstone eraseRange(
            String stream, PartitionKey key, long firstVersion, long lastVersion, UUID id)
            throws CommandException {
        List<InMemoryEvent> all = stream(stream, key);
        boolean hasCheckpoints = hasCheckpoints(all);
        long end = log(stream, key).end() - (hasCheckpoints ? 1 : 0);
        if (hasCheckpoints && firstVersion == end && lastVersion >= end) {
            throw new CommandException(
                    "INVALIDARG event %d of stream %s has its latest positions and stays: it is the latest checkpoint of a consumer group or processor, so only earlier events can be erased"
                            .formatted(end, stream));
        }
        Predicate<InMemoryEvent> isInRange =
                event ->
                        event.version() >= firstVersion
                                && event.version() <= lastVersion
                                && event.version() < end;
        deletions.eraseTrimmed(
                isInRange.and(event -> event.stream().equals(stream) && event.key().equals(key)));
        List<InMemoryEvent> events = all.stream().filter(isInRange).toList();
        if (events.isEmpty()) {
            long last = Math.max(0, end - 1);
            if (firstVersion <= last && lastVersion >= last) {
                deadlines.remove(new StreamKey(stream, key));
            }
            int partition = partitionOf(key);
            PartitionKey owner = keys.getOrDefault(new PartitionScoped<>(partition, stream), key);
            if (lastVersion != Long.MAX_VALUE
                    || hasCheckpoints
                    || !owner.equals(key)
                    || (firstVersion > 0 && !all.isEmpty())) {
                return null;
            }
            long next = firstVersion < end ? end : 1;
            long from = end == 0 && firstVersion == 0 ? -1 : firstVersion;
            byte[] payload =
                    InMemoryTombstone.emptyPayload(
                            stream, key, next, from, partitions.get(partition).end());
            InMemoryEvent tombstone =
                    storeTombstone(key, id, InMemoryTombstone.EVENT_NAME, payload);
            return note(new InMemoryTombstone(stream, next, next - 1, tombstone));
        }
        events.forEach(deletions::onErased);
        events.forEach(event -> put(event.erased()));
        InMemoryEvent first = events.get(0);
        InMemoryEvent last = events.get(events.size() - 1);
        if (last.version() == lastVersion(stream, key)) {
            deadlines.remove(new StreamKey(stream, key));
        }
        long endSequence =
                lastVersion == Long.MAX_VALUE && !hasCheckpoints
                        ? partitions.get(partitionOf(key)).end()
                        : -1;
        InMemoryEvent tombstone =
                storeTombstone(
                        key,
                        id,
                        InMemoryTombstone.EVENT_NAME,
                        InMemoryTombstone.payload(first, last, firstVersion, endSequence));
        return note(new InMemoryTombstone(stream, first.version(), last.version(), tombstone));
    }

    /**
     * Removes the events before a version, idempotently by id. Returns null if there are none.
     *
     * @param isAll true to delete the stream, which ends its generation and removes its snapshots
     */
    @Nullable InMemoryTombstone trim(
            String stream, PartitionKey key, long beforeVersion, boolean isAll, UUID id)
            throws CommandException {
        InMemoryTombstone earlier = earlier(id, stream, InMemoryTombstone.TRIM_NAME);
        if (earlier != null) {
            return earlier;
        }
        InMemoryEventLog log = log(stream, key);
        Optional<String> problem = TrimArgumentValidator.problemOf(beforeVersion, log.end());
        if (problem.isPresent()) {
            throw new CommandException("INVALIDARG " + problem.get());
        }
        boolean hasCheckpoints = hasCheckpoints(log.events());
        if (hasCheckpoints && isAll) {
            throw new CommandException(
                    "INVALIDARG event %d of stream %s has its latest positions and stays: it is the latest checkpoint of a consumer group or processor, so the stream cannot be deleted; use ETRIM with KEEP 1 to remove the earlier events"
                            .formatted(log.end() - 1, stream));
        }
        long end = Math.min(beforeVersion, log.end() - (hasCheckpoints ? 1 : 0));
        List<InMemoryEvent> events =
                log.events().stream().filter(event -> event.version() < end).toList();
        List<InMemoryEvent> snapshots = isAll ? stream(SnapshotStreams.of(stream), key) : List.of();
        if (isAll) {
            deadlines.remove(new StreamKey(stream, key));
        }
        if (events.isEmpty() && snapshots.isEmpty() && (!isAll || log.generationStart() == end)) {
            return null;
        }
        events.forEach(this::remove);
        snapshots.forEach(this::remove);
        if (isAll) {
            log.endGeneration();
        }
        canExpire = true;
        long watermark = partitions.get(partitionOf(key)).end();
        long latestMillis =
                events.stream()
                        .mapToLong(InMemoryEvent::timestampMillis)
                        .reduce(log.latestRemovedMillis(), Math::max);
        String fields =
                InMemoryTombstone.trimFields(
                        isAll, snapshots.isEmpty() ? -1 : watermark, latestMillis, log.lastTrim());
        byte[] payload = InMemoryTombstone.trimPayload(stream, key, events, end, watermark, fields);
        InMemoryEvent tombstone = storeTombstone(key, id, InMemoryTombstone.TRIM_NAME, payload);
        log.onTrim(tombstone.version(), latestMillis);
        return note(new InMemoryTombstone(stream, end - events.size(), end - 1, tombstone));
    }

    /** Returns the key of a trim that names none. Fails if the trim would miss its stream. */
    PartitionKey keyToTrim(String stream, UUID id) throws CommandException {
        PartitionKey own = keyOf(stream, /* named= */ null);
        if (earlier(id, stream, InMemoryTombstone.TRIM_NAME) != null) {
            return own;
        }
        PartitionKey ofBase =
                SnapshotStreams.isSnapshotStream(stream)
                        ? keyOf(stream.substring(0, stream.length() - 1), /* named= */ null)
                        : own;
        List<PartitionKey> defaults =
                Stream.of(ofBase, own)
                        .distinct()
                        .filter(key -> log(stream, key).end() > log(stream, key).generationStart())
                        .toList();
        if (defaults.size() == 1) {
            return defaults.get(0);
        }
        if (defaults.isEmpty() && (log(stream, own).end() > 0 || log(stream, ofBase).end() > 0)) {
            return own; // the stream was deleted, so there is nothing to trim
        }
        List<PartitionKey> keys =
                streams.keySet().stream()
                        .filter(each -> each.stream().equals(stream))
                        .map(StreamKey::key)
                        .filter(key -> defaults.contains(key) || !stream(stream, key).isEmpty())
                        .toList();
        if (!keys.isEmpty()) {
            throw new CommandException(
                    "INVALIDARG " + TrimArgumentValidator.missingKey(stream, keys));
        }
        return own;
    }

    boolean canExpire() {
        return canExpire;
    }

    private static boolean hasCheckpoints(List<InMemoryEvent> stream) {
        return !stream.isEmpty() && stream.get(stream.size() - 1).hasCheckpoints();
    }

    /** Returns the existing tombstone with this id, or null if the id is unused. */
    @Nullable InMemoryTombstone earlier(UUID id, String stream, String eventName)
            throws CommandException {
        InMemoryTombstone earlier = erasures.get(id);
        if (earlier != null
                && earlier.stream().equals(stream)
                && earlier.tombstone().name().equals(eventName)) {
            return earlier;
        }
        if (find(id) != null) {
            throw new CommandException(
                    "IDCONFLICT event " + id + " already exists with other content");
        }
        return null;
    }

    private InMemoryEvent storeTombstone(
            PartitionKey key, UUID id, String eventName, byte[] payload) {
        NewEvent tombstone =
                new NewEvent(
                        InMemoryTombstone.STREAM,
                        eventName,
                        id,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]);
        PartitionKey keyOfOrders = SystemStreams.keyOfOrders(partitionOf(key));
        return store(keyOfOrders, tombstone, UUID.randomUUID(), nowMillis());
    }

    private InMemoryTombstone note(InMemoryTombstone erasure) {
        erasures.put(erasure.tombstone().id(), erasure);
        signalAppend();
        return erasure;
    }

    private void put(InMemoryEvent event) {
        partitions.get(event.partition()).put(event.sequence(), event);
        log(event.stream(), event.key()).put(event.version(), event);
        byId.put(new PartitionScoped<>(event.partition(), event.id()), event);
    }

    /** Removes an event but keeps its id for deduplication, as a server does for an hour. */
    private void remove(InMemoryEvent event) {
        deletions.onTrimmed(event);
        partitions.get(event.partition()).remove(event.sequence());
        log(event.stream(), event.key()).remove(event.version());
    }

    /** Counts the tombstones not yet reported as compacted, for one stream or (null) for all. */
    long pendingErasures(@Nullable String stream) {
        long end = nowMillis() - ERASE_MILLIS;
        return erasures.values().stream()
                .filter(erasure ->
                        stream == null
                                || erasure.stream().equals(stream)
                                || erasure.stream().equals(SnapshotStreams.of(stream)))
                .filter(erasure -> erasure.tombstone().timestampMillis() > end)
                .count();
    }

    /** Returns true if a stream with this id has a snapshot that is not erased. */
    boolean hasReadableSnapshots(String stream) throws CommandException {
        PartitionKey defaultKey = keyOf(stream, /* named= */ null);
        boolean hasUnderStreamsKey =
                IntStream.range(0, partitions.size())
                        .mapToObj(id ->
                                keys.getOrDefault(new PartitionScoped<>(id, stream), defaultKey))
                        .distinct()
                        .flatMap(key -> stream(SnapshotStreams.of(stream), key).stream())
                        .anyMatch(snapshot -> snapshot.formerName() == null);
        return hasUnderStreamsKey || hasSnapshotUnderOwnKey(SnapshotStreams.of(stream));
    }

    private boolean hasSnapshotUnderOwnKey(String snapshots) throws CommandException {
        return snapshots.getBytes(UTF_8).length <= StreamId.MAX_LENGTH_BYTES
                && stream(snapshots, keyOf(snapshots, /* named= */ null)).stream()
                        .anyMatch(event ->
                                event.formerName() == null
                                        && event.name().equals(SnapshotStreams.EVENT_NAME));
    }

    /** Returns the last version assigned in a stream, or -1. */
    long lastVersion(String stream, PartitionKey key) {
        return log(stream, key).end() - 1;
    }

    /** Returns the sequence of a partition's last event, or -1. */
    long lastSequence(int partition) throws CommandException {
        return partitions.get(partition).end() - 1;
    }

    /** Returns the position of an event in the order of all appends. */
    long rankOf(InMemoryEvent event) {
        return Objects.requireNonNull(
                ranks.get(new PartitionScoped<>(event.partition(), event.sequence())));
    }

    InMemoryEventLog partition(int partition) {
        return partitions.get(partition);
    }

    /** Returns the events of each non-empty stream whose id starts with {@code prefix}. */
    List<List<InMemoryEvent>> streams(String prefix) {
        return streams.values().stream()
                .map(InMemoryEventLog::events)
                .filter(stream -> !stream.isEmpty() && stream.get(0).stream().startsWith(prefix))
                .toList();
    }

    /** Finds an event by id, looking first in the partition that the id's hash points to. */
    @Nullable InMemoryEvent find(UUID id) {
        int named = EventId.of(id).hash() % partitionCount();
        return IntStream.range(0, partitionCount())
                .mapToObj(i -> byId.get(new PartitionScoped<>((named + i) % partitionCount(), id)))
                .filter(event ->
                        event != null && partition(event.partition()).at(event.sequence()) != null)
                .findFirst()
                .orElse(null);
    }

    List<InMemoryEvent> stream(String stream, PartitionKey key) {
        return log(stream, key).events();
    }

    InMemoryEventLog log(String stream, PartitionKey key) {
        InMemoryEventLog log = streams.get(new StreamKey(stream, key));
        return log == null ? new InMemoryEventLog() : log;
    }

    /** Completes when the next event is stored. */
    CompletableFuture<Void> nextAppend() {
        return nextAppend;
    }

    private void signalAppend() {
        nextAppend.complete(null);
        nextAppend = new CompletableFuture<>();
    }
}
