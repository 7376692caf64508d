package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.ClientReplyHistory.SharedEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that reads from a cluster under load, and occasionally switches nodes. It sends each
 * {@link LatestRead}, preferably just after an acknowledgement, when a node is most likely to lag.
 * It also scans the newest events, which must be monotonic on one connection.
 */
final class ClusterReader {
    private static final int MAX_PAUSE_MILLIS = 30;
    private static final int MAX_SLOWNESS = 5;
    private static final int ACKNOWLEDGEMENT_TIMEOUT_MILLIS = 100;
    private static final int READS_OF_CONNECTION = 50;
    private static final Set<String> REQUEST_ERRORS = Set.of("ERR", "INVALIDARG");

    private final FailoverClient client;
    private final ClientReplyHistory replyHistory;
    private final int partitionCount;
    private final SplittableRandom random;

    /** Last event of each partition's shared stream that this connection has returned. */
    private final Map<Integer, StoredEvent> lastSeen = new HashMap<>();

    private long connection;

    ClusterReader(
            FailoverClient client,
            ClientReplyHistory replyHistory,
            int partitionCount,
            SplittableRandom random) {
        this.client = client;
        this.replyHistory = replyHistory;
        this.partitionCount = partitionCount;
        this.random = random;
    }

    /** Reads until {@code isStopping} is true. Pauses grow with {@code slowness}. */
    void run(BooleanSupplier isStopping, int slowness) throws InterruptedException {
        int maxPauseMillis = Math.min(slowness, MAX_SLOWNESS) * MAX_PAUSE_MILLIS;
        while (!isStopping.getAsBoolean()) {
            int partition = random.nextInt(partitionCount);
            if (random.nextInt(4) == 0) {
                scan(partition);
            } else {
                readAfterAnAcknowledgement(partition);
            }
            if (random.nextInt(READS_OF_CONNECTION) == 0) {
                client.failOver();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(maxPauseMillis + 1));
        }
        client.close();
    }

    /** Reads the next acknowledged event's partition, or {@code partition} if appends stall. */
    private void readAfterAnAcknowledgement(int partition) throws InterruptedException {
        SharedEvent next = replyHistory.awaitShared(ACKNOWLEDGEMENT_TIMEOUT_MILLIS);
        SharedEvent known = next != null ? next : replyHistory.lastShared(partition);
        if (known != null) {
            LatestRead[] reads = LatestRead.values();
            var _ = read(reads[random.nextInt(reads.length)], known);
        }
    }

    /**
     * Sends a read, and records the reply.
     *
     * @return false if the read has failed
     */
    boolean read(LatestRead read, SharedEvent known) throws InterruptedException {
        long begin = System.nanoTime();
        RespValue reply = client.call(read.command(known).toArray());
        if (reply == null) {
            return false;
        }
        String source = "by %s on node %d".formatted(read, client.node());
        if (reply instanceof Failed error) {
            require(!REQUEST_ERRORS.contains(error.code()), "%s %s", error.message(), source);
            return false;
        }
        OptionalLong latest;
        try {
            latest = read.latestIn(reply, known);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (latest.isEmpty()) {
            return true;
        }
        if (read.isAboutPartition()) {
            replyHistory.observedLatestSequence(
                    known.partition(), latest.getAsLong(), begin, source);
        } else {
            String stream = ClusterWriter.sharedStream(known.partition());
            replyHistory.observedLatest(stream, latest.getAsLong(), begin, source);
        }
        return true;
    }

    private static boolean isAnswer(@Nullable RespValue reply) {
        return reply != null && !(reply instanceof Failed);
    }

    private void scan(int partition) throws InterruptedException {
        String stream = ClusterWriter.sharedStream(partition);
        if (client.connections() != connection) {
            connection = client.connections();
            lastSeen.clear(); // another node may lag
        }
        StoredEvent last = lastSeen.get(partition);
        long from = last == null ? replyHistory.lengthOf(stream) - 1 : last.streamVersion();
        RespValue reply =
                client.call(
                        "ESCAN",
                        stream,
                        Math.max(0, from),
                        "+",
                        "PARTITION_KEY",
                        ClusterWriter.keyOf(partition));
        if (!isAnswer(reply) || reply == null) {
            return;
        }
        List<StoredEvent> events = eventsOf(reply);
        require(
                last == null
                        || client.connections() != connection
                        || (!events.isEmpty() && events.getFirst().isSameAs(last)),
                "node %d has shown %s on a connection, and later there is %s",
                client.node(),
                last,
                events);
        events.forEach(event -> replyHistory.seen(event, client.node()));
        if (!events.isEmpty() && client.connections() == connection) {
            lastSeen.put(partition, events.getLast());
        }
    }

    static List<StoredEvent> eventsOf(RespValue page) {
        List<StoredEvent> events = new ArrayList<>();
        try {
            if (page instanceof Dictionary dictionary
                    && dictionary.get("events") instanceof RespValue.Array(var elements)) {
                for (RespValue element : elements) {
                    events.add(StoredEvent.of(element));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return events;
    }
}
