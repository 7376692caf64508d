package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.EventTypes;
import io.sierra.client.Metadata;
import io.sierra.client.Positions;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests writing, reading and subscribing to streams that share a tag. */
@ParameterizedClass(name = "server: {0}")
@ValueSource(booleans = {false, true})
class TaggedStreamsTest {
    private static final ExpectedVersion ANY = ExpectedVersion.any();
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("p");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final @Nullable RealServer server;
    private final SierraClient client;
    private final TypedEvents<OrderFixture.Event> orders;
    private final int partition;

    /** A stream without the tag in the same partition. */
    private final String neighbour;

    TaggedStreamsTest(boolean isReal) throws IOException {
        server = isReal ? new RealServer() : null;
        client = TestStore.open(server == null ? null : "127.0.0.1:" + server.address().getPort());
        orders = client.store(OrderFixture.TYPES);
        partition = client.partitionOf("{客户}");
        neighbour =
                IntStream.range(0, 10_000)
                        .mapToObj(i -> "n-" + i)
                        .filter(name -> client.partitionOf(name) == partition)
                        .findFirst()
                        .orElseThrow();
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        if (server != null) {
            server.close();
        }
    }

    private Appended fill() {
        orders.append("{客户}:a", ANY, PAID);
        orders.append(neighbour, ANY, Collections.nCopies(2_500, PAID));
        client.store(EventTypes.raw()).append("{客户}:a", ANY, new RawEvent("Other", new byte[0]));
        return orders.append("größe:{客户}", ANY, PAID);
    }

    @Test
    void readTagAndReadPartition_returnEventsInSequenceOrder() {
        assertThat(fill().partition()).isEqualTo(partition).isLessThan(client.partitions());
        assertThat(orders.readTag("客户")).extracting(Recorded::sequence).containsExactly(0L, 2_502L);
        assertThat(orders.readTag("客户").from(1).limit(1))
                .extracting(Recorded::stream)
                .containsExactly("größe:{客户}");
        assertThat(client.store(EventTypes.raw()).readTag("客户").backwards().listAsync().join())
                .extracting(Recorded::sequence)
                .containsExactly(2_502L, 2_501L, 0L);
        assertThat(orders.readPartition(partition)).hasSize(2_502);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> orders.readTag("{客户}"))
                .withMessageContaining("between the braces");
        assertThatThrownBy(() -> orders.readPartition(client.partitions()).stream().count())
                .isInstanceOf(RefusedException.class);
    }

    @Test
    void awaitPast_afterDecisionWithoutEvents_waitsForTheStreamsThatItRead() {
        orders.append("{客户}:read", ANY, PAID);
        var outcome =
                orders.within("客户")
                        .decide(
                                OrderFixture.RULES,
                                List.of("{客户}:read", "{客户}:written"),
                                new OrderFixture.Place("c", BigDecimal.TEN),
                                "{客户}:written");
        assertThat(outcome.position()).isEmpty();
        CompletableFuture<Void> resume = new CompletableFuture<>();
        try (Subscription busy = orders.follow().start(_ -> resume.join());
                Subscription single = orders.follow().stream("{客户}:written", 0).start(_ -> {})) {
            boolean isPastEarly = busy.awaitPast(outcome, Duration.ZERO);
            resume.complete(null);

            assertThat(isPastEarly).isFalse();
            assertThat(busy.awaitPast(outcome, TIMEOUT)).isTrue();
            assertThat(single.awaitPast(outcome, TIMEOUT)).isTrue();
        }
    }

    @Test
    void follow_byTagOrPartition_deliversOnlyMatchingEvents() {
        Appended last = fill();
        IntStream.range(0, 20)
                .mapToObj(i -> "o-" + i)
                .filter(name -> client.partitionOf(name) != partition)
                .forEach(name -> orders.append(name, ANY, PAID));
        List<Long> ofTag = new CopyOnWriteArrayList<>();
        List<Long> ofPartition = new CopyOnWriteArrayList<>();
        try (Subscription tag =
                        orders.follow().tag("客户").start(event -> ofTag.add(event.sequence()));
                Subscription news =
                        orders.follow()
                                .from(Positions.latest())
                                .partition(partition)
                                .start(event -> ofPartition.add(event.sequence()))) {
            assertThat(tag.awaitPast(last, TIMEOUT)).isTrue();
            assertThat(news.awaitPast(orders.append(neighbour, ANY, PAID), TIMEOUT)).isTrue();
        }
        assertThat(ofTag).containsExactly(0L, 2_502L);
        assertThat(ofPartition).containsExactly(2_503L);
    }

    @Test
    void commitByStream_returnsPositionPerStream_alsoOnRetry() {
        orders.append("{客户}:a", ANY, PAID);
        for (String second : List.of("{客户}:b", "{客户}:c")) { // the second case uses MULTI and EXEC
            Map<String, Appended> first = both(second, "1").commitByStream();
            assertThat(first.keySet()).containsExactly("{客户}:a", second);
            first.forEach((stream, appended) -> {
                Recorded<OrderFixture.Event> last =
                        orders.read(stream).backwards().iterator().next();
                assertThat(appended.lastVersion()).isEqualTo(last.version());
                assertThat(appended.lastSequence()).isEqualTo(last.sequence());
                assertThat(appended.ids())
                        .hasSize(stream.equals(second) ? 1 : 2)
                        .endsWith(last.id());
            });
            assertThat(both(second, "2").commitByStream()).isEqualTo(first);
        }
    }

    private Transaction<OrderFixture.Event> both(String second, String request) {
        Transaction<OrderFixture.Event> transaction =
                orders.withMetadata(given -> given.with("request", request))
                        .transaction(CommandId.of(second))
                        .append("{客户}:a", ANY, PAID)
                        .append(second, ANY, PAID)
                        .append("{客户}:a", ANY, PAID);
        return second.endsWith("b")
                ? transaction
                : transaction.check("{客户}:b", ExpectedVersion.at(0));
    }

    @Test
    void append_explicitIdAndTimestamp_arePreservedAndDeduplicated() {
        UUID id = UUID.randomUUID();
        Instant time = Instant.parse("1999-12-31T23:59:59.123Z");
        TypedEvents<OrderFixture.Event> traced =
                orders.withMetadata(given -> given.with("user", "größe"));
        Appended first =
                traced.transaction().append("a", ANY, PAID, Metadata.NONE, id, time).commit();
        assertThat(
                        orders.transaction()
                                .append("a", ANY, PAID, Metadata.NONE, id, time)
                                .commitAsync()
                                .join())
                .isEqualTo(first);
        assertThat(orders.read("a").since(time))
                .singleElement()
                .extracting(Recorded::id, Recorded::time, event -> event.metadata().entries())
                .containsExactly(id, time, Map.of("user", "größe"));
        assertThat(orders.read("a").since(time.plusMillis(1))).isEmpty();
    }
}
