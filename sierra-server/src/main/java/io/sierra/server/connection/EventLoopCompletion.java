package io.sierra.server.connection;

/** A result that another thread passes back to a connection's event loop. */
public interface EventLoopCompletion {
    /** Processes the result on the event loop of {@link #connection}. */
    void runOnEventLoop();

    int heldBytes();

    ClientConnection connection();
}
