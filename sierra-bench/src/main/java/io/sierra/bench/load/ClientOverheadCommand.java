package io.sierra.bench.load;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares the Java client with a loop that writes pre-encoded requests, in alternating rounds. */
@Command(name = "client", description = "Prints medians of the Java client and of a bare loop.")
final class ClientOverheadCommand implements Callable<Integer> {
    private static final int THREADS = 50;
    private static final int CATCH_UP_EVENTS = 1_000_000;

    @Option(names = "--port", required = true)
    int port;

    @Option(names = "--rounds", defaultValue = "5")
    int rounds;

    @Option(names = "--appends", defaultValue = "100000", description = "In each round.")
    int appends;

    /** A typical event of an application. */
    @EventName("OrderPlaced")
    record OrderPlaced(String customer, long total, String currency, List<String> items) {}

    static final EventTypes<OrderPlaced> TYPES =
            EventTypes.of(OrderPlaced.class, new JacksonCodec(new ObjectMapper()));

    static final OrderPlaced EVENT =
            new OrderPlaced("customer-4711", 1250, "EUR", List.of("a book", "another book", "tea"));

    @Override
    public Integer call() throws Exception {
        long start = System.nanoTime();
        try (SierraClient client = SierraClient.builder().nodes("127.0.0.1:" + port).connect()) {
            TypedEvents<OrderPlaced> orders = client.store(TYPES);
            orders.append("bench-first", ExpectedVersion.any(), EVENT);
            System.out.printf("connect and first append: %.0f ms%n", millisSince(start));
            compareThroughput(orders);
            compareLatency(orders);
            catchUp(client);
        }
        return 0;
    }

    private static double millisSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e6;
    }

    private interface Task {
        void run() throws Exception;
    }

    private static double seconds(Task task) throws Exception {
        long start = System.nanoTime();
        task.run();
        return (System.nanoTime() - start) / 1e9;
    }

    private static double median(double[] values) {
        double[] sorted = Arrays.copyOfRange(values, 1, values.length); // skips the warm-up
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }

    private void compareThroughput(TypedEvents<OrderPlaced> orders) throws Exception {
        double[] bare = new double[rounds + 1];
        double[] platform = new double[rounds + 1];
        double[] virtual = new double[rounds + 1];
        for (int round = 0; round <= rounds; round++) {
            bare[round] = appends / seconds(this::appendBare);
            platform[round] = appends / seconds(() -> appendTyped(orders, Thread.ofPlatform()));
            virtual[round] = appends / seconds(() -> appendTyped(orders, Thread.ofVirtual()));
        }
        System.out.printf(
                "appends/s, %d under way: bare %.0f, client with platform threads %.0f, with"
                        + " virtual threads %.0f%n",
                THREADS, median(bare), median(platform), median(virtual));
    }

    private static String[] words(int stream) {
        byte[] payload = new JacksonCodec(new ObjectMapper()).encode(EVENT);
        return new String[] {
            "EAPPEND",
            "bare-" + stream,
            "OrderPlaced",
            "PAYLOAD",
            new String(payload, StandardCharsets.UTF_8)
        };
    }

    private void appendBare() throws IOException {
        List<String[]> prepared = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            prepared.add(words(i));
        }
        try (RespSocket socket = new RespSocket(port)) {
            socket.call("HELLO", "3");
            int sent = 0;
            int answered = 0;
            while (answered < appends) {
                while (sent < appends && sent - answered < THREADS) {
                    socket.put(prepared.get(sent % THREADS));
                    sent++;
                }
                socket.flush();
                do {
                    socket.nextReply();
                    answered++;
                } while (socket.hasInput());
            }
        }
    }

    private void appendTyped(TypedEvents<OrderPlaced> orders, Thread.Builder builder)
            throws InterruptedException {
        AtomicLong left = new AtomicLong(appends);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            String stream = "typed-" + i;
            threads.add(
                    builder.start(() -> {
                        while (left.getAndDecrement() > 0) {
                            orders.append(stream, ExpectedVersion.any(), EVENT);
                        }
                    }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private void compareLatency(TypedEvents<OrderPlaced> orders) throws Exception {
        int count = appends / 50;
        double[] bare = new double[rounds + 1];
        double[] typed = new double[rounds + 1];
        try (RespSocket socket = new RespSocket(port)) {
            socket.call("HELLO", "3");
            for (int round = 0; round <= rounds; round++) {
                bare[round] = medianMicros(count, () -> socket.call(words(0)));
                typed[round] =
                        medianMicros(
                                count,
                                () -> orders.append("typed-0", ExpectedVersion.any(), EVENT));
            }
        }
        System.out.printf(
                "lone append, p50: bare %.0f us, client %.0f us%n", median(bare), median(typed));
    }

    private static double medianMicros(int count, Task task) throws Exception {
        double[] times = new double[count];
        for (int i = 0; i < count; i++) {
            times[i] = seconds(task) * 1e6;
        }
        return median(times);
    }

    private void catchUp(SierraClient client) throws Exception {
        TypedEvents<RawEvent> raw = client.store(EventTypes.raw());
        for (int i = 0; i < CATCH_UP_EVENTS / 1000; i++) {
            client.store(TYPES)
                    .append("catch-up", ExpectedVersion.any(), Collections.nCopies(1000, EVENT));
        }
        double[] bytes = new double[rounds + 1];
        double[] records = new double[rounds + 1];
        for (int round = 0; round <= rounds; round++) {
            bytes[round] = CATCH_UP_EVENTS / seconds(() -> follow(raw));
            records[round] = CATCH_UP_EVENTS / seconds(() -> follow(client.store(TYPES)));
        }
        System.out.printf(
                "catch-up, events/s: as bytes %.0f, as records from JSON %.0f%n",
                median(bytes), median(records));
    }

    private static <E> void follow(TypedEvents<E> events) {
        long[] count = new long[1];
        Subscription subscription =
                events.follow().stream("catch-up", 0)
                        .start(event -> {
                            if (++count[0] == CATCH_UP_EVENTS) {
                                throw new IllegalStateException("that is all");
                            }
                        });
        try {
            subscription.join();
        } catch (IllegalStateException _) {
            // The handler has counted the last event.
        }
    }
}
