package io.sierra.server.commands;

/**
 * A lookup on other threads that must finish before a request runs. The lookup resumes the
 * connection when it finishes. Confined to the client's event loop.
 */
interface Precheck {
    boolean isRunning();

    /** Throws a {@code RefusedException} if the result of the lookup rejects the request. */
    default void requirePassed() {}
}
