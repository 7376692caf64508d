package io.sierra.server.push;

import io.sierra.server.resp.RespWriter;
import java.util.UUID;

/**
 * @deprecated Use {@link io.sierra.server.commands.push.NativePushFormat}.
 */
@Deprecated
public final class NativePushFormat extends ForwardingPushFormat {
    NativePushFormat(io.sierra.server.commands.push.PushFormat format) {
        super(format);
    }

    public static void confirmation(UUID subscriptionId, long count, RespWriter out) {
        io.sierra.server.commands.push.NativePushFormat.confirmation(subscriptionId, count, out);
    }
}
