package io.sierra.cluster.routing;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import java.util.ArrayList;
import java.util.List;

final class AppendResultCodec {
    private static final int APPENDED = 1;
    private static final int REFUSED = 2;

    private AppendResultCodec() {}

    static void write(AppendResult result, MessageWriter out) {
        switch (result) {
            case AppendResult.Appended appended -> {
                out.code(APPENDED)
                        .partitionKey(appended.partitionKey())
                        .number(appended.partitionId())
                        .number(appended.firstPartitionSequence())
                        .number(appended.events().size());
                appended.events().forEach(event -> write(event, out));
            }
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
        int count = in.count();
        List<AppendedEvent> events = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            events.add(
                    new AppendedEvent(
                            in.eventId(),
                            in.streamId(),
                            in.number(),
                            /* timestampMillis= */ in.int64()));
        }
        return new AppendResult.Appended(key, partitionId, firstSequence, events);
    }

    private static void write(AppendedEvent event, MessageWriter out) {
        out.eventId(event.id())
                .streamId(event.streamId())
                .number(event.streamVersion())
                .int64(event.timestampMillis());
    }
}
