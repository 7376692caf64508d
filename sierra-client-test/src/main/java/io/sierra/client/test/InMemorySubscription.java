package io.sierra.client.test;

import io.sierra.client.test.InMemoryEventStore.CommandException;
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
 * A client's subscription to the in-memory test store, which pushes events to that client. The
 * store's thread owns the subscription's positions. A separate thread fetches batches from it and
 * writes them to the client, which may block.
 */
final class InMemorySubscription {
    private static final long SUBSCRIBED_WINDOW = 1000;

    /** The most pushes per batch, because encoding a batch blocks appends. */
    private static final int STEP_PUSHES = 64;

    private final String id = UUID.randomUUID().toString();
    private final InMemoryEventStore store;
    private final InMemoryConnection client;
    private final InMemoryConsumerView view;

    /** The subscribed stream; null for a partition subscription. */
    private final @Nullable String stream;

    private final @Nullable PartitionKey key;

    /** The subscribed partitions. A stream subscription has one placeholder element. */
    private final int[] partitions;

    /** Next positions, in the order of {@link #partitions}. */
    private final long[] next;

    private long window = SUBSCRIBED_WINDOW;
    private long heartbeatMillis = Long.MAX_VALUE;
    private boolean sendsCaughtUp;
    private long acknowledged = -1;
    private boolean hasEnded;
    private long cursor;

    /**
     * One batch of the subscription.
     *
     * @param pushes the encoded events that passed the filter
     * @param hasMoved true if any events were read, even if all were filtered out
     * @param nextAppend completes when the next event is stored
     */
    private record PushBatch(
            List<ReplyBuilder> pushes, boolean hasMoved, Future<Void> nextAppend) {}

    private InMemorySubscription(
            InMemoryEventStore store,
            InMemoryConnection client,
            @Nullable String stream,
            @Nullable PartitionKey key,
            int... partitions) {
        this.store = store;
        this.client = client;
        this.view = new InMemoryConsumerView(store);
        this.stream = stream;
        this.key = key;
        this.partitions = partitions;
        this.next = new long[partitions.length];
    }

    /**
     * Parses {@code EPSUB *|n,n,… FROM …} or {@code ESUB stream [PARTITION_KEY uuid] FROM n},
     * followed by {@code WINDOW n WITH …}, in the order that the Java client sends.
     */
    static InMemorySubscription of(
            String command,
            ArgumentParser words,
            InMemoryEventStore store,
            InMemoryConnection client)
            throws CommandException {
        String what = words.next("stream id or partitions");
        boolean isStream = command.equals("ESUB");
        PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
        InMemorySubscription subscription =
                new InMemorySubscription(
                        store,
                        client,
                        isStream ? what : null,
                        isStream ? InMemoryEventStore.keyOf(what, named) : null,
                        isStream ? new int[1] : partitionsIn(what, store));
        subscription.read(words);
        return subscription;
    }

    private static int[] partitionsIn(String set, InMemoryEventStore store) {
        return set.equals("*")
                ? IntStream.range(0, store.partitionCount()).toArray()
                : Arrays.stream(set.split(",", -1)).mapToInt(Integer::parseInt).toArray();
    }

    private void read(ArgumentParser words) throws CommandException {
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
                sendsCaughtUp = true;
            } else if (words.skipIf("HEARTBEAT")) {
                heartbeatMillis = words.number("number after HEARTBEAT");
            } else if (!words.skipIf("WITH") && !view.parseOption(words)) {
                throw words.unexpected("an option of a subscription or end of input");
            }
        }
    }

    String id() {
        return id;
    }

    void acknowledge(long upTo) {
        store.submit(() -> acknowledged = Math.max(acknowledged, upTo));
    }

    void end() {
        store.submit(() -> hasEnded = true);
    }

    void start() {
        Thread thread = new Thread(this::run, "sierra-test-subscription");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            boolean hasNewEvents = true;
            long lastNanos = System.nanoTime();
            for (PushBatch step = nextStep(); step != null; step = nextStep()) {
                for (ReplyBuilder push : step.pushes()) {
                    client.send(push);
                }
                hasNewEvents |= step.hasMoved();
                long now = System.nanoTime();
                if (hasNewEvents && !step.hasMoved() && sendsCaughtUp) {
                    sendPositions("caughtup");
                    hasNewEvents = false;
                    lastNanos = now;
                } else if ((now - lastNanos) / 1_000_000 >= heartbeatMillis) {
                    sendPositions("heartbeat");
                    lastNanos = now;
                }
                if (!step.hasMoved()) {
                    await(step.nextAppend());
                }
            }
        } catch (IOException | InterruptedException | CommandException e) {
            // The client has disconnected.
        }
    }

    private static void await(Future<Void> nextAppend) throws InterruptedException {
        try {
            nextAppend.get(10, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            // A heartbeat may be due, or an acknowledgement may have opened the window.
        }
    }

    /** Returns the next batch, or null once the subscription has ended. */
    private @Nullable PushBatch nextStep() throws CommandException {
        return store.call(() -> hasEnded ? Optional.<PushBatch>empty() : Optional.of(step()))
                .orElse(null);
    }

    private PushBatch step() {
        List<ReplyBuilder> pushes = new ArrayList<>();
        boolean hasMoved = false;
        for (int i = 0; i < next.length; i++) {
            for (InMemoryEvent event = at(i);
                    event != null && isWindowOpen() && pushes.size() < STEP_PUSHES;
                    event = at(i)) {
                String gap = view.gapAt(event);
                if (gap != null) {
                    hasEnded = true;
                    pushes.add(new ReplyBuilder().push(3).bulk("error").simple(id).bulk(gap));
                    return new PushBatch(pushes, /* hasMoved= */ true, store.nextAppend());
                }
                next[i]++;
                hasMoved = true;
                if (!view.isHidden(event) && view.selects(event)) {
                    ReplyBuilder push = new ReplyBuilder().push(4).bulk("message").simple(id);
                    event.writeTo(push.number(cursor++));
                    pushes.add(push);
                }
            }
        }
        return new PushBatch(pushes, hasMoved, store.nextAppend());
    }

    /** Returns the event at the position, or null if there is none yet. */
    private @Nullable InMemoryEvent at(int index) {
        if (stream == null || key == null) {
            boolean isStored = next[index] < store.partition(partitions[index]).end();
            return isStored ? view.at(partitions[index], next[index]) : null;
        }
        InMemoryEventLog log = store.log(stream, key);
        next[index] = log.firstFrom(next[index]);
        return log.at(next[index]);
    }

    private boolean isWindowOpen() {
        return cursor - acknowledged <= window;
    }

    private void sendPositions(String kind) throws IOException {
        ReplyBuilder push = new ReplyBuilder().push(3).bulk(kind).simple(id).map(next.length);
        for (int i = 0; i < next.length; i++) {
            push.bulk(stream == null ? Integer.toString(partitions[i]) : stream).number(next[i]);
        }
        client.send(push);
    }
}
