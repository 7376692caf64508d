package io.sierra.cluster.routing;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import java.util.List;

/** Encodes and decodes the append commands that a node forwards to a partition's leader. */
final class ForwardedAppendCodec {
    private static final int APPEND = 1;
    private static final int APPEND_MANY = 2;

    /** Like {@link #APPEND_MANY}, but with stream conditions before the events. */
    private static final int APPEND_CHECKED = 3;

    private static final int WITHOUT_ID = 0;
    private static final int WITH_ID = 1;

    /** Upper bound on the encoded size of an event, excluding name, payload and metadata. */
    private static final int EVENT_BYTES = 160;

    private ForwardedAppendCodec() {}

    /** Returns a generous estimate of the encoded length of a command. */
    static long lengthBytes(List<NewEvent> events, List<StreamCheck> checks) {
        long length = EVENT_BYTES * (1L + checks.size());
        for (NewEvent event : events) {
            length += EVENT_BYTES;
            length += (long) event.name().length + event.payload().length + event.metadata().length;
        }
        return length;
    }

    static void write(Command.Write command, MessageWriter out) {
        writeHead(command, out);
        switch (command) {
            case Command.Append append -> writeEvent(append.event(), out);
            case Command.AppendMany many -> many.events().forEach(event -> writeEvent(event, out));
        }
    }

    /** Writes everything that precedes the events. */
    static void writeHead(Command.Write command, MessageWriter out) {
        switch (command) {
            case Command.Append append ->
                    out.writeTypeCode(APPEND).writePartitionKey(append.partitionKey());
            case Command.AppendMany(
                            PartitionKey key,
                            List<NewEvent> events,
                            List<StreamCheck> checks) -> {
                out.writeTypeCode(checks.isEmpty() ? APPEND_MANY : APPEND_CHECKED)
                        .writePartitionKey(key);
                if (!checks.isEmpty()) {
                    out.writeList(checks, check -> write(check, out));
                }
                out.writeVarLong(events.size());
            }
        }
    }

    /**
     * Reads what {@link #writeHead} writes after the partition key, and returns the event count.
     */
    static int readEventCount(int code, MessageReader in) {
        if (code == APPEND_CHECKED) {
            var _ = readChecks(in);
        }
        return code == APPEND ? 1 : in.readCount();
    }

    static Command.Write read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case APPEND -> new Command.Append(in.readPartitionKey(), readEvent(in));
            case APPEND_MANY -> new Command.AppendMany(in.readPartitionKey(), readEvents(in));
            case APPEND_CHECKED -> {
                PartitionKey key = in.readPartitionKey();
                List<StreamCheck> checks = readChecks(in);
                yield new Command.AppendMany(key, readEvents(in), checks);
            }
            default -> throw MessageReader.unknownCodeError("append", code);
        };
    }

    private static void write(StreamCheck check, MessageWriter out) {
        out.writeStreamId(check.streamId())
                .writeExpectedVersion(check.expectedVersion())
                .writeVarLong(check.eventsBefore());
    }

    private static List<StreamCheck> readChecks(MessageReader in) {
        return in.readList(() ->
                new StreamCheck(in.readStreamId(), in.readExpectedVersion(), in.readVarInt()));
    }

    private static List<NewEvent> readEvents(MessageReader in) {
        return in.readList(() -> readEvent(in));
    }

    private static void writeEvent(NewEvent event, MessageWriter out) {
        writeFields(event, out).writeBytes(event.payload()).writeBytes(event.metadata());
    }

    /** Writes the fields of an event that precede its payload. */
    static MessageWriter writeFields(NewEvent event, MessageWriter out) {
        out.writeStreamId(event.streamId()).writeBytes(event.name());
        if (event.id() == null) {
            out.writeTypeCode(WITHOUT_ID);
        } else {
            out.writeTypeCode(WITH_ID).writeEventId(event.id());
        }
        return out.writeExpectedVersion(event.expectedVersion()).writeLong(event.timestampMillis());
    }

    private static NewEvent readEvent(MessageReader in) {
        return new NewEvent(
                in.readStreamId(),
                in.readBytes(),
                in.readTypeCode() == WITHOUT_ID ? null : in.readEventId(),
                in.readExpectedVersion(),
                in.readLong(),
                in.readBytes(),
                in.readBytes());
    }
}
