package io.sierra.server.push;

import io.sierra.cluster.subscription.Positions;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.UUID;

/** Adapts a push format to the deprecated interface. */
@SuppressWarnings("deprecation")
class ForwardingPushFormat implements PushFormat {
    private final io.sierra.server.commands.push.PushFormat format;

    ForwardingPushFormat(io.sierra.server.commands.push.PushFormat format) {
        this.format = format;
    }

    @Override
    public void event(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        format.event(subscriptionId, cursor, event, out);
    }

    @Override
    public void caughtUp(UUID subscriptionId, Positions positions, RespWriter out) {
        format.caughtUp(subscriptionId, positions, out);
    }

    @Override
    public void heartbeat(UUID subscriptionId, Positions positions, RespWriter out) {
        format.heartbeat(subscriptionId, positions, out);
    }

    @Override
    public void assigned(UUID subscriptionId, Positions positions, RespWriter out) {
        format.assigned(subscriptionId, positions, out);
    }

    @Override
    public void error(UUID subscriptionId, String text, RespWriter out) {
        format.error(subscriptionId, text, out);
    }
}
