package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.codec.ObjectChangeDetector;
import io.sierra.client.internal.history.AnchoredCheckpoint;

/**
 * An aggregate's state at a stream version.
 *
 * @param version the last version assigned in the stream; -1 before the first event
 * @param isEmpty true if the latest read found no events in the stream
 * @param erasedVersion the first erased event that the state lacks; {@link #COMPLETE} or {@link
 *     #UNCHECKED} otherwise
 * @param checkpoint the checkpoint after the last event that was read; the start if none was
 * @param image what the state contained at this version
 */
public record AggregateState<S>(
        S state,
        long version,
        boolean isEmpty,
        long erasedVersion,
        AnchoredCheckpoint checkpoint,
        ObjectChangeDetector image) {
    static final long COMPLETE = -1;

    /** The state is from a snapshot that does not record whether it lacks an erased event. */
    static final long UNCHECKED = -2;

    public AggregateState(S state, long version) {
        this(state, version, COMPLETE);
    }

    AggregateState(S state, long version, long erasedVersion) {
        this(
                state,
                version,
                /* isEmpty= */ version < 0,
                erasedVersion,
                AnchoredCheckpoint.START,
                ObjectChangeDetector.of(state));
    }

    /** Returns a state that was derived from this one, with the same version. */
    public AggregateState<S> evolvedTo(S next) {
        return new AggregateState<>(
                next, version, isEmpty, erasedVersion, checkpoint, image.next(next));
    }

    /** Returns false if the state object has been modified in place. */
    public boolean isIntact() {
        return image.isIntact(slot -> false);
    }

    /** Returns the same state at the end of a stream that has events. */
    public AggregateState<S> at(long newVersion, AnchoredCheckpoint end) {
        return new AggregateState<>(
                state, newVersion, /* isEmpty= */ false, erasedVersion, end, image);
    }
}
