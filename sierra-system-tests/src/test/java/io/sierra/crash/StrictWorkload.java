package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Writers and feed readers that never retry or change nodes, so that any error is a violation. */
final class StrictWorkload {
    private static final String PREFIX = "order-";
    private static final int STREAMS_PER_NODE = 16;
    private static final int TRANSACTION_EVENTS = 4;
    private static final int FEED_PAUSE_MILLIS = 200;
    private static final int FEED_TIMEOUT_SECONDS = 60;

    /** Also limits how long a feed read waits for an election. */
    private static final int BLOCK_MILLIS = 5_000;

    private final Set<NumberedEvent> acknowledged = ConcurrentHashMap.newKeySet();
    private final AtomicLong slowestAppendNanos = new AtomicLong();
    private volatile int pauseMillis;

    /** Sets the pause of each writer between two appends. */
    void setPauseMillis(int millis) {
        pauseMillis = millis;
    }

    Set<NumberedEvent> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    /** Returns the longest duration of an append since the previous call. */
    long takeSlowestAppendMillis() {
        return TimeUnit.NANOSECONDS.toMillis(slowestAppendNanos.getAndSet(0));
    }

    /** Appends to the node's own streams. Call once per node. */
    void write(ClusterNode node, BooleanSupplier isStopping) throws InterruptedException {
        try (ScenarioConnection connection = new ScenarioConnection(node.address())) {
            for (long turn = 0; !isStopping.getAsBoolean(); turn++) {
                String tag = "{%d.%d}".formatted(node.index(), turn % STREAMS_PER_NODE);
                append(connection, tag, turn / STREAMS_PER_NODE * TRANSACTION_EVENTS);
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
            }
        } catch (IOException e) {
            throw new InvariantViolation("an append failed on " + node + ": " + e);
        }
    }

    private void append(ScenarioConnection connection, String tag, long firstVersion)
            throws IOException {
        List<NumberedEvent> events = new ArrayList<>();
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", tag));
        for (int i = 0; i < TRANSACTION_EVENTS; i++) {
            events.add(new NumberedEvent(PREFIX + tag, firstVersion + i));
            command.addAll(events.getLast().appendArguments());
        }
        long start = System.nanoTime();
        var _ = connection.call(command.toArray()).asDictionary();
        slowestAppendNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
        acknowledged.addAll(events);
    }

    /** Follows the feed from its start. When told to stop, reads all events acknowledged so far. */
    void readFeed(ClusterNode node, BooleanSupplier isStopping) throws InterruptedException {
        Map<String, Long> lengths = new HashMap<>();
        try (ScenarioConnection connection = new ScenarioConnection(node.address())) {
            String token = "";
            while (!isStopping.getAsBoolean()) {
                token = readPage(connection, token, lengths);
                TimeUnit.MILLISECONDS.sleep(FEED_PAUSE_MILLIS);
            }
            LoadAwareDeadline deadline = new LoadAwareDeadline(FEED_TIMEOUT_SECONDS);
            for (NumberedEvent event : acknowledged()) {
                while (lengths.getOrDefault(event.stream(), 0L) <= event.version()) {
                    require(!deadline.isExpired(), "the feed of %s lacks %s", node, event);
                    token = readPage(connection, token, lengths);
                }
            }
        } catch (IOException e) {
            throw new InvariantViolation("a feed read failed on " + node + ": " + e);
        }
    }

    /** Requires that each event of a page continues its stream, and returns the next token. */
    private static String readPage(
            ScenarioConnection connection, String token, Map<String, Long> lengths)
            throws IOException {
        RespValue.Dictionary page =
                connection.call("EFEED", "AFTER", token, "BLOCK", BLOCK_MILLIS).asDictionary();
        for (RespValue.Dictionary event : FeedTokenRecorder.eventsOf(page)) {
            String stream = event.text("stream_id");
            if (stream.startsWith(PREFIX)) {
                NumberedEvent expected =
                        new NumberedEvent(stream, lengths.getOrDefault(stream, 0L));
                require(
                        event.number("stream_version") == expected.version()
                                && Arrays.equals(event.bytes("payload"), expected.payload()),
                        "the feed returns %s instead of %s",
                        event,
                        expected);
                lengths.put(stream, expected.version() + 1);
            }
        }
        return page.text("token");
    }
}
