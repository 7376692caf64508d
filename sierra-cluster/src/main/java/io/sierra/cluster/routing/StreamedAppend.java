package io.sierra.cluster.routing;

import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.StoredBytes;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a large append straight from the arrays of the client's request. A message that is still
 * queued or being sent is withdrawn when the client gets its reply, because the request then leaves
 * the connection budget. Thread-safe.
 */
final class StreamedAppend {
    /** The fields before the payload, the payload, the length of the metadata, and the metadata. */
    private static final int PARTS_PER_EVENT = 4;

    private static final int EXPECTED_BYTES = 128;

    /** Null once the append is withdrawn. */
    @Published private volatile Command.@Nullable Write command;

    StreamedAppend(Command.Write command) {
        this.command = command;
    }

    void withdraw() {
        command = null;
    }

    /** Returns the same bytes as {@link AppendForwardingMessage.Append#toBytes}. */
    StreamedMessage messageOf(AppendForwardingMessage.Append append) {
        MessageWriter out = new MessageWriter(EXPECTED_BYTES);
        append.writeHead(out);
        ForwardedAppendCodec.writeHead(append.command(), out);
        byte[] head = out.toBytes();
        out = new MessageWriter(1);
        append.writeTail(out);
        byte[] tail = out.toBytes();

        int partCount = 2 + PARTS_PER_EVENT * append.command().events().size();
        long lengthBytes = 0;
        for (int index = 0; index < partCount; index++) {
            lengthBytes += part(index, head, append.command(), tail).length;
        }
        return StreamedMessage.lazy(
                Math.toIntExact(lengthBytes),
                index -> {
                    Command.Write current = command;
                    return current == null
                            ? null
                            : StoredBytes.of(part(index, head, current, tail));
                });
    }

    private static byte[] part(int index, byte[] head, Command.Write command, byte[] tail) {
        if (index == 0) {
            return head;
        }
        int position = (index - 1) / PARTS_PER_EVENT;
        if (position == command.events().size()) {
            return tail;
        }
        NewEvent event = command.events().get(position);
        return switch ((index - 1) % PARTS_PER_EVENT) {
            case 0 ->
                    ForwardedAppendCodec.writeFields(event, new MessageWriter(EXPECTED_BYTES))
                            .writeVarLong(event.payload().length)
                            .toBytes();
            case 1 -> event.payload();
            case 2 -> new MessageWriter(0).writeVarLong(event.metadata().length).toBytes();
            default -> event.metadata();
        };
    }
}
