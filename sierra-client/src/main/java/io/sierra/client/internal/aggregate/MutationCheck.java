package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.codec.ValueDigest;

/** Rejects the two ways of modifying a state in place that cannot give correct results. */
public final class MutationCheck<S> {
    private final S initial;
    private final long digest;

    /** Watches an initial state. It changes only if the decider uses it for several streams. */
    public MutationCheck(S initial) {
        this.initial = initial;
        this.digest = ValueDigest.of(initial);
    }

    /** Throws {@link IllegalStateException} if the initial state has been modified. */
    public void requireInitialIntact() {
        if (!ValueDigest.matches(initial, digest)) {
            throw new IllegalStateException(
                    "the initial state, a %s that all streams share, was modified in place: return a new state from evolve(), or implement Decider.initial() to create a new object on each call"
                            .formatted(initial.getClass().getName()));
        }
    }

    /** Throws {@link IllegalStateException} if {@code decide} has modified the given state. */
    public void requireIntactAfterDecide(VersionedState<S> known) {
        if (!known.isIntact()) {
            throw new IllegalStateException(
                    "decide() modified the state, a %s: change the state only in evolve(), and declare fields that cache a result as transient"
                            .formatted(known.state().getClass().getName()));
        }
    }
}
