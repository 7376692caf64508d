package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.bucket.EraseStatus;

/**
 * Encodes and decodes a node's erasure progress ({@link EraseStatus}) in messages between nodes.
 */
final class EraseStatusCodec {
    private EraseStatusCodec() {}

    static void write(EraseStatus status, MessageWriter out) {
        String problem = status.problem();
        out.writeVarLong(status.waiting())
                .writeVarLong(status.segmentsLeft())
                .writeVarLong(status.oldestMillis())
                .writeString(problem == null ? "" : problem);
    }

    static EraseStatus read(MessageReader in) {
        int waiting = in.readVarInt();
        int segmentsLeft = in.readVarInt();
        long oldestMillis = in.readVarLong();
        String problem = in.readString();
        return new EraseStatus(
                waiting, segmentsLeft, oldestMillis, problem.isEmpty() ? null : problem);
    }
}
