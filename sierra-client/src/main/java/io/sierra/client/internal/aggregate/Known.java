package io.sierra.client.internal.aggregate;

/**
 * A state, and how far its stream had come.
 *
 * @param version the last one that the stream was given; -1 before the first event
 * @param isEmpty whether the stream was just found to have no event
 */
public record Known<S>(S state, long version, boolean isEmpty) {
    public Known(S state, long version) {
        this(state, version, /* isEmpty= */ version < 0);
    }
}
