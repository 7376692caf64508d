package io.sierra.client;

import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.aggregate.InitialStateMutationGuard;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of running a command through a {@link Decider}, before anything is stored: the events
 * to append, or the rejection.
 *
 * @param events empty if there is nothing to do or the command is rejected
 * @param next the state after the events, still with the version before them
 * @param later the deadline to store with the events
 * @param rejection what the decider threw
 */
record Decision<S, E>(
        List<E> events,
        AggregateState<S> next,
        @Nullable Later<E> later,
        @Nullable RuntimeException rejection) {
    /** Adds the events and the deadline to a transaction. */
    Transaction<E> addTo(
            Transaction<E> transaction, CommandInvocation<?> call, ExpectedVersion expected) {
        Metadata metadata = call.metadataWithDigest();
        transaction.append(call.stream, expected, events, metadata);
        return later == null ? transaction : transaction.later(call.stream, later, metadata);
    }

    /**
     * Calls {@link Decider#decide}, and applies the events as a later read would return them.
     *
     * @param beforeEvolve returns {@code known}, or a new copy if it may have been modified
     */
    static <C, S, E> Decision<S, E> of(
            Decider<C, S, E> decider,
            InitialStateMutationGuard<S> mutations,
            EventTypes<E> types,
            AggregateState<S> known,
            C command,
            Supplier<AggregateState<S>> beforeEvolve) {
        List<E> events;
        try {
            events = decider.decide(known.state(), command);
        } catch (RuntimeException e) {
            return new Decision<>(List.of(), known, /* later= */ null, e);
        }
        if (events.isEmpty()) {
            return new Decision<>(events, known, /* later= */ null, /* rejection= */ null);
        }
        AggregateState<S> before = beforeEvolve.get();
        try {
            S state = before.state();
            for (E event : events.stream().map(types::storedAndRead).toList()) {
                state = mutations.evolve(decider::evolve, state, event);
            }
            Later<E> later = decider.laterOf(state);
            if (later != null) {
                var unused = types.storedAndRead(later.event()); // fails now, not when it is due
            }
            return new Decision<>(events, before.evolvedTo(state), later, /* rejection= */ null);
        } catch (RuntimeException e) {
            return new Decision<>(List.of(), known, /* later= */ null, e);
        }
    }
}
