package io.sierra.client;

import io.sierra.protocol.internal.Internal;
import java.util.List;
import java.util.Optional;

/**
 * A result with a position in the store that a reader can wait for, such as a command's outcome.
 */
public interface Positioned {
    /** Returns the position; empty if there is nothing to wait for. */
    Optional<Appended> position();

    /** Returns the events in other streams that a reader must wait for, besides the position. */
    @Internal
    default List<Appended> otherReads() {
        return List.of();
    }
}
