package io.sierra.server.push;

import io.sierra.protocol.command.Command;

/**
 * @deprecated Use {@link io.sierra.server.commands.push.RenamedStreams}.
 */
@Deprecated
public final class RenamedStreams extends ForwardingPushFormat {
    private RenamedStreams(io.sierra.server.commands.push.PushFormat format) {
        super(format);
    }

    public static PushFormat of(
            PushFormat format, Command.Subscribe asked, Command.Subscribe made) {
        return new RenamedStreams(
                io.sierra.server.commands.push.RenamedStreams.of(format, asked, made));
    }
}
