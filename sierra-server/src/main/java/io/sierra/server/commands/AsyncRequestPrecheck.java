package io.sierra.server.commands;

/**
 * An asynchronous check that must finish before a client's request runs, such as a query to a
 * partition's leader. The connection pauses meanwhile, and the check resumes it. Confined to the
 * client's event loop.
 */
interface AsyncRequestPrecheck {
    boolean isRunning();

    /**
     * Throws a {@code CommandRejectedException} if the result of the lookup rejects the request.
     */
    default void requirePassed() {}
}
