package io.sierra.server.connection;

import io.sierra.server.resp.Arguments;
import org.jspecify.annotations.Nullable;

/**
 * What a connection needs to know about a command to record it in the metrics and the slow log: its
 * name, its index, and which arguments are safe to show.
 */
public interface CommandDescriptor {
    /** Returns the lower-case command name. */
    String name();

    /** Returns the command's index in the command table and in the per-command metrics. */
    int index();

    /** Returns the request without the contents of events; null suppresses the entry. */
    @Nullable Arguments redactForSlowLog(Arguments request, boolean hasFailed);
}
