package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.codec.ValueDigest;
import io.sierra.client.internal.history.Checkpoint;

/**
 * An aggregate's state at a stream version.
 *
 * @param version the last version assigned in the stream; -1 before the first event
 * @param isEmpty true if the latest read found no events in the stream
 * @param checkpoint the checkpoint after the last event that was read; the start if none was
 * @param digest the {@link ValueDigest} that the state had at this version
 */
public record VersionedState<S>(
        S state, long version, boolean isEmpty, Checkpoint checkpoint, long digest) {
    public VersionedState(S state, long version, boolean isEmpty, Checkpoint checkpoint) {
        this(state, version, isEmpty, checkpoint, ValueDigest.of(state));
    }

    public VersionedState(S state, long version) {
        this(state, version, /* isEmpty= */ version < 0, Checkpoint.START);
    }

    /** Returns false if the state object has been modified in place. */
    public boolean isIntact() {
        return ValueDigest.matches(state, digest);
    }

    /** Returns the same state at the end of a stream that has events. */
    public VersionedState<S> at(long newVersion, Checkpoint end) {
        return new VersionedState<>(state, newVersion, /* isEmpty= */ false, end, digest);
    }
}
