package io.sierra.server.commands.push;

import io.sierra.consumers.subscription.Positions;
import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.UUID;

/**
 * Writes a subscription's push messages in the default format, which SierraDB's own clients expect.
 * Message types, ids and map keys are simple strings in RESP3.
 *
 * <pre>
 * &gt;4 message   id cursor event      a map, or a bulk string of JSON
 * &gt;3 caughtup  id positions         a map from partition id or stream id to the next position
 * &gt;3 heartbeat id positions
 * &gt;3 assigned  id positions         to members of a group
 * &gt;3 error     id text              a bulk string
 * </pre>
 */
public final class DefaultPushFormat implements PushFormat {
    private static final ReplyKey MESSAGE = ReplyKey.of("message");
    private static final ReplyKey SUBSCRIBE = ReplyKey.of("subscribe");

    private final boolean json;

    DefaultPushFormat(boolean json) {
        this.json = json;
    }

    /**
     * Writes the reply to ESUB or EPSUB, immediately followed by the confirmation push. The push
     * must not be delayed: a client library would mistake it for the reply to its next request.
     *
     * @param count the number of the connection's subscriptions, including the new one
     */
    public static void writeSubscribeConfirmation(UUID subscriptionId, long count, RespWriter out) {
        uuid(subscriptionId, out);
        out.writePushHeader(3);
        out.writeKey(SUBSCRIBE);
        uuid(subscriptionId, out);
        out.writeInteger(count);
    }

    @Override
    public void writeEvent(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        RespBuffer text =
                json
                        ? EventJsonEncoder.forCurrentThread()
                                .encodeEvent(subscriptionId, cursor, event, out)
                        : null;
        begin(4, MESSAGE, subscriptionId, out);
        out.writeInteger(cursor);
        if (text == null) {
            EventReplies.writeEvent(event, out);
        } else {
            out.writeBulkString(text);
        }
    }

    @Override
    public void writeCaughtUp(UUID subscriptionId, Positions positions, RespWriter out) {
        begin(3, PushFieldEncoding.CAUGHTUP, subscriptionId, out);
        PushFieldEncoding.positions(positions, out);
    }

    @Override
    public void writeHeartbeat(UUID subscriptionId, Positions positions, RespWriter out) {
        begin(3, PushFieldEncoding.HEARTBEAT, subscriptionId, out);
        PushFieldEncoding.positions(positions, out);
    }

    @Override
    public void writeAssignment(UUID subscriptionId, Positions positions, RespWriter out) {
        begin(3, PushFieldEncoding.ASSIGNED, subscriptionId, out);
        PushFieldEncoding.positions(positions, out);
    }

    @Override
    public void writeError(UUID subscriptionId, String text, RespWriter out) {
        begin(3, PushFieldEncoding.ERROR, subscriptionId, out);
        out.writeBulkString(text);
    }

    private static void begin(int size, ReplyKey kind, UUID subscriptionId, RespWriter out) {
        out.writePushHeader(size);
        out.writeKey(kind);
        uuid(subscriptionId, out);
    }

    private static void uuid(UUID id, RespWriter out) {
        out.writeUuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }
}
