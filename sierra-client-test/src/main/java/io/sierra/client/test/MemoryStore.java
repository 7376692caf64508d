package io.sierra.client.test;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Events in memory, by the rules of the server. One thread owns them: others {@link #append}, and
 * reach all other methods by {@link #ask} or {@link #tell}.
 */
class MemoryStore {
    static final int PARTITIONS = 32;

    /** Time until erased contents count as gone from files. A server takes an hour. */
    private static final long ERASE_MILLIS = 1_000;

    private final List<List<MemoryEvent>> partitions = new ArrayList<>();
    private final Map<StreamKey, List<MemoryEvent>> streams = new HashMap<>();

    /** Keys of streams. Within a partition a stream has that of its first event. */
    private final Map<Place<String>, PartitionKey> keys = new HashMap<>();

    private final Map<Place<UUID>, MemoryEvent> byId = new HashMap<>();
    private final Map<UUID, MemoryErasure> erasures = new HashMap<>();

    /** The owner. Its thread ends when it is idle, so a store needs no closing. */
    private final Executor owner =
            new ThreadPoolExecutor(
                    0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), MemoryStore::newThread);

    private CompletableFuture<Void> news = new CompletableFuture<>();

    /** Work for the owner. */
    @FunctionalInterface
    interface Question<T> {
        T answer() throws Refusal;
    }

    private record StreamKey(String stream, PartitionKey key) {}

    /** A stream or an event's id in a partition. Other partitions may have the same one. */
    private record Place<T>(int partition, T id) {}

    /**
     * An event to be stored.
     *
     * @param timestampMillis {@link #NOW}: the time of the append
     */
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

    /** A condition on a stream that is not written. */
    record Check(String stream, ExpectedVersion expected) {}

    /** A refusal; its message is the reply. */
    static final class Refusal extends Exception {
        private static final long serialVersionUID = 1L;

        Refusal(String message) {
            super(message);
        }
    }

    MemoryStore() {
        for (int i = 0; i < PARTITIONS; i++) {
            partitions.add(new ArrayList<>());
        }
    }

    private static Thread newThread(Runnable task) {
        Thread thread = new Thread(task, "sierra-test-events");
        thread.setDaemon(true);
        return thread;
    }

    /** Has the owner do something, after all that it was told before. */
    void tell(Runnable message) {
        owner.execute(message);
    }

    /** Waits for an answer of the owner. */
    <T> T ask(Question<T> question) throws Refusal {
        CompletableFuture<T> answer = new CompletableFuture<>();
        tell(() -> {
            try {
                answer.complete(question.answer());
            } catch (Throwable e) { // the caller's to handle
                answer.completeExceptionally(e);
            }
        });
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Refusal refusal) {
                throw refusal;
            }
            throw e;
        }
    }

    /** The key of a stream. If the stream has a tag, {@code named} must agree with it. */
    static PartitionKey keyOf(String stream, @Nullable PartitionKey named) throws Refusal {
        try {
            StreamId id = StreamId.of(stream);
            String problem = named == null ? null : KeyRule.TAG.problemWith(id, named);
            if (problem != null) {
                throw new Refusal("INVALIDARG " + problem);
            }
            return named == null ? KeyRule.TAG.keyOf(id) : named;
        } catch (IllegalArgumentException e) {
            throw new Refusal("INVALIDARG " + e.getMessage());
        }
    }

    static int partitionOf(PartitionKey key) {
        return key.hash() % PARTITIONS;
    }

    /** Stores all events or none. Events with the same ids and content get the first answer. */
    List<MemoryEvent> append(PartitionKey key, List<Check> checks, List<NewEvent> events)
            throws Refusal {
        return ask(() -> appendAlone(key, checks, events));
    }

    private List<MemoryEvent> appendAlone(
            PartitionKey key, List<Check> checks, List<NewEvent> events) throws Refusal {
        List<MemoryEvent> known = new ArrayList<>();
        for (NewEvent event : events) {
            MemoryEvent stored = byId.get(new Place<>(partitionOf(key), event.id()));
            if (stored != null && stored.isSameAs(event)) {
                known.add(stored);
            } else if (stored != null) {
                throw conflict(stored);
            }
        }
        if (known.size() == events.size()) {
            return known;
        }
        if (!known.isEmpty()) {
            throw conflict(known.get(0));
        }
        for (Check check : checks) {
            requireVersion(key, check.stream(), check.expected(), lastVersion(check.stream(), key));
        }
        requireKey(key, events);
        requireVersions(key, events);
        UUID transaction = UUID.randomUUID();
        long now = System.currentTimeMillis();
        for (NewEvent event : events) {
            known.add(store(key, event, transaction, now));
        }
        announceNews();
        return known;
    }

    private static Refusal conflict(MemoryEvent stored) {
        return new Refusal(
                "IDCONFLICT event %s already exists in stream %s at version %d with other content"
                        .formatted(stored.id(), stored.stream(), stored.version()));
    }

    private void requireKey(PartitionKey key, List<NewEvent> events) throws Refusal {
        for (NewEvent event : events) {
            PartitionKey first =
                    keys.getOrDefault(new Place<>(partitionOf(key), event.stream()), key);
            if (!first.equals(key)) {
                throw new Refusal(
                        "DBOPFAILED database operation failed: partition key must be the same for all events in a stream: expected %s, got %s"
                                .formatted(first, key));
            }
        }
    }

    private void requireVersions(PartitionKey key, List<NewEvent> events) throws Refusal {
        Map<String, Long> versions = new HashMap<>();
        for (NewEvent event : events) {
            long version =
                    versions.computeIfAbsent(event.stream(), stream -> lastVersion(stream, key));
            requireVersion(key, event.stream(), event.expected(), version);
            versions.put(event.stream(), version + 1);
        }
    }

    private static void requireVersion(
            PartitionKey key, String stream, ExpectedVersion expected, long version)
            throws Refusal {
        CurrentVersion current = new CurrentVersion(version);
        if (!expected.isMetBy(current)) {
            throw new Refusal(
                    "WRONGVER current stream version is %s but expected %s for partition key %s and stream id %s"
                            .formatted(current, expected, key, stream));
        }
    }

    private MemoryEvent store(PartitionKey key, NewEvent event, UUID transaction, long now) {
        int partition = partitionOf(key);
        List<MemoryEvent> stream =
                streams.computeIfAbsent(
                        new StreamKey(event.stream(), key), unused -> new ArrayList<>());
        MemoryEvent stored =
                new MemoryEvent(
                        event.id(),
                        key,
                        partition,
                        transaction,
                        partitions.get(partition).size(),
                        stream.size(),
                        event.timestampMillis() == NewEvent.NOW ? now : event.timestampMillis(),
                        event.stream(),
                        event.name(),
                        event.metadata(),
                        event.payload(),
                        /* formerName= */ null);
        stream.add(stored);
        partitions.get(partition).add(stored);
        keys.put(new Place<>(partition, stored.stream()), key);
        byId.put(new Place<>(partition, stored.id()), stored);
        return stored;
    }

    /**
     * Erases events of a stream, both ends included. The same id gets the first answer.
     *
     * @return null if there are none
     */
    @Nullable MemoryErasure erase(
            String stream, PartitionKey key, long firstVersion, long lastVersion, UUID id)
            throws Refusal {
        MemoryErasure earlier = erasures.get(id);
        if (earlier != null && earlier.stream().equals(stream)) {
            return earlier;
        }
        if (find(id) != null) {
            throw new Refusal("IDCONFLICT event " + id + " already exists and is another one");
        }
        List<MemoryEvent> all = stream(stream, key);
        boolean hasPositions = !all.isEmpty() && all.get(all.size() - 1).hasPositions();
        long end = hasPositions ? all.size() - 1L : all.size();
        if (hasPositions && firstVersion == end && lastVersion >= end) {
            throw new Refusal(
                    "INVALIDARG event %d of stream %s has its latest positions and stays; those before it can be erased"
                            .formatted(end, stream));
        }
        List<MemoryEvent> events =
                all.stream()
                        .filter(event ->
                                event.version() >= firstVersion
                                        && event.version() <= lastVersion
                                        && event.version() < end)
                        .toList();
        if (events.isEmpty()) {
            return null;
        }
        events.forEach(event -> replace(event.erased()));
        MemoryEvent first = events.get(0);
        MemoryEvent last = events.get(events.size() - 1);
        NewEvent order =
                new NewEvent(
                        MemoryErasure.STREAM,
                        MemoryErasure.EVENT_NAME,
                        id,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        MemoryErasure.payload(first, last),
                        new byte[0]);
        PartitionKey keyOfOrders = OwnStreams.keyOfOrders(first.partition());
        MemoryEvent stored =
                store(keyOfOrders, order, UUID.randomUUID(), System.currentTimeMillis());
        MemoryErasure erasure = new MemoryErasure(stream, first.version(), last.version(), stored);
        erasures.put(id, erasure);
        announceNews();
        return erasure;
    }

    private void replace(MemoryEvent event) {
        partitions.get(event.partition()).set((int) event.sequence(), event);
        List<MemoryEvent> stream = streams.get(new StreamKey(event.stream(), event.key()));
        Objects.requireNonNull(stream).set((int) event.version(), event);
        byId.put(new Place<>(event.partition(), event.id()), event);
    }

    /**
     * Number of orders to erase that are not carried out in files yet.
     *
     * @param stream null: all
     */
    long waitingErasures(@Nullable String stream) {
        long end = System.currentTimeMillis() - ERASE_MILLIS;
        return erasures.values().stream()
                .filter(erasure -> stream == null || erasure.stream().equals(stream))
                .filter(erasure -> erasure.order().timestampMillis() > end)
                .count();
    }

    /** Version of a stream's last event, or -1. */
    long lastVersion(String stream, PartitionKey key) {
        return stream(stream, key).size() - 1L;
    }

    /** Sequence of a partition's last event, or -1. */
    long lastSequence(int partition) {
        return partitions.get(partition).size() - 1L;
    }

    List<MemoryEvent> partition(int partition) {
        return List.copyOf(partitions.get(partition));
    }

    /** Streams by the beginning of their names, each with its events. */
    List<List<MemoryEvent>> streams(String prefix) {
        return streams.values().stream()
                .filter(stream -> stream.get(0).stream().startsWith(prefix))
                .map(List::copyOf)
                .toList();
    }

    /** Finds an event, first in the partition that its id names. */
    @Nullable MemoryEvent find(UUID id) {
        int named = EventId.of(id).hash() % PARTITIONS;
        return IntStream.range(0, PARTITIONS)
                .mapToObj(i -> byId.get(new Place<>((named + i) % PARTITIONS, id)))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    List<MemoryEvent> stream(String stream, PartitionKey key) {
        return List.copyOf(streams.getOrDefault(new StreamKey(stream, key), List.of()));
    }

    /** The event at a version; null if there is none yet. */
    @Nullable MemoryEvent at(String stream, PartitionKey key, long version) {
        List<MemoryEvent> events = streams.getOrDefault(new StreamKey(stream, key), List.of());
        return version < events.size() ? events.get((int) version) : null;
    }

    /** The event at a sequence; null if there is none yet. */
    @Nullable MemoryEvent at(int partition, long sequence) {
        List<MemoryEvent> events = partitions.get(partition);
        return sequence < events.size() ? events.get((int) sequence) : null;
    }

    /** Completes when the next event is stored. */
    CompletableFuture<Void> news() {
        return news;
    }

    private void announceNews() {
        news.complete(null);
        news = new CompletableFuture<>();
    }
}
