package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that simultaneous commands on one stream succeed within the default attempts. */
@IntegrationTest
class CommandBurstTest {
    private static final String SEATS = "{show}:seats";
    private static final Decider<Integer, Integer, Booked> NEXT_SEAT =
            Decider.of(0, (taken, _) -> List.of(new Booked(taken)), (taken, _) -> taken + 1);

    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<Booked> events =
            client.store(EventTypes.of(Booked.class, new Jackson3Codec()));

    @EventName("Booked")
    record Booked(int seat) {}

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    @SystemTest
    void sharedHandler_storesEveryCommand() {
        var handler = events.handler(NEXT_SEAT);

        assertBurstSucceeds(1_000, guest -> handler.handle(SEATS, guest));
    }

    @Test
    void handlerPerCommand_storesEveryCommand() {
        assertBurstSucceeds(100, guest -> events.handler(NEXT_SEAT).handle(SEATS, guest));
    }

    @Test
    void boundary_storesEveryCommand() {
        assertBurstSucceeds(
                100,
                guest ->
                        events.within("show")
                                .decide(
                                        NEXT_SEAT,
                                        List.of("{show}:guest-" + guest, SEATS),
                                        guest,
                                        SEATS));
    }

    private void assertBurstSucceeds(int guests, IntConsumer book) {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var calls =
                    IntStream.range(0, guests)
                            .mapToObj(guest ->
                                    CompletableFuture.runAsync(() -> book.accept(guest), threads))
                            .toList();
            calls.forEach(CompletableFuture::join);
        }
        assertThat(events.read(SEATS).stream().map(stored -> stored.event().seat()).toList())
                .isEqualTo(IntStream.range(0, guests).boxed().toList());
    }
}
