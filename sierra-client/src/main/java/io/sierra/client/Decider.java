package io.sierra.client;

import io.sierra.client.internal.aggregate.InitialStateMutationGuard;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The business logic of an aggregate, as functions without I/O. They may modify a state in place
 * only if {@link #initial} creates a new object on each call. A command handler does not cache such
 * states.
 *
 * @param <C> the command type
 * @param <S> the state type
 * @param <E> the event type
 */
public interface Decider<C, S, E> {
    /** Returns the state of a stream that has no events. */
    S initial();

    /**
     * Returns the events that a command produces, or an empty list if there is nothing to do. To
     * reject the command, throw an exception, which is passed on to the caller.
     */
    List<E> decide(S state, C command);

    /** Returns the state that results from applying an event to {@code state}. */
    S evolve(S state, E event);

    /**
     * Returns the deadline of a stream in this state, or null for none. A handler calls this method
     * with the state after a command's events, and stores the deadline with those events. The
     * server appends a deadline's event itself, so this method is not called for that event.
     */
    default @Nullable Later<E> laterOf(S state) {
        return null;
    }

    /** Returns this decider with {@code deadlineOf} as its {@link #laterOf}. */
    default Decider<C, S, E> later(Function<S, @Nullable Later<E>> deadlineOf) {
        return new Decider<>() {
            @Override
            public S initial() {
                return Decider.this.initial();
            }

            @Override
            public List<E> decide(S state, C command) {
                return Decider.this.decide(state, command);
            }

            @Override
            public S evolve(S state, E event) {
                return Decider.this.evolve(state, event);
            }

            @Override
            public @Nullable Later<E> laterOf(S state) {
                return deadlineOf.apply(state);
            }
        };
    }

    /**
     * Creates a decider from an initial state and two functions. All streams share {@code initial},
     * so commands throw {@link IllegalStateException} once it has been modified.
     */
    static <C, S, E> Decider<C, S, E> of(
            S initial, BiFunction<S, C, List<E>> decide, BiFunction<S, E, S> evolve) {
        InitialStateMutationGuard<S> check = new InitialStateMutationGuard<>(initial);
        return new Decider<>() {
            @Override
            public S initial() {
                check.requireInitialIntact();
                return initial;
            }

            @Override
            public List<E> decide(S state, C command) {
                return decide.apply(state, command);
            }

            @Override
            public S evolve(S state, E event) {
                return check.evolve(evolve, state, event);
            }
        };
    }
}
