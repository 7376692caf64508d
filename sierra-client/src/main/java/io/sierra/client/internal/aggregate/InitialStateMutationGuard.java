package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.codec.ObjectChangeDetector;
import io.sierra.client.internal.codec.ObjectChangeDetector.Slot;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * Detects that application code has modified an aggregate's initial state object in place, and then
 * throws. Several streams share that object, so a modification would leak state from one aggregate
 * into another.
 */
public final class InitialStateMutationGuard<S> {
    private final S initial;
    private final ObjectChangeDetector image;
    private final List<Slot> possibleCaches;

    /** The first simple value of each possible cache, by its index. A cache keeps that value. */
    private final Map<Integer, Slot> filled = new ConcurrentHashMap<>();

    @Published private volatile boolean isModified;

    /** Watches an initial state. It changes only if the decider uses it for several streams. */
    public InitialStateMutationGuard(S initial) {
        this.initial = initial;
        this.image = ObjectChangeDetector.of(initial);
        this.possibleCaches = image.slots().stream().filter(Slot::mayBeCache).toList();
    }

    /** Calls {@code evolve}. A field is no cache if evolve sets it in an object that it keeps. */
    @SuppressWarnings("ReferenceEquality") // looks for the same object
    public <E> S evolve(BiFunction<S, E, S> evolve, S state, E event) {
        if (possibleCaches.isEmpty()) {
            return evolve.apply(state, event);
        }
        List<Slot> before = possibleCaches.stream().map(Slot::reread).toList();
        S next = initial; // the state that remains if evolve throws
        try {
            next = evolve.apply(state, event);
            return next;
        } finally {
            for (Slot slot : before) {
                if (!slot.isIntact()
                        && ObjectChangeDetector.of(next).slots().stream()
                                .anyMatch(kept -> kept.owner() == slot.owner())) {
                    isModified = true;
                }
            }
        }
    }

    /** Throws {@link IllegalStateException} if the initial state has been modified. */
    public void requireInitialIntact() {
        for (int i = 0; i < possibleCaches.size(); i++) {
            Slot now = possibleCaches.get(i).reread();
            if (now.hasSimpleValue() && !filled.computeIfAbsent(i, index -> now).isIntact()) {
                isModified = true;
            }
        }
        if (isModified || !image.isIntact(Slot::mayBeCache)) {
            throw new IllegalStateException(
                    "the initial state, a %s that all streams share, was modified in place: return a new state from evolve(), or implement Decider.initial() to create a new object on each call; declare a field that only caches a result as transient"
                            .formatted(initial.getClass().getName()));
        }
    }
}
