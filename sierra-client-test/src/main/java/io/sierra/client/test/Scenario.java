package io.sierra.client.test;

import io.sierra.client.Decider;
import io.sierra.client.EventTypes;
import io.sierra.client.Later;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A given-when-then test for a {@link Decider}: given past events, when a command is executed, then
 * expect events or a rejection. Throws {@link AssertionError}, so it works with any test framework.
 */
@SuppressWarnings("varargs") // arrays are only read
public final class Scenario<C, S, E> {
    private final Decider<C, S, E> decider;
    private final UnaryOperator<E> roundTrip;
    private final List<E> given;

    private Scenario(Decider<C, S, E> decider, UnaryOperator<E> roundTrip, List<E> given) {
        this.decider = decider;
        this.roundTrip = roundTrip;
        this.given = given;
    }

    /** Creates a scenario for a decider. */
    public static <C, S, E> Scenario<C, S, E> of(Decider<C, S, E> decider) {
        return new Scenario<>(decider, UnaryOperator.identity(), List.of());
    }

    /** Creates a scenario that also serializes and deserializes each event, to test the codec. */
    public static <C, S, E> Scenario<C, S, E> of(Decider<C, S, E> decider, EventTypes<E> types) {
        return new Scenario<>(decider, types::storedAndRead, List.of());
    }

    /** Returns a scenario with these past events. */
    @SafeVarargs
    public final Scenario<C, S, E> given(E... events) {
        return new Scenario<>(decider, roundTrip, List.of(events));
    }

    /** Executes the command against the state built from the past events. */
    public When<E> when(C command) {
        S state = decider.initial();
        for (E event : given) {
            state = decider.evolve(state, roundTrip.apply(event));
        }
        try {
            List<E> events = decider.decide(state, command).stream().map(roundTrip).toList();
            return new When<>(command, events, deadlineAfter(state, events), /* rejection= */ null);
        } catch (RuntimeException rejection) {
            return new When<>(command, List.of(), () -> null, rejection);
        }
    }

    private Supplier<@Nullable Later<E>> deadlineAfter(S before, List<E> events) {
        return () -> {
            S state = before;
            for (E event : events) {
                state = decider.evolve(state, event);
            }
            Later<E> later = events.isEmpty() ? null : decider.laterOf(state);
            return later == null ? null : new Later<>(later.time(), roundTrip.apply(later.event()));
        };
    }

    /** Assertions on the result of the command. */
    public static final class When<E> {
        private final Object command;
        private final List<E> events;
        private final Supplier<@Nullable Later<E>> deadline;
        private final @Nullable RuntimeException rejection;

        private When(
                Object command,
                List<E> events,
                Supplier<@Nullable Later<E>> deadline,
                @Nullable RuntimeException rejection) {
            this.command = command;
            this.events = events;
            this.deadline = deadline;
            this.rejection = rejection;
        }

        /** Asserts that the command produced exactly these events. */
        @SafeVarargs
        public final void then(E... expected) {
            if (rejection != null) {
                throw new AssertionError(
                        "expected %s, but %s was rejected"
                                .formatted(Arrays.asList(expected), command),
                        rejection);
            }
            if (!events.equals(List.of(expected))) {
                throw new AssertionError(
                        "expected %s because of %s, but got %s"
                                .formatted(Arrays.asList(expected), command, events));
            }
        }

        /** Asserts that the command sets a deadline with this delay and event. */
        public void thenLater(Duration delay, E event) {
            thenLater(Later.in(delay, event));
        }

        /** Asserts that the command sets this deadline or, if it is null, sets no deadline. */
        public void thenLater(@Nullable Later<E> expected) {
            if (rejection != null) {
                throw new AssertionError(
                        "expected the deadline %s, but %s was rejected"
                                .formatted(expected, command),
                        rejection);
            }
            Later<E> actual = deadline.get();
            if (!Objects.equals(actual, expected)) {
                throw new AssertionError(
                        "expected the deadline %s because of %s, but got %s"
                                .formatted(expected, command, actual));
            }
        }

        /** Asserts that the command was accepted and produced no events. */
        public void thenNothing() {
            then();
        }

        /** Asserts a rejection with this exception type and a message containing the text. */
        public void thenRejected(Class<? extends RuntimeException> type, String text) {
            if (rejection == null) {
                throw new AssertionError(
                        "expected that %s is rejected, but got %s".formatted(command, events));
            }
            if (!type.isInstance(rejection)
                    || !String.valueOf(rejection.getMessage()).contains(text)) {
                throw new AssertionError(
                        "expected %s with \"%s\"".formatted(type.getSimpleName(), text), rejection);
            }
        }
    }
}
