package io.sierra.client.internal.aggregate;

/**
 * An aggregate's state at a stream version.
 *
 * @param version the last version assigned in the stream; -1 before the first event
 * @param isEmpty true if the latest read found no events in the stream
 */
public record VersionedState<S>(S state, long version, boolean isEmpty) {
    public VersionedState(S state, long version) {
        this(state, version, /* isEmpty= */ version < 0);
    }
}
