package com.example.axon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.sierra.client.CommandId;
import io.sierra.client.EventTypes;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.test.TestStore;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.axonframework.conversion.json.JacksonConverter;
import org.axonframework.eventsourcing.eventstore.AppendCondition;
import org.axonframework.eventsourcing.eventstore.AppendEventsTransactionRejectedException;
import org.axonframework.eventsourcing.eventstore.ConsistencyMarker;
import org.axonframework.eventsourcing.eventstore.EventStorageEngine.AppendTransaction;
import org.axonframework.eventsourcing.eventstore.GenericTaggedEventMessage;
import org.axonframework.eventsourcing.eventstore.SourcingCondition;
import org.axonframework.eventsourcing.eventstore.TaggedEventMessage;
import org.axonframework.messaging.core.MessageType;
import org.axonframework.messaging.eventhandling.GenericEventMessage;
import org.axonframework.messaging.eventhandling.conversion.DelegatingEventConverter;
import org.axonframework.messaging.eventstreaming.EventCriteria;
import org.axonframework.messaging.eventstreaming.Tag;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the behavior that Axon's test suite does not cover. */
class EngineTest {
    private static final Tag CUSTOMER = new Tag("Customer", "客户");
    private static final Tag ORDER = new Tag("Order", "17");

    private final SierraClient client = TestStore.open();
    private final String context = "größe-" + UUID.randomUUID();
    private final SierraEventStorageEngine engine =
            new SierraEventStorageEngine(
                    client, new DelegatingEventConverter(new JacksonConverter()), context);

    @AfterEach
    void close() {
        engine.close();
        client.close();
    }

    private static TaggedEventMessage<?> event(Tag aggregate) {
        return new GenericTaggedEventMessage<>(
                new GenericEventMessage(new MessageType("Happened"), "it"), Set.of(aggregate));
    }

    private void append(AppendCondition condition, TaggedEventMessage<?>... events) {
        commit(engine.appendEvents(condition, null, events).join());
    }

    private static <R> void commit(AppendTransaction<R> transaction) {
        transaction.afterCommit(transaction.commit(null).join(), null).join();
    }

    private AppendCondition source(EventCriteria criteria) {
        ConsistencyMarker marker =
                engine.source(SourcingCondition.conditionFor(criteria), null)
                        .reduce(
                                ConsistencyMarker.ORIGIN,
                                (before, entry) ->
                                        entry.getResource(ConsistencyMarker.RESOURCE_KEY))
                        .join();
        return AppendCondition.withCriteria(criteria).withMarker(marker);
    }

    @Test
    void append_aggregateThatWasOnlyReadHasChanged_isRejected() {
        append(AppendCondition.none(), event(CUSTOMER));
        AppendCondition both =
                source(EventCriteria.havingTags(CUSTOMER).or(EventCriteria.havingTags(ORDER)));
        append(source(EventCriteria.havingTags(CUSTOMER)), event(CUSTOMER));
        assertThatThrownBy(() -> append(both, event(ORDER)))
                .hasCauseInstanceOf(AppendEventsTransactionRejectedException.class);
    }

    @Test
    void twoTypesWithOneIdentifier_areRejected() {
        Tag invoice = new Tag("Invoice", "17");
        assertThatThrownBy(() -> append(AppendCondition.none(), event(ORDER), event(invoice)))
                .hasMessageContaining("Order and Invoice both have the identifier 17");
        assertThatThrownBy(() ->
                        source(
                                EventCriteria.havingTags(ORDER)
                                        .or(EventCriteria.havingTags(invoice))))
                .hasMessageContaining("both have the identifier 17");
    }

    @Test
    void event_hasAxonsIdentifier_andIsStoredOnce() {
        TaggedEventMessage<?> placed = event(ORDER);
        append(AppendCondition.none(), placed);
        append(AppendCondition.none(), placed);
        assertThat(client.store(EventTypes.raw()).readTag(context))
                .extracting(Recorded::id)
                .containsExactly(UUID.fromString(placed.event().identifier()));
    }

    @Test
    void aggregateWhoseEventsAreErased_canBeWritten() {
        append(AppendCondition.none(), event(ORDER));
        client.erase("{" + context + "}Order:17", CommandId.of(context));
        append(source(EventCriteria.havingTags(ORDER)), event(ORDER));
        assertThat(client.store(EventTypes.raw()).readTag(context)).hasSize(2);
    }

    @Test
    void readerOnLaggingNode_isWokenByPolling() {
        try (EventFeed feed =
                new EventFeed(
                        client.store(EventTypes.raw()), context, client.partitionOf(context))) {
            long next = feed.end();
            feed.onStored(next); // simulates a notification from a node that is ahead
            AtomicInteger wakeUps = new AtomicInteger();
            feed.listen(wakeUps::incrementAndGet);
            assertThat(feed.new Cursor(next, event -> true).read()).isEqualTo(List.of());
            await().atMost(Duration.ofMinutes(1)).until(() -> wakeUps.get() > 0);
        }
    }
}
