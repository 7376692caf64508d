package com.example.axon;

import io.sierra.client.EventTypes;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.axonframework.common.infra.ComponentDescriptor;
import org.axonframework.eventsourcing.eventstore.AggregateBasedConsistencyMarker;
import org.axonframework.eventsourcing.eventstore.AggregateBasedEventStorageEngineUtils;
import org.axonframework.eventsourcing.eventstore.AggregateSequenceNumberPosition;
import org.axonframework.eventsourcing.eventstore.AppendCondition;
import org.axonframework.eventsourcing.eventstore.ConsistencyMarker;
import org.axonframework.eventsourcing.eventstore.ContinuousMessageStream;
import org.axonframework.eventsourcing.eventstore.EmptyAppendTransaction;
import org.axonframework.eventsourcing.eventstore.EventStorageEngine;
import org.axonframework.eventsourcing.eventstore.SourcingCondition;
import org.axonframework.eventsourcing.eventstore.TaggedEventMessage;
import org.axonframework.messaging.core.Context;
import org.axonframework.messaging.core.MessageStream;
import org.axonframework.messaging.core.QualifiedName;
import org.axonframework.messaging.core.SimpleEntry;
import org.axonframework.messaging.core.unitofwork.ProcessingContext;
import org.axonframework.messaging.eventhandling.EventMessage;
import org.axonframework.messaging.eventhandling.TerminalEventMessage;
import org.axonframework.messaging.eventhandling.conversion.EventConverter;
import org.axonframework.messaging.eventhandling.processing.streaming.token.GlobalSequenceTrackingToken;
import org.axonframework.messaging.eventhandling.processing.streaming.token.TrackingToken;
import org.axonframework.messaging.eventstreaming.EventCriterion;
import org.axonframework.messaging.eventstreaming.StreamingCondition;
import org.axonframework.messaging.eventstreaming.Tag;

/**
 * Stores the events of Axon Framework 5.0.1 in SierraDB, in one stream per aggregate. All streams
 * of a context share a partition, so a command may write to any of them and events are totally
 * ordered.
 */
public final class SierraEventStorageEngine implements EventStorageEngine, AutoCloseable {
    private final TypedEvents<RawEvent> events;
    private final EventMapping mapping;
    private final EventFeed feed;

    /** Creates an engine. Closing the engine does not close the client. */
    public SierraEventStorageEngine(SierraClient client, EventConverter converter, String context) {
        events = client.store(EventTypes.raw());
        mapping = new EventMapping(context, converter);
        feed = new EventFeed(events, context, client.partitionOf(mapping.prefix()));
    }

    @Override
    public CompletableFuture<AppendTransaction<?>> appendEvents(
            AppendCondition condition,
            ProcessingContext context,
            List<TaggedEventMessage<?>> messages) {
        try {
            AggregateBasedEventStorageEngineUtils.assertValidTags(messages);
            return CompletableFuture.completedFuture(
                    messages.isEmpty()
                            ? EmptyAppendTransaction.INSTANCE
                            : new BufferedAppendTransaction(
                                    events.transaction(), mapping, feed, condition, messages));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public MessageStream<EventMessage> source(
            SourcingCondition condition, ProcessingContext context) {
        AtomicReference<ConsistencyMarker> marker = new AtomicReference<>();
        MessageStream<EventMessage> all = MessageStream.empty().cast();
        try {
            long first = AggregateSequenceNumberPosition.toSequenceNumber(condition.start());
            for (Tag aggregate : aggregatesOf(condition)) {
                all = all.concatWith(source(aggregate, first, marker));
            }
        } catch (RuntimeException e) {
            return MessageStream.failed(e).cast();
        }
        CompletableFuture<EventMessage> end = new CompletableFuture<>();
        return all.onComplete(() -> end.complete(TerminalEventMessage.INSTANCE))
                .concatWith(
                        MessageStream.fromFuture(
                                end,
                                last ->
                                        Context.with(
                                                ConsistencyMarker.RESOURCE_KEY, marker.get())));
    }

    private static List<Tag> aggregatesOf(SourcingCondition condition) {
        Set<EventCriterion> criteria = condition.criteria().flatten();
        if (criteria.isEmpty()
                || criteria.stream().anyMatch(criterion -> criterion.tags().size() != 1)) {
            throw new IllegalArgumentException(
                    "events are read by one tag, the aggregate's, not by " + condition.criteria());
        }
        List<Tag> aggregates =
                criteria.stream()
                        .flatMap(criterion -> criterion.tags().stream())
                        .distinct()
                        .toList();
        BufferedAppendTransaction.requireOwnIdentifiers(aggregates);
        return aggregates;
    }

    private MessageStream<EventMessage> source(
            Tag aggregate, long first, AtomicReference<ConsistencyMarker> marker) {
        AtomicLong last = new AtomicLong(first - 1);
        return MessageStream.fromStream(
                        events.read(mapping.streamOf(aggregate)).from(first).stream()
                                .peek(event -> last.set(event.version()))
                                .filter(mapping::isVisible),
                        mapping::read,
                        mapping::resourcesOf)
                .onComplete(() ->
                        marker.accumulateAndGet(
                                new AggregateBasedConsistencyMarker(aggregate.value(), last.get()),
                                (others, own) -> others == null ? own : others.upperBound(own)));
    }

    @Override
    public MessageStream<EventMessage> stream(
            StreamingCondition condition, ProcessingContext context) {
        EventFeed.Cursor cursor =
                feed
                .new Cursor(
                        sequenceAfter(condition.position()), event -> matches(condition, event));
        return new ContinuousMessageStream<Recorded<RawEvent>>(
                last -> cursor.read(),
                event ->
                        new SimpleEntry<>(
                                mapping.read(event),
                                mapping.resourcesOf(event)
                                        .withResource(
                                                TrackingToken.RESOURCE_KEY,
                                                new GlobalSequenceTrackingToken(event.sequence()))),
                (stream, onNews) -> feed.listen(onNews));
    }

    private boolean matches(StreamingCondition condition, Recorded<RawEvent> event) {
        return mapping.isVisible(event)
                && condition.matches(
                        new QualifiedName(event.event().name()),
                        mapping.aggregateOf(event).map(Set::of).orElse(Set.of()));
    }

    private long sequenceAfter(TrackingToken token) {
        if (token instanceof GlobalSequenceTrackingToken last) {
            return last.getGlobalIndex() + 1;
        }
        if (token == null || token == TrackingToken.FIRST) {
            return 0;
        }
        if (token == TrackingToken.LATEST) {
            return feed.end();
        }
        throw new IllegalArgumentException("this token is of another engine: " + token);
    }

    @Override
    public CompletableFuture<TrackingToken> firstToken(ProcessingContext context) {
        return tokenBefore(() -> 0);
    }

    @Override
    public CompletableFuture<TrackingToken> latestToken(ProcessingContext context) {
        return tokenBefore(feed::end);
    }

    @Override
    public CompletableFuture<TrackingToken> tokenAt(Instant at, ProcessingContext context) {
        return tokenBefore(() -> feed.firstSince(at));
    }

    private static CompletableFuture<TrackingToken> tokenBefore(LongSupplier sequence) {
        return CompletableFuture.supplyAsync(
                () -> new GlobalSequenceTrackingToken(sequence.getAsLong() - 1), Runnable::run);
    }

    @Override
    public void describeTo(ComponentDescriptor descriptor) {
        descriptor.describeProperty("context", mapping.context());
    }

    @Override
    public void close() {
        feed.close();
    }
}
