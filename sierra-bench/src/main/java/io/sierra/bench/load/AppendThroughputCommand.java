package io.sierra.bench.load;

import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures append throughput of the Java client. Each thread waits for its previous appends. */
@Command(name = "append", description = "Appends by the Java client; prints appends/s.")
final class AppendThroughputCommand implements Callable<Integer> {
    private static final int STREAMS = 10_000;
    private static final byte[] PAYLOAD = new byte[128];
    private static final int WARM_UP_THREADS = 50;
    private static final int WARM_UP_IN_FLIGHT = 16;

    @Option(names = "--nodes", required = true, split = ",")
    String[] nodes = {};

    @Option(names = "--threads", defaultValue = "50")
    int threads;

    @Option(names = "--under-way", defaultValue = "1", description = "Appends of each thread.")
    int inFlight;

    @Option(names = "--appends", required = true)
    long appends;

    @Option(
            names = "--warm-up",
            defaultValue = "0",
            description = "Appends before those that count: applications run for days.")
    long warmUp;

    @Override
    public Integer call() throws Exception {
        try (SierraClient client = SierraClient.builder().nodes(nodes).connect()) {
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            append(events, warmUp, WARM_UP_THREADS, WARM_UP_IN_FLIGHT);
            long start = System.nanoTime();
            append(events, appends, threads, inFlight);
            System.out.printf("%.0f%n", appends / ((System.nanoTime() - start) / 1e9));
        }
        return 0;
    }

    private static void append(TypedEvents<RawEvent> events, long count, int threads, int inFlight)
            throws InterruptedException {
        AtomicLong left = new AtomicLong(count);
        List<Thread> started = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            started.add(
                    Thread.ofVirtual()
                            .start(() -> {
                                while (left.get() > 0) {
                                    List<CompletableFuture<Appended>> waiting =
                                            new ArrayList<>(inFlight);
                                    while (waiting.size() < inFlight
                                            && left.getAndDecrement() > 0) {
                                        waiting.add(appendOne(events));
                                    }
                                    waiting.forEach(CompletableFuture::join);
                                }
                            }));
        }
        for (Thread thread : started) {
            thread.join();
        }
    }

    private static CompletableFuture<Appended> appendOne(TypedEvents<RawEvent> events) {
        String stream = "s-" + ThreadLocalRandom.current().nextInt(STREAMS);
        return events.appendAsync(
                stream, ExpectedVersion.any(), List.of(new RawEvent("UserCreated", PAYLOAD)));
    }
}
