package com.example.axon;

import io.sierra.client.Appended;
import io.sierra.client.ConflictException;
import io.sierra.client.RawEvent;
import io.sierra.client.Transaction;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.axonframework.eventsourcing.eventstore.AggregateBasedConsistencyMarker;
import org.axonframework.eventsourcing.eventstore.AggregateBasedConsistencyMarker.AggregateSequencer;
import org.axonframework.eventsourcing.eventstore.AppendCondition;
import org.axonframework.eventsourcing.eventstore.AppendEventsTransactionRejectedException;
import org.axonframework.eventsourcing.eventstore.ConsistencyMarker;
import org.axonframework.eventsourcing.eventstore.EventStorageEngine.AppendTransaction;
import org.axonframework.eventsourcing.eventstore.TaggedEventMessage;
import org.axonframework.messaging.core.unitofwork.ProcessingContext;
import org.axonframework.messaging.eventstreaming.Tag;

/** Buffers the events of an Axon unit of work, and stores them atomically on commit. */
final class BufferedAppendTransaction implements AppendTransaction<Appended> {
    private final Transaction<RawEvent> transaction;
    private final AppendCondition condition;
    private final AggregateSequencer sequencer;
    private final EventFeed feed;
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    BufferedAppendTransaction(
            Transaction<RawEvent> transaction,
            EventMapping mapping,
            EventFeed feed,
            AppendCondition condition,
            List<TaggedEventMessage<?>> messages) {
        this.transaction = transaction;
        this.condition = condition;
        this.feed = feed;
        AggregateBasedConsistencyMarker before = AggregateBasedConsistencyMarker.from(condition);
        sequencer = before.createSequencer();
        Set<Tag> aggregates = new LinkedHashSet<>();
        for (TaggedEventMessage<?> message : messages) {
            if (message.tags().isEmpty()) {
                mapping.add(
                        transaction, mapping.untagged(), ExpectedVersion.any(), message.event());
            }
            for (Tag aggregate : message.tags()) { // at most one
                aggregates.add(aggregate);
                mapping.add(
                        transaction,
                        mapping.streamOf(aggregate),
                        next(sequencer, aggregate),
                        message.event());
            }
        }
        // The decision also depends on aggregates that were read but not written.
        for (var criterion : condition.criteria().flatten()) {
            for (Tag aggregate : criterion.tags()) {
                if (aggregates.add(aggregate)) {
                    transaction.check(
                            mapping.streamOf(aggregate), next(before.createSequencer(), aggregate));
                }
            }
        }
        requireOwnIdentifiers(aggregates);
    }

    private static ExpectedVersion next(AggregateSequencer sequencer, Tag aggregate) {
        long version = sequencer.incrementAndGetSequenceOf(aggregate.value());
        return version == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(version - 1);
    }

    /** Rejects two types with one identifier: Axon's marker would make them conflict forever. */
    static void requireOwnIdentifiers(Collection<Tag> aggregates) {
        Map<String, String> types = new HashMap<>();
        for (Tag aggregate : aggregates) {
            String other = types.put(aggregate.value(), aggregate.key());
            if (other != null && !other.equals(aggregate.key())) {
                throw new IllegalArgumentException(
                        "%s and %s both have the identifier %s, and Axon cannot tell them apart within a command"
                                .formatted(other, aggregate.key(), aggregate.value()));
            }
        }
    }

    @Override
    public CompletableFuture<Appended> commit(ProcessingContext context) {
        if (hasEnded.getAndSet(true)) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("this transaction has ended already"));
        }
        return transaction
                .commitAsync()
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(forAxon(failure)));
    }

    private Throwable forAxon(Throwable failure) {
        Throwable reason = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(reason instanceof ConflictException)) {
            return reason;
        }
        Throwable conflict =
                AppendEventsTransactionRejectedException.conflictingEventsDetected(
                        condition.consistencyMarker());
        conflict.addSuppressed(reason);
        return conflict;
    }

    @Override
    public void rollback(ProcessingContext context) {
        hasEnded.set(true);
    }

    @Override
    public CompletableFuture<ConsistencyMarker> afterCommit(
            Appended appended, ProcessingContext context) {
        feed.onStored(appended.lastSequence());
        return CompletableFuture.completedFuture(sequencer.toMarker());
    }
}
