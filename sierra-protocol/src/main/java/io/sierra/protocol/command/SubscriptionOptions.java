package io.sierra.protocol.command;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The options of a subscription that follow the keyword {@code WITH}. All are opt-in.
 *
 * @param caughtUp {@code CAUGHTUP}: notify whenever all committed events have been delivered
 * @param heartbeatMillis {@code HEARTBEAT <ms>}: send the positions after this idle time; 0 if off
 * @param names {@code NAMES <n> <event name> …} in UTF-8: only these event names; empty for all
 * @param streamPrefixes each {@code STREAMPREFIX <prefix>} in UTF-8; empty for all streams
 * @param json {@code FORMAT JSON}: send each event as a JSON object in one bulk string
 * @param pushKind {@code PUSH <kind>}: send pushes of this kind, without maps or a confirmation
 */
public record SubscriptionOptions(
        boolean caughtUp,
        long heartbeatMillis,
        List<byte[]> names,
        List<byte[]> streamPrefixes,
        boolean json,
        @Nullable String pushKind) {
    public static final SubscriptionOptions NONE =
            new SubscriptionOptions(false, 0, List.of(), List.of(), false, null);

    public SubscriptionOptions {
        names = List.copyOf(names);
        streamPrefixes = List.copyOf(streamPrefixes);
        if (heartbeatMillis < 0) {
            throw new IllegalArgumentException(
                    "heartbeatMillis must not be negative, but got " + heartbeatMillis);
        }
    }
}
