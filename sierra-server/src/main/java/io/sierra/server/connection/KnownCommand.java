package io.sierra.server.connection;

import io.sierra.server.resp.Arguments;

/** The part of a command's description that the connection layer needs. */
public interface KnownCommand {
    /** Returns the lower-case command name. */
    String name();

    /** Returns the command's index in the command table and in the per-command metrics. */
    int index();

    /**
     * Returns how many request elements, including the name, the slow log may show. The rest may
     * contain a password. A result of 0 suppresses the entry.
     */
    int shownElements(Arguments request);
}
