package io.sierra.storage.read;

/** Receives the events of a read, in order. */
@FunctionalInterface
public interface EventVisitor {

    /** Receives an event that is valid only during this call; returns false to end the read. */
    boolean onEvent(EventView event);
}
