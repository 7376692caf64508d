package io.sierra.cluster.routing;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import java.util.List;

/**
 * Encodes and decodes the result of an append, which the leader returns to the node that forwarded
 * it.
 */
final class AppendResultCodec {
    private static final int APPENDED = 1;
    private static final int REJECTED = 2;

    private AppendResultCodec() {}

    static void write(AppendResult result, MessageWriter out) {
        switch (result) {
            case AppendResult.Appended appended ->
                    out.writeTypeCode(APPENDED)
                            .writePartitionKey(appended.partitionKey())
                            .writeVarLong(appended.partitionId())
                            .writeVarLong(appended.firstPartitionSequence())
                            .writeList(appended.events(), event -> write(event, out));
            case AppendResult.Refused(Failure failure) -> {
                out.writeTypeCode(REJECTED);
                FailureCodec.write(failure, out);
            }
        }
    }

    static AppendResult read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case APPENDED -> readAppended(in);
            case REJECTED -> new AppendResult.Refused(FailureCodec.read(in));
            default -> throw MessageReader.unknownCodeError("result", code);
        };
    }

    private static AppendResult.Appended readAppended(MessageReader in) {
        PartitionKey key = in.readPartitionKey();
        int partitionId = in.readVarInt();
        long firstSequence = in.readVarLong();
        List<AppendedEvent> events = in.readList(() -> readEvent(in));
        return new AppendResult.Appended(key, partitionId, firstSequence, events);
    }

    private static AppendedEvent readEvent(MessageReader in) {
        return new AppendedEvent(
                in.readEventId(),
                in.readStreamId(),
                in.readVarLong(),
                /* timestampMillis= */ in.readLong());
    }

    private static void write(AppendedEvent event, MessageWriter out) {
        out.writeEventId(event.id())
                .writeStreamId(event.streamId())
                .writeVarLong(event.streamVersion())
                .writeLong(event.timestampMillis());
    }
}
