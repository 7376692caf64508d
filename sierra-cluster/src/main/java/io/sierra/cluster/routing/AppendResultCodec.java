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
    private static final int REFUSED = 2;

    private AppendResultCodec() {}

    static void write(AppendResult result, MessageWriter out) {
        switch (result) {
            case AppendResult.Appended appended ->
                    out.code(APPENDED)
                            .partitionKey(appended.partitionKey())
                            .number(appended.partitionId())
                            .number(appended.firstPartitionSequence())
                            .list(appended.events(), event -> write(event, out));
            case AppendResult.Refused(Failure failure) -> {
                out.code(REFUSED);
                FailureCodec.write(failure, out);
            }
        }
    }

    static AppendResult read(MessageReader in) {
        int code = in.code();
        return switch (code) {
            case APPENDED -> readAppended(in);
            case REFUSED -> new AppendResult.Refused(FailureCodec.read(in));
            default -> throw MessageReader.unknown("result", code);
        };
    }

    private static AppendResult.Appended readAppended(MessageReader in) {
        PartitionKey key = in.partitionKey();
        int partitionId = in.smallNumber();
        long firstSequence = in.number();
        List<AppendedEvent> events = in.list(() -> readEvent(in));
        return new AppendResult.Appended(key, partitionId, firstSequence, events);
    }

    private static AppendedEvent readEvent(MessageReader in) {
        return new AppendedEvent(
                in.eventId(), in.streamId(), in.number(), /* timestampMillis= */ in.int64());
    }

    private static void write(AppendedEvent event, MessageWriter out) {
        out.eventId(event.id())
                .streamId(event.streamId())
                .number(event.streamVersion())
                .int64(event.timestampMillis());
    }
}
