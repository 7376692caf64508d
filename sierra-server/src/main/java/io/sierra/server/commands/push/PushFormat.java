package io.sierra.server.commands.push;

import io.sierra.consumers.subscription.Positions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.UUID;

/**
 * The wire format of a subscription's pushes. Each method writes one complete push, which is an
 * array in RESP2. {@link #writeError} may be called while another thread is writing an event.
 */
public interface PushFormat {
    /** Writes an event. {@code cursor} numbers the subscription's events from 0. */
    void writeEvent(UUID subscriptionId, long cursor, EventView event, RespWriter out);

    /** Writes the notification that all committed events have been sent. */
    void writeCaughtUp(UUID subscriptionId, Positions positions, RespWriter out);

    void writeHeartbeat(UUID subscriptionId, Positions positions, RespWriter out);

    /** Writes a group member's assigned partitions and their start positions. */
    default void writeAssignment(UUID subscriptionId, Positions positions, RespWriter out) {
        throw new UnsupportedOperationException(
                "consumer group members use a different push format");
    }

    /** Writes the error that ends the subscription. */
    void writeError(UUID subscriptionId, String text, RespWriter out);

    static PushFormat of(SubscriptionOptions options) {
        String kind = options.pushKind();
        return kind == null
                ? new DefaultPushFormat(options.json())
                : new CompatibilityPushFormat(kind, options.json());
    }

    static PushFormat ofChannel(byte[] channel) {
        return PubSubPushFormat.ofChannel(channel);
    }

    /** Returns the format for PSUBSCRIBE. {@code channel} names the channel of each event. */
    static PushFormat ofPattern(byte[] pattern, ChannelNameWriter channel) {
        return PubSubPushFormat.ofPattern(pattern, channel);
    }
}
