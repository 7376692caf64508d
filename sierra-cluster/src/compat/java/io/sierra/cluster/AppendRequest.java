package io.sierra.cluster;

import io.sierra.protocol.command.Command;

/**
 * @deprecated Use {@link io.sierra.storage.agent.AppendRequest}.
 */
@Deprecated
public abstract class AppendRequest {
    private final Command.Write command;
    private final AppendSink sink;

    protected AppendRequest(Command.Write command, AppendSink sink) {
        this.command = command;
        this.sink = sink;
    }

    public final Command.Write command() {
        return command;
    }

    /** See {@link io.sierra.storage.agent.AppendRequest#reportsIdConflictLast}. */
    public boolean judgesIdsLast() {
        return false;
    }

    public final AppendSink sink() {
        return sink;
    }
}
