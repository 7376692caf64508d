package io.sierra.server.commands.push;

import io.sierra.consumers.subscription.Positions;
import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Writes pub/sub messages: {@code message channel json} or {@code pmessage pattern channel json}.
 * All elements are bulk strings, because client libraries accept no other type.
 */
final class PubSubPushFormat implements PushFormat {
    private static final byte[] MESSAGE = "message".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PMESSAGE = "pmessage".getBytes(StandardCharsets.US_ASCII);

    private final byte @Nullable [] pattern;
    private final byte[] errorChannel;
    private final ChannelNameWriter channel;

    private PubSubPushFormat(
            byte @Nullable [] pattern, byte[] errorChannel, ChannelNameWriter channel) {
        this.pattern = pattern;
        this.errorChannel = errorChannel;
        this.channel = channel;
    }

    static PubSubPushFormat ofChannel(byte[] channel) {
        return new PubSubPushFormat(/* pattern= */ null, channel, ChannelNameWriter.fixed(channel));
    }

    /** Creates the format for a pattern. Errors use the pattern itself as their channel. */
    static PubSubPushFormat ofPattern(byte[] pattern, ChannelNameWriter channel) {
        return new PubSubPushFormat(pattern, /* errorChannel= */ pattern, channel);
    }

    @Override
    public void writeEvent(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        RespBuffer message =
                EventJsonEncoder.forCurrentThread().encodeEvent(subscriptionId, cursor, event, out);
        begin(out);
        channel.write(event, out);
        out.writeBulkString(message);
    }

    @Override
    public void writeError(UUID subscriptionId, String text, RespWriter out) {
        RespBuffer message = EventJsonEncoder.forCurrentThread().encodeError(subscriptionId, text);
        begin(out);
        out.writeBulkString(errorChannel);
        out.writeBulkString(message);
    }

    @Override
    public void writeCaughtUp(UUID subscriptionId, Positions positions, RespWriter out) {
        throw new UnsupportedOperationException("channels do not support caught-up messages");
    }

    @Override
    public void writeHeartbeat(UUID subscriptionId, Positions positions, RespWriter out) {
        throw new UnsupportedOperationException("channels do not support heartbeats");
    }

    private void begin(RespWriter out) {
        if (pattern == null) {
            out.writePushHeader(3);
            out.writeBulkString(MESSAGE);
        } else {
            out.writePushHeader(4);
            out.writeBulkString(PMESSAGE);
            out.writeBulkString(pattern);
        }
    }
}
