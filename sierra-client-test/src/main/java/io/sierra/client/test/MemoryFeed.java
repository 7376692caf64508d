package io.sierra.client.test;

import io.sierra.client.test.MemoryStore.Refusal;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Pushes the events of one subscription. The store's thread owns the subscription's positions. A
 * separate thread fetches batches from it and writes them to the client, which may block.
 */
final class MemoryFeed {
    private static final long SUBSCRIBED_WINDOW = 1000;

    /** The most pushes per batch, because encoding a batch blocks appends. */
    private static final int STEP_PUSHES = 64;

    private final String id = UUID.randomUUID().toString();
    private final MemoryStore store;
    private final MemoryConnection client;

    /** The subscribed stream; null for a partition subscription. */
    private final @Nullable String stream;

    private final @Nullable PartitionKey key;

    /** The subscribed partitions. A stream subscription has one placeholder element. */
    private final int[] partitions;

    /** Next positions, in the order of {@link #partitions}. */
    private final long[] next;

    private long window = SUBSCRIBED_WINDOW;
    private long heartbeatMillis = Long.MAX_VALUE;
    private boolean tellsCaughtUp;
    private String prefix = "";
    private List<String> names = List.of();
    private long acknowledged = -1;
    private boolean hasEnded;
    private long cursor;

    /**
     * One batch of the subscription.
     *
     * @param pushes the encoded events that passed the filter
     * @param hasMoved true if any events were read, even if all were filtered out
     * @param news completes when the next event is stored
     */
    private record Step(List<RespWriter> pushes, boolean hasMoved, Future<Void> news) {}

    private MemoryFeed(
            MemoryStore store,
            MemoryConnection client,
            @Nullable String stream,
            @Nullable PartitionKey key,
            int... partitions) {
        this.store = store;
        this.client = client;
        this.stream = stream;
        this.key = key;
        this.partitions = partitions;
        this.next = new long[partitions.length];
    }

    /**
     * Parses {@code EPSUB *|n,n,… FROM …} or {@code ESUB stream [PARTITION_KEY uuid] FROM n},
     * followed by {@code WINDOW n WITH …}, in the order that the Java client sends.
     */
    static MemoryFeed of(String command, Words words, MemoryStore store, MemoryConnection client)
            throws Refusal {
        String what = words.next("stream id or partitions");
        boolean isStream = command.equals("ESUB");
        PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
        MemoryFeed feed =
                new MemoryFeed(
                        store,
                        client,
                        isStream ? what : null,
                        isStream ? MemoryStore.keyOf(what, named) : null,
                        isStream ? new int[1] : partitionsIn(what));
        feed.read(words);
        return feed;
    }

    private static int[] partitionsIn(String set) {
        return set.equals("*")
                ? IntStream.range(0, MemoryStore.PARTITIONS).toArray()
                : Arrays.stream(set.split(",", -1)).mapToInt(Integer::parseInt).toArray();
    }

    private void read(Words words) throws Refusal {
        if (!words.skipIf("FROM")) {
            throw words.unexpected("FROM");
        }
        List<String[]> starts = new ArrayList<>();
        if (words.skipIf("MAP")) {
            while (!words.skipIf("DEFAULT")) {
                starts.add(words.next("position").split("=", 2));
            }
        }
        Arrays.fill(next, words.number("LATEST, number, TIME or MAP"));
        for (String[] start : starts) {
            int index = Arrays.binarySearch(partitions, Integer.parseInt(start[0]));
            if (index >= 0) {
                next[index] = Long.parseLong(start[1]);
            }
        }
        while (words.hasNext()) {
            if (words.skipIf("WINDOW")) {
                window = words.number("number after WINDOW");
            } else if (words.skipIf("CAUGHTUP")) {
                tellsCaughtUp = true;
            } else if (words.skipIf("HEARTBEAT")) {
                heartbeatMillis = words.number("number after HEARTBEAT");
            } else if (words.skipIf("STREAMPREFIX")) {
                prefix = words.next("text after STREAMPREFIX");
            } else if (words.skipIf("NAMES")) {
                names = words.eventNames();
            } else if (!words.skipIf("WITH")) {
                throw words.unexpected("an option of a subscription or end of input");
            }
        }
    }

    String id() {
        return id;
    }

    void acknowledge(long upTo) {
        store.tell(() -> acknowledged = Math.max(acknowledged, upTo));
    }

    void end() {
        store.tell(() -> hasEnded = true);
    }

    void start() {
        Thread thread = new Thread(this::run, "sierra-test-subscription");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            boolean isNews = true;
            long lastNanos = System.nanoTime();
            for (Step step = nextStep(); step != null; step = nextStep()) {
                for (RespWriter push : step.pushes()) {
                    client.send(push);
                }
                isNews |= step.hasMoved();
                long now = System.nanoTime();
                if (isNews && !step.hasMoved() && tellsCaughtUp) {
                    sendPositions("caughtup");
                    isNews = false;
                    lastNanos = now;
                } else if ((now - lastNanos) / 1_000_000 >= heartbeatMillis) {
                    sendPositions("heartbeat");
                    lastNanos = now;
                }
                if (!step.hasMoved()) {
                    await(step.news());
                }
            }
        } catch (IOException | InterruptedException | Refusal e) {
            // The client has disconnected.
        }
    }

    private static void await(Future<Void> news) throws InterruptedException {
        try {
            news.get(10, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            // A heartbeat may be due, or an acknowledgement may have opened the window.
        }
    }

    /** Returns the next batch, or null once the subscription has ended. */
    private @Nullable Step nextStep() throws Refusal {
        return store.ask(() -> hasEnded ? Optional.<Step>empty() : Optional.of(step()))
                .orElse(null);
    }

    private Step step() {
        List<RespWriter> pushes = new ArrayList<>();
        boolean hasMoved = false;
        for (int i = 0; i < next.length; i++) {
            for (MemoryEvent event = at(i);
                    event != null && hasRoom() && pushes.size() < STEP_PUSHES;
                    event = at(i)) {
                next[i]++;
                hasMoved = true;
                if (event.stream().startsWith(prefix)
                        && (names.isEmpty() || names.contains(event.name()))) {
                    RespWriter push = new RespWriter().push(4).bulk("message").simple(id);
                    event.writeTo(push.number(cursor++));
                    pushes.add(push);
                }
            }
        }
        return new Step(pushes, hasMoved, store.news());
    }

    /** Skips expired events and returns the event at the position, or null if there is none yet. */
    private @Nullable MemoryEvent at(int index) {
        MemoryLog log =
                stream == null || key == null
                        ? store.partition(partitions[index])
                        : store.log(stream, key);
        next[index] = log.firstFrom(next[index]);
        return log.at(next[index]);
    }

    private boolean hasRoom() {
        return cursor - acknowledged <= window;
    }

    private void sendPositions(String kind) throws IOException {
        RespWriter push = new RespWriter().push(3).bulk(kind).simple(id).map(next.length);
        for (int i = 0; i < next.length; i++) {
            push.bulk(stream == null ? Integer.toString(partitions[i]) : stream).number(next[i]);
        }
        client.send(push);
    }
}
