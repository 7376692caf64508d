package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that reads from a cluster under load, and occasionally switches nodes. It queries the
 * latest stream versions and partition sequences, and scans the newest events. Scans may be stale,
 * but must be monotonic on one connection.
 */
final class ClusterReader {
    private static final int MAX_PAUSE_MILLIS = 30;
    private static final int READS_OF_CONNECTION = 50;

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

    /** Reads until {@code isStopping} is true. Pauses are multiplied by {@code slowness}. */
    void run(BooleanSupplier isStopping, int slowness) throws InterruptedException {
        while (!isStopping.getAsBoolean()) {
            int partition = random.nextInt(partitionCount);
            switch (random.nextInt(3)) {
                case 0 -> askForVersion(partition);
                case 1 -> askForSequence(partition);
                default -> scan(partition);
            }
            if (random.nextInt(READS_OF_CONNECTION) == 0) {
                client.failOver();
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(slowness * MAX_PAUSE_MILLIS + 1));
        }
        client.close();
    }

    private void askForVersion(int partition) throws InterruptedException {
        String stream = ClusterWriter.sharedStream(partition);
        long begin = System.nanoTime();
        RespValue reply =
                client.call("ESVER", stream, "PARTITION_KEY", ClusterWriter.keyOf(partition));
        if (isAnswer(reply)) {
            replyHistory.observedLatest(stream, numberOf(reply), begin, client.node());
        }
    }

    private void askForSequence(int partition) throws InterruptedException {
        long begin = System.nanoTime();
        RespValue reply = client.call("EPSEQ", partition);
        if (isAnswer(reply)) {
            replyHistory.observedLatestSequence(partition, numberOf(reply), begin, client.node());
        }
    }

    private static boolean isAnswer(@Nullable RespValue reply) {
        return reply != null && !(reply instanceof Failed);
    }

    private static long numberOf(@Nullable RespValue reply) {
        return reply instanceof RespValue.Int(long value) ? value : -1;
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
