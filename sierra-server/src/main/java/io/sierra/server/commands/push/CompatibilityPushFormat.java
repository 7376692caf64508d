package io.sierra.server.commands.push;

import io.sierra.consumers.subscription.Positions;
import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Writes a subscription's push messages in a form for client libraries that cannot handle the
 * default format. The client chooses the message type ({@code kind}), because several libraries
 * pass only unknown types to the application. Elements are encoded as in RESP2, because some
 * libraries cannot parse a map in a push.
 *
 * <pre>
 * &gt;4 kind id cursor    event       an array of keys and values, or a bulk string of JSON
 * &gt;4 kind id caughtup  positions   an array of keys and values
 * &gt;4 kind id heartbeat positions
 * &gt;4 kind id assigned  positions
 * &gt;4 kind id error     text
 * </pre>
 */
final class CompatibilityPushFormat implements PushFormat {
    private final byte[] kind;
    private final boolean json;

    CompatibilityPushFormat(String kind, boolean json) {
        this.kind = kind.getBytes(StandardCharsets.US_ASCII);
        this.json = json;
    }

    @Override
    public void writeEvent(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        RespBuffer text =
                json
                        ? EventJsonEncoder.forCurrentThread()
                                .encodeEvent(subscriptionId, cursor, event, out)
                        : null;
        RespWriter flat = begin(subscriptionId, out);
        flat.writeInteger(cursor);
        if (text == null) {
            EventReplies.writeEvent(event, flat);
        } else {
            flat.writeBulkString(text);
        }
    }

    @Override
    public void writeCaughtUp(UUID subscriptionId, Positions positions, RespWriter out) {
        positions(PushFieldEncoding.CAUGHTUP, subscriptionId, positions, out);
    }

    @Override
    public void writeHeartbeat(UUID subscriptionId, Positions positions, RespWriter out) {
        positions(PushFieldEncoding.HEARTBEAT, subscriptionId, positions, out);
    }

    @Override
    public void writeAssignment(UUID subscriptionId, Positions positions, RespWriter out) {
        positions(PushFieldEncoding.ASSIGNED, subscriptionId, positions, out);
    }

    @Override
    public void writeError(UUID subscriptionId, String text, RespWriter out) {
        RespWriter flat = begin(subscriptionId, out);
        flat.writeKey(PushFieldEncoding.ERROR);
        flat.writeBulkString(text);
    }

    private void positions(
            ReplyKey what, UUID subscriptionId, Positions positions, RespWriter out) {
        RespWriter flat = begin(subscriptionId, out);
        flat.writeKey(what);
        PushFieldEncoding.positions(positions, flat);
    }

    /** Writes the header, kind and id, and returns the writer for the remaining two elements. */
    private RespWriter begin(UUID subscriptionId, RespWriter out) {
        out.writePushHeader(4);
        RespWriter flat = out.inResp2();
        flat.writeBulkString(kind);
        flat.writeUuid(
                subscriptionId.getMostSignificantBits(), subscriptionId.getLeastSignificantBits());
        return flat;
    }
}
