package io.sierra.cluster.routing;

import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.storage.read.StoredBytes;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a large append to one node, straight from the arrays of the client's request. Its
 * messages are withdrawn when the leader changes, and when the client gets its reply, because the
 * request then leaves the connection budget. Thread-safe.
 */
final class StreamedAppend {
    /** The fields before the payload, the payload, the length of the metadata, and the metadata. */
    private static final int PARTS_PER_EVENT = 4;

    private static final int EXPECTED_BYTES = 128;

    // Guarded by this. The command is null once the append is withdrawn.
    private Command.@Nullable Write command;
    private boolean isForwarded;
    private boolean mayHaveArrived;

    StreamedAppend(Command.Write command) {
        this.command = command;
    }

    /** Stops all messages. Returns true if there were any, and none can have arrived whole. */
    synchronized boolean withdraw() {
        command = null;
        return isForwarded && !mayHaveArrived;
    }

    /** Returns the command for a message that is being sent, or null if it is withdrawn. */
    private synchronized Command.@Nullable Write take(boolean mayEndMessage) {
        mayHaveArrived |= mayEndMessage && command != null;
        return command;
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
        synchronized (this) {
            isForwarded = true;
        }
        int lastMetadataLength = partCount - 3; // the last part that is never empty
        return StreamedMessage.lazy(
                Math.toIntExact(lengthBytes),
                index -> {
                    Command.Write current = take(index >= lastMetadataLength);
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
