package io.sierra.client;

import java.util.Optional;

/**
 * A result with a position in the store that a reader can wait for, such as a command's outcome.
 */
public interface Positioned {
    /** Returns the position; empty if there is nothing to wait for. */
    Optional<Appended> position();
}
