import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Prints the append throughput of an embedded store: with 64 threads, with one thread, and, given
 * {@code async}, with one thread that keeps 1,000 appends in flight.
 *
 * <p>{@code java -cp LIBRARIES Embedded DIRECTORY SECONDS [async]}, where SECONDS is the length
 * of each warm-up and measurement.
 */
final class Embedded {
    private static final int STREAMS = 10_000;
    private static final int UNDER_WAY = 1_000;
    private static final byte[] NAME = "UserCreated".getBytes(UTF_8);
    private static final byte[] PAYLOAD = "0".repeat(128).getBytes(UTF_8);

    private final EventStore store;
    private final int seconds;
    private final LongAdder acknowledged = new LongAdder();
    private final Semaphore underWay = new Semaphore(UNDER_WAY);
    private volatile boolean stopping;

    private Embedded(EventStore store, int seconds) {
        this.store = store;
        this.seconds = seconds;
    }

    public static void main(String[] args) throws Exception {
        int seconds = Integer.parseInt(args[1]);
        try (EventStore store = EventStore.open(Path.of(args[0]), StoreOptions.defaults())) {
            Embedded many = new Embedded(store, seconds);
            System.out.print(many.rate(64, many::append));
            Embedded one = new Embedded(store, seconds);
            System.out.print(" " + one.rate(1, one::append));
            if (args.length > 2) {
                Embedded async = new Embedded(store, seconds);
                System.out.print(" " + async.rate(1, async::appendAsync));
                async.underWay.acquire(UNDER_WAY);
            }
            System.out.println();
        }
    }

    private long rate(int threadCount, Runnable load) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < threadCount; i++) {
            threads.add(Thread.ofPlatform().start(load));
        }
        Thread.sleep(seconds * 1_000L);
        long before = acknowledged.sum();
        long start = System.nanoTime();
        Thread.sleep(seconds * 1_000L);
        long rate = (long) ((acknowledged.sum() - before) * 1e9 / (System.nanoTime() - start));
        stopping = true;
        for (Thread thread : threads) {
            thread.join();
        }
        return rate;
    }

    private void append() {
        while (!stopping) {
            onResult(store.append(newEvent()));
        }
    }

    private void appendAsync() {
        while (!stopping) {
            underWay.acquireUninterruptibly();
            store.appendAsync(newEvent())
                    .thenAccept(this::onResult)
                    .whenComplete((_, _) -> underWay.release());
        }
    }

    private void onResult(AppendResult result) {
        if (result instanceof AppendResult.Refused refused) {
            System.err.println(refused);
            System.exit(1);
        }
        acknowledged.increment();
    }

    private static NewEvent newEvent() {
        return new NewEvent(
                StreamId.of("stream:" + ThreadLocalRandom.current().nextInt(STREAMS)),
                NAME,
                /* id= */ null,
                ExpectedVersion.any(),
                NewEvent.NOW,
                PAYLOAD,
                /* metadata= */ new byte[0]);
    }
}
