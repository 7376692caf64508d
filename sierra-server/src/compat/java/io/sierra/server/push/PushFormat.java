package io.sierra.server.push;

import io.sierra.protocol.command.SubscriptionOptions;

/**
 * @deprecated Use {@link io.sierra.server.commands.push.PushFormat}.
 */
@Deprecated
public interface PushFormat extends io.sierra.server.commands.push.PushFormat {
    static PushFormat of(SubscriptionOptions options) {
        var format = io.sierra.server.commands.push.PushFormat.of(options);
        return options.pushKind() == null
                ? new NativePushFormat(format)
                : new ForwardingPushFormat(format);
    }

    static PushFormat ofChannel(byte[] channel) {
        return new ForwardingPushFormat(
                io.sierra.server.commands.push.PushFormat.ofChannel(channel));
    }

    static PushFormat ofPattern(byte[] pattern, EventChannel channel) {
        return new ForwardingPushFormat(
                io.sierra.server.commands.push.PushFormat.ofPattern(pattern, channel));
    }
}
