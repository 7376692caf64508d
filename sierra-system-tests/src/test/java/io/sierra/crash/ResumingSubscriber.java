package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.client.resp.RespValue.Push;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber that tracks its own positions and resumes from them after each reconnect. It must
 * receive each event exactly once and in order, however often the server crashes.
 */
final class ResumingSubscriber implements AutoCloseable {
    private static final int WINDOW = 512;
    private static final int ACKNOWLEDGE_EVERY = 200;
    private static final int POLL_MILLIS = ScenarioScale.choose(50, 5);
    private static final int WAIT_TIMEOUT_SECONDS = 60;
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int CLUSTER_TIMEOUT_MILLIS = 4_000;
    private static final int HEARTBEAT_MILLIS = 1_000;

    /** Error codes of a server that is starting or stopping, after which the subscriber retries. */
    private static final Set<String> TRANSIENT_ERRORS =
            Set.of("TRYAGAIN", "ACTORSTOPPED", "CLUSTERDOWN");

    /** Partition keys of the streams to subscribe to; empty to subscribe to all partitions. */
    private final Map<String, UUID> streams;

    /** Number of received events by partition id or stream. Confined to the receiving thread. */
    private final Map<String, Long> positions = new LinkedHashMap<>();

    /** Passes events from the receiving thread to {@link #check}. */
    private final Queue<ReceivedEvent> received = new ConcurrentLinkedQueue<>();

    /** Received event ids in order, by partition id or stream. Confined to the checking thread. */
    private final Map<String, List<UUID>> seen = new HashMap<>();

    /** Read timeout after which the subscriber tries the next server. */
    private final int timeoutMillis;

    private volatile List<InetSocketAddress> servers = List.of();
    private volatile boolean closed;
    private volatile @Nullable ScenarioConnection current;
    private volatile @Nullable RuntimeException failure;

    private record ReceivedEvent(String name, UUID id) {}

    private ResumingSubscriber(Map<String, UUID> streams, int timeoutMillis) {
        this.streams = streams;
        this.timeoutMillis = timeoutMillis;
    }

    /** Subscribes to all partitions from the beginning. */
    static ResumingSubscriber ofPartitions() {
        return started(new ResumingSubscriber(Map.of(), TIMEOUT_MILLIS));
    }

    /** Subscribes to streams from the beginning. */
    static ResumingSubscriber ofStreams(Map<String, UUID> keysByStream) {
        return started(new ResumingSubscriber(new LinkedHashMap<>(keysByStream), TIMEOUT_MILLIS));
    }

    /** Subscribes at any cluster node to the streams, or to all partitions if none is given. */
    static ResumingSubscriber ofCluster(
            Map<String, UUID> keysByStream, List<InetSocketAddress> nodes) {
        ResumingSubscriber subscriber =
                new ResumingSubscriber(new LinkedHashMap<>(keysByStream), CLUSTER_TIMEOUT_MILLIS);
        subscriber.servers = List.copyOf(nodes);
        return started(subscriber);
    }

    private static ResumingSubscriber started(ResumingSubscriber subscriber) {
        Thread.ofVirtual().name("follower").start(subscriber::run);
        return subscriber;
    }

    /** Sets the server address for the next connection. */
    void follow(InetSocketAddress address) {
        servers = List.of(address);
    }

    private void run() {
        try {
            for (int i = 0; !closed; i++) {
                List<InetSocketAddress> known = servers;
                if (known.isEmpty()) {
                    TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                    continue;
                }
                InetSocketAddress next = known.get(i % known.size());
                try (ScenarioConnection server = new ScenarioConnection(next, timeoutMillis)) {
                    current = server;
                    if (!closed) {
                        receive(server);
                    }
                } catch (IOException _) {
                    TimeUnit.MILLISECONDS.sleep(
                            POLL_MILLIS); // the server is down or still starting
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private void receive(ScenarioConnection server) throws IOException {
        server.sendOnly(command().toArray());
        long events = 0;
        while (true) {
            RespValue value = server.next();
            if (value instanceof Push(List<RespValue> elements)) {
                String kind = elements.getFirst().toString();
                if (kind.equals("message")) {
                    accept(StoredEvent.of(elements.get(3)));
                    if (++events % ACKNOWLEDGE_EVERY == 0) {
                        long cursor = elements.get(2).asNumber();
                        server.sendOnly("EACK", elements.get(1), cursor);
                    }
                } else if (kind.equals("error")) {
                    throw new IOException(elements.toString());
                }
            } else if (value instanceof Failed rejection) {
                require(
                        TRANSIENT_ERRORS.contains(rejection.code()),
                        "a subscription was refused: %s",
                        rejection.message());
                throw new IOException(rejection.message());
            }
        }
    }

    private List<Object> command() {
        List<Object> words = new ArrayList<>();
        if (streams.isEmpty()) {
            words.addAll(List.of("EPSUB", "*", "FROM"));
            if (positions.isEmpty()) {
                words.add("0");
            } else {
                words.add("MAP");
                addPositions(words);
                words.addAll(List.of("DEFAULT", "0"));
            }
        } else {
            words.add("ESUB");
            streams.forEach((stream, key) -> words.addAll(List.of(stream, "PARTITION_KEY", key)));
            words.addAll(List.of("FROM", "MAP"));
            streams.keySet().forEach(stream -> positions.putIfAbsent(stream, 0L));
            addPositions(words);
        }
        words.addAll(List.of("WINDOW", WINDOW, "WITH", "HEARTBEAT", HEARTBEAT_MILLIS));
        return words;
    }

    private void addPositions(List<Object> words) {
        positions.forEach((name, position) -> words.add(name + "=" + position));
    }

    private void accept(StoredEvent event) {
        boolean ofPartition = streams.isEmpty();
        String name = ofPartition ? Integer.toString(event.partitionId()) : event.stream();
        long count = positions.getOrDefault(name, 0L);
        long position = ofPartition ? event.partitionSequence() : event.streamVersion();
        require(
                position == count,
                "a subscriber that has seen %d events of %s got %s",
                count,
                name,
                event);
        positions.put(name, count + 1);
        received.add(new ReceivedEvent(name, event.id()));
    }

    /** Waits until all subscribed events of {@code partitions} have arrived, and compares them. */
    void check(List<List<StoredEvent>> partitions) throws InterruptedException {
        Map<String, List<UUID>> expected = new LinkedHashMap<>();
        streams.keySet().forEach(stream -> expected.put(stream, new ArrayList<>()));
        for (List<StoredEvent> partition : partitions) {
            for (StoredEvent event : partition) {
                if (streams.isEmpty()) {
                    expected.computeIfAbsent(
                                    Integer.toString(event.partitionId()), _ -> new ArrayList<>())
                            .add(event.id());
                } else {
                    expected.computeIfPresent(
                            event.stream(),
                            (_, ids) -> {
                                ids.add(event.id());
                                return ids;
                            });
                }
            }
        }
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        while (!hasSeen(expected) && !deadline.isExpired()) {
            RuntimeException failed = failure;
            if (failed != null) {
                throw failed;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        expected.forEach((name, ids) -> {
            List<UUID> got = seenOf(name);
            require(
                    got.equals(ids),
                    "a subscriber has seen %d events of %s, there are %d",
                    got.size(),
                    name,
                    ids.size());
        });
    }

    private boolean hasSeen(Map<String, List<UUID>> expected) {
        return expected.entrySet().stream()
                .allMatch(e -> seenOf(e.getKey()).size() >= e.getValue().size());
    }

    private List<UUID> seenOf(String name) {
        for (ReceivedEvent event = received.poll(); event != null; event = received.poll()) {
            seen.computeIfAbsent(event.name, _ -> new ArrayList<>()).add(event.id);
        }
        return seen.getOrDefault(name, List.of());
    }

    @Override
    public void close() {
        closed = true;
        ScenarioConnection open = current;
        if (open != null) {
            open.close();
        }
    }
}
