package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.transport.MessageKinds;
import java.nio.ByteBuffer;
import java.util.StringJoiner;

/** Formats encoded messages lazily, for the simulation trace. */
record LazyMessageFormatter(byte[] encoded) {
    @Override
    public String toString() {
        if (encoded[0] < MessageKinds.PROBE || SimulatedProcess.isCloneMessage(encoded)) {
            return "message of kind " + encoded[0];
        }
        StringJoiner text = new StringJoiner("; ");
        ByteBuffer bytes = ByteBuffer.wrap(encoded);
        while (bytes.hasRemaining()) {
            MessageCodec.Envelope envelope = MessageCodec.read(bytes);
            text.add("P%d %s".formatted(envelope.partitionId(), textOf(envelope.message())));
        }
        return text.toString();
    }

    private static String textOf(ReplicationMessage message) {
        return switch (message) {
            case ReplicationMessage.Append append ->
                    "Append[term=%d, %s, %s, entries=%d, watermark=%d]"
                            .formatted(
                                    append.term(),
                                    append.round(),
                                    append.previous(),
                                    append.entries().size(),
                                    append.watermark());
            case ReplicationMessage.Fetched fetched ->
                    "Fetched[term=%d, %s, entries=%d, last=%s]"
                            .formatted(
                                    fetched.term(),
                                    fetched.previous(),
                                    fetched.entries().size(),
                                    fetched.last());
            case ReplicationMessage other -> other.toString();
        };
    }
}
