package io.sierra.server.commands.push;

import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Writes the name of the pub/sub channel on which an event is published, such as {@code
 * sierra:stream:<id>}. Each instance serves one subscription. Not thread-safe.
 */
public interface ChannelNameWriter {
    /** Writes the channel of {@code event} as a bulk string. */
    void write(EventView event, RespWriter out);

    static ChannelNameWriter fixed(byte[] channel) {
        return (_, out) -> out.writeBulkString(channel);
    }

    static ChannelNameWriter ofEverything() {
        return fixed(ChannelName.ALL.getBytes(StandardCharsets.US_ASCII));
    }

    /** Uses {@code sierra:stream:<id>} with the event's stream id. */
    static ChannelNameWriter ofStreams() {
        byte[] prefix = ChannelName.STREAM.getBytes(StandardCharsets.US_ASCII);
        return (event, out) -> {
            int lengthBytes = prefix.length + event.streamIdLengthBytes();
            ByteBuffer channel = out.beginBulk(lengthBytes);
            channel.put(prefix);
            event.copyStreamId(channel);
            out.endBulk(channel, lengthBytes);
        };
    }

    /** Uses {@code sierra:partition:<id>} with the event's partition id. */
    static ChannelNameWriter ofPartitions() {
        return (event, out) -> out.writeBulkString(ChannelName.PARTITION + event.partitionId());
    }
}
