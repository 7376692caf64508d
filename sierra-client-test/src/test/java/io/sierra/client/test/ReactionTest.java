package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Appended;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Metadata;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.Processor.EventHandler;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests {@code forEach} processors with checkpoints in the event store, a file or a database. */
@ParameterizedClass(name = "{0}")
@MethodSource("kinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class ReactionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int STREAMS = 16;
    private static final OrderFixture.Event BAD = new OrderFixture.Paid("refused");

    private final String place;
    private final @Nullable DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> reaction =
            orders.processor("reaction", 1).retry(9, Duration.ofMillis(1)).parallel(8);

    @TempDir private Path folder;
    private final List<Subscription> started = new ArrayList<>();

    static Stream<String> kinds() {
        return Stream.concat(
                TestDatabases.kinds(),
                TestScale.isFull() ? Stream.empty() : Stream.of("event store", "file"));
    }

    ReactionTest(String place) throws IOException, SQLException {
        this.place = place;
        database = place.matches("event store|file") ? null : TestDatabases.open(place);
    }

    @AfterEach
    void close() {
        started.forEach(Subscription::close);
        started.forEach(Subscription::join); // before its folder is deleted
        client.close();
    }

    private Subscription start(EventHandler<OrderFixture.Event> handler) {
        Subscription running =
                switch (place) {
                    case "event store" -> reaction.forEach(handler);
                    case "file" -> reaction.forEach(folder, handler);
                    default -> reaction.forEach(Objects.requireNonNull(database), handler);
                };
        started.add(running);
        return running;
    }

    private ParkedEvents parked() {
        return switch (place) {
            case "event store" -> reaction.parked();
            case "file" -> reaction.parked(folder);
            default -> reaction.parked(Objects.requireNonNull(database));
        };
    }

    /** Appends events to each stream, and returns each stream's last position. */
    private List<Appended> append(int events) {
        OrderFixture.Event placed = new OrderFixture.Placed("客户", BigDecimal.TEN, "EUR");
        return IntStream.range(0, STREAMS)
                .mapToObj(i ->
                        orders.append(
                                "order-" + i,
                                ExpectedVersion.any(),
                                Collections.nCopies(events, placed)))
                .toList();
    }

    private static void awaitPast(Subscription subscription, List<Appended> appended) {
        for (Appended last : appended) {
            assertThat(subscription.awaitPast(last, TIMEOUT)).as("%s", last).isTrue();
        }
    }

    /** Counts events per stream, and records ordering violations and the peak concurrency. */
    private static final class EventCounter {
        private final Map<String, Long> next = new ConcurrentHashMap<>();
        private final AtomicInteger early = new AtomicInteger();
        private final AtomicInteger running = new AtomicInteger();
        private final AtomicInteger maxConcurrent = new AtomicInteger();

        private void add(Recorded<OrderFixture.Event> event) throws InterruptedException {
            maxConcurrent.accumulateAndGet(running.incrementAndGet(), Math::max);
            TimeUnit.MILLISECONDS.sleep(1);
            if (event.version() > next.getOrDefault(event.stream(), 0L)) {
                early.incrementAndGet();
            }
            next.put(event.stream(), event.version() + 1);
            running.decrementAndGet();
        }

        private void assertComplete(long events) {
            assertThat(early).hasValue(0);
            assertThat(next).hasSize(STREAMS);
            assertThat(next.values()).containsOnly(events);
        }
    }

    @Test
    void forEach_handlesStreamsConcurrently_andResumesFromCheckpoint() {
        List<Appended> stored = append(20);
        EventCounter counts = new EventCounter();
        Subscription first = start(counts::add);
        awaitPast(first, stored);
        counts.assertComplete(20);
        assertThat(counts.maxConcurrent).hasValueGreaterThan(1).hasValueLessThanOrEqualTo(8);
        first.close();
        first.join();
        List<Appended> missed = append(1);
        AtomicInteger events = new AtomicInteger();
        awaitPast(start(_ -> events.incrementAndGet()), missed);
        assertThat(events).hasValue(STREAMS);
    }

    @Test
    void hangingHandler_holdsUpOnlyItsStream() throws InterruptedException {
        CountDownLatch released = new CountDownLatch(1);
        CountDownLatch othersHandled = new CountDownLatch(STREAMS);
        AtomicInteger hangingCalls = new AtomicInteger();
        orders.append("{t}:hanging", ExpectedVersion.any(), List.of(BAD, BAD));
        start(event -> {
            if (event.stream().endsWith("hanging")) {
                hangingCalls.incrementAndGet();
                released.await();
            } else {
                othersHandled.countDown();
            }
        });
        try {
            ProcessorTest.await(() -> hangingCalls.get() > 0);
            for (int i = 0; i < STREAMS; i++) {
                orders.append("{t}:" + i, ExpectedVersion.any(), BAD);
            }

            assertThat(othersHandled.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(hangingCalls).hasValue(1);
        } finally {
            released.countDown();
        }
    }

    @Test
    void failingEvent_parksItsStream_untilRetried() {
        AtomicBoolean isFixed = new AtomicBoolean();
        EventCounter counts = new EventCounter();
        append(2);
        orders.append("order-7", ExpectedVersion.at(1), BAD);
        List<Appended> last = append(2);
        Subscription running =
                start(event -> {
                    if (!isFixed.get() && event.event().equals(BAD)) {
                        throw new IllegalArgumentException("größe\n");
                    }
                    counts.add(event);
                });
        ProcessorTest.awaitHandledOrParked(running, last);
        assertThat(running.awaitPast(last.get(7), TIMEOUT)).isFalse();
        assertThat(parked().list()).hasSize(3).allMatch(e -> e.stream().equals("order-7"));
        assertThat(parked().list().getFirst().reason())
                .isEqualTo(
                        "java.lang.IllegalArgumentException"
                                + (place.equals("event store") ? "" : ": größe "));
        assertThat(counts.next).containsEntry("order-7", 2L).containsEntry("order-8", 4L);

        isFixed.set(true);
        parked().retry("order-7");
        ProcessorTest.await(() -> parked().list().isEmpty());
        awaitPast(running, append(1));
        assertThat(counts.next).containsEntry("order-7", 6L).containsEntry("order-8", 5L);
        assertThat(counts.early).hasValue(0);
    }

    @Test
    void handlerHitsUnavailableStore_parksNothing() {
        AtomicInteger attempts = new AtomicInteger();
        List<Appended> stored = append(1);
        SierraClient away = TestStore.open(/* nodes= */ null);
        TypedEvents<OrderFixture.Event> elsewhere = away.store(OrderFixture.TYPES);
        away.close();
        Subscription running =
                start(event -> {
                    if (event.stream().equals("order-7") && attempts.incrementAndGet() < 12) {
                        elsewhere.appendAsync("größe", ExpectedVersion.any(), List.of(BAD)).join();
                    }
                });
        awaitPast(running, stored);
        assertThat(attempts).hasValue(12); // more than the 9 configured retries
        assertThat(parked().list()).isEmpty();
    }

    @Test
    void skipFirst_dropsFailedEvent_andHandlesTheRest() {
        orders.append("order-7", ExpectedVersion.empty(), BAD);
        EventCounter counts = new EventCounter();
        Subscription running =
                start(event -> {
                    if (event.event().equals(BAD)) {
                        throw new IllegalArgumentException("no");
                    }
                    counts.add(event);
                });
        ProcessorTest.awaitHandledOrParked(running, append(2));
        assertThat(counts.next).doesNotContainKey("order-7");
        parked().skipFirst("order-7");
        ProcessorTest.await(() -> parked().list().isEmpty());
        assertThat(counts.next).containsEntry("order-7", 3L);
    }

    @Test
    void parkedEvent_erased_isSkippedOnRetry() {
        orders.append("order-7", ExpectedVersion.empty(), BAD);
        EventCounter counts = new EventCounter();
        Subscription running =
                start(event -> {
                    if (event.event().equals(BAD)) {
                        throw new IllegalArgumentException("no");
                    }
                    counts.add(event);
                });
        ProcessorTest.awaitHandledOrParked(running, append(2));
        client.erase("order-7", 0, 0, CommandId.of("request"));
        parked().retry("order-7");
        ProcessorTest.await(() -> parked().list().isEmpty());
        assertThat(counts.next).containsEntry("order-7", 3L);
    }

    @Test
    void commandCausedByRedeliveredEvent_executesOnce() {
        CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> payments =
                orders.handler(OrderFixture.RULES);
        List<Appended> stored = append(1);
        AtomicInteger attempts = new AtomicInteger();
        Subscription running =
                start(event -> {
                    if (event.stream().startsWith("order-")) {
                        payments.handle(
                                "payment-" + event.stream(),
                                new OrderFixture.Add(BigDecimal.ONE),
                                CommandId.causedBy("reaction", event),
                                Metadata.causedBy(event));
                        if (attempts.incrementAndGet() % 2 == 1) {
                            throw new IllegalStateException("the answer is lost");
                        }
                    }
                });
        awaitPast(running, stored);
        assertThat(attempts).hasValueGreaterThan(STREAMS);
        for (int i = 0; i < STREAMS; i++) {
            assertThat(orders.read("payment-order-" + i)).hasSize(1);
        }
    }
}
