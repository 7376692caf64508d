package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.codec.ObjectImage;

/** Rejects the modification of an initial state that several streams share. */
public final class MutationCheck<S> {
    private final S initial;
    private final ObjectImage image;

    /** Watches an initial state. It changes only if the decider uses it for several streams. */
    public MutationCheck(S initial) {
        this.initial = initial;
        this.image = ObjectImage.of(initial);
    }

    /** Throws {@link IllegalStateException} if the initial state has been modified. */
    public void requireInitialIntact() {
        if (!image.isIntact()) {
            throw new IllegalStateException(
                    "the initial state, a %s that all streams share, was modified in place: return a new state from evolve(), or implement Decider.initial() to create a new object on each call"
                            .formatted(initial.getClass().getName()));
        }
    }
}
