package io.sierra.client;

import java.util.List;
import java.util.Optional;

/**
 * A result, such as that of a command, that knows its position in the event store. A reader can
 * wait for that position to read its own writes.
 */
public interface Positioned {
    /** Returns the position; empty if there is nothing to wait for. */
    Optional<Appended> position();

    /** Returns the events in other streams that a reader must wait for, besides the position. */
    default List<Appended> otherReads() {
        return List.of();
    }
}
