package io.sierra.server.commands.push;

import io.sierra.cluster.subscription.Positions;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.UUID;

/**
 * Form of the pushes of a subscription. Each method writes one whole push, which is an array in
 * RESP2. The thread that ends the subscription writes the error, perhaps while another thread
 * writes an event elsewhere.
 */
public interface PushFormat {
    /**
     * Writes an event.
     *
     * @param cursor counts the events of the subscription from 0
     */
    void event(UUID subscriptionId, long cursor, EventView event, RespWriter out);

    /** Writes that all confirmed events have been sent. */
    void caughtUp(UUID subscriptionId, Positions positions, RespWriter out);

    /** Writes that there was nothing to send for a while. */
    void heartbeat(UUID subscriptionId, Positions positions, RespWriter out);

    /** Writes which partitions of its group the subscription has, and where it reads on. */
    default void assigned(UUID subscriptionId, Positions positions, RespWriter out) {
        throw new UnsupportedOperationException(
                "consumer group members use a different push format");
    }

    /** Writes that the subscription has ended, because of {@code text}. */
    void error(UUID subscriptionId, String text, RespWriter out);

    /** The form that ESUB or EPSUB asked for. */
    static PushFormat of(SubscriptionOptions options) {
        String kind = options.pushKind();
        return kind == null
                ? new NativePushFormat(options.json())
                : new FlatPushFormat(kind, options.json());
    }

    /** The form for SUBSCRIBE: messages on {@code channel}. */
    static PushFormat ofChannel(byte[] channel) {
        return ChannelPushFormat.ofChannel(channel);
    }

    /**
     * The form for PSUBSCRIBE.
     *
     * @param channel finds the channel of an event
     */
    static PushFormat ofPattern(byte[] pattern, EventChannel channel) {
        return ChannelPushFormat.ofPattern(pattern, channel);
    }
}
