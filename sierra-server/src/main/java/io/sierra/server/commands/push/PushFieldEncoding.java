package io.sierra.server.commands.push;

import io.sierra.consumers.subscription.Positions;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;

/**
 * Encodes the parts that several formats of subscription messages share: the message types, and the
 * map of a subscriber's positions.
 */
final class PushFieldEncoding {
    static final ReplyKey CAUGHTUP = ReplyKey.of("caughtup");
    static final ReplyKey HEARTBEAT = ReplyKey.of("heartbeat");
    static final ReplyKey ASSIGNED = ReplyKey.of("assigned");
    static final ReplyKey ERROR = ReplyKey.of("error");

    private PushFieldEncoding() {}

    /** Writes a map from partition id (integer) or stream id (bulk string) to the next position. */
    static void positions(Positions positions, RespWriter out) {
        out.writeMapHeader(positions.size());
        positions.forEachPartition((partitionId, nextSequence) -> {
            out.writeInteger(partitionId);
            out.writeInteger(nextSequence);
        });
        positions.forEachStream((streamId, nextVersion) -> {
            out.writeBulkString(streamId);
            out.writeInteger(nextVersion);
        });
    }
}
