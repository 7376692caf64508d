package io.sierra.client.internal.aggregate;

import io.sierra.client.internal.history.Checkpoint;

/**
 * An aggregate's state at a stream version.
 *
 * @param version the last version assigned in the stream; -1 before the first event
 * @param isEmpty true if the latest read found no events in the stream
 * @param checkpoint the checkpoint after the last event that was read; the start if none was
 */
public record VersionedState<S>(S state, long version, boolean isEmpty, Checkpoint checkpoint) {
    public VersionedState(S state, long version) {
        this(state, version, /* isEmpty= */ version < 0, Checkpoint.START);
    }
}
