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
        out.number(status.waiting())
                .number(status.segmentsLeft())
                .number(status.oldestMillis())
                .text(problem == null ? "" : problem);
    }

    static EraseStatus read(MessageReader in) {
        int waiting = in.smallNumber();
        int segmentsLeft = in.smallNumber();
        long oldestMillis = in.number();
        String problem = in.text();
        return new EraseStatus(
                waiting, segmentsLeft, oldestMillis, problem.isEmpty() ? null : problem);
    }
}
