package io.sierra.cluster.routing;

import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A message of append forwarding: an append that a node sends to a partition's leader, or a batch
 * of the leader's responses.
 */
sealed interface AppendForwardingMessage {
    /**
     * An append forwarded to the leader.
     *
     * @param series identifies a run of appends that the leader must store in order
     * @param step position of this append in its series, see {@link AppendOrderGuard}
     * @param number sequence number of the append in the sender's {@link AppendQueue}
     * @param reportsIdConflictLast true to report other errors before an event id conflict. The
     *     flag is the last field and is omitted if false.
     */
    record Append(
            long series,
            long step,
            long number,
            Command.Write command,
            boolean reportsIdConflictLast)
            implements AppendForwardingMessage {
        byte[] toBytes() {
            MessageWriter out =
                    new MessageWriter(
                            Math.toIntExact(
                                    ForwardedAppendCodec.lengthBytes(
                                            command.events(), command.checks())));
            writeHead(out);
            ForwardedAppendCodec.write(command, out);
            writeTail(out);
            return out.toBytes();
        }

        /** Writes what precedes the command. */
        void writeHead(MessageWriter out) {
            out.writeTypeCode(MessageKinds.APPEND)
                    .writeLong(series)
                    .writeVarLong(step)
                    .writeVarLong(number);
        }

        /** Writes what follows the command. */
        void writeTail(MessageWriter out) {
            if (reportsIdConflictLast) {
                out.writeTypeCode(1);
            }
        }
    }

    /**
     * What the leader needs to admit or reject an {@link Append} without decoding its events.
     *
     * @param heapBytes the memory that the decoded append needs
     */
    record AppendHead(
            long series, long step, long number, PartitionKey partitionKey, long heapBytes) {
        /** The objects of a decoded event. */
        private static final long EVENT_OVERHEAD_BYTES = 160;

        static AppendHead read(ByteBuffer message) {
            MessageReader in = new MessageReader(message);
            var _ = in.readTypeCode();
            long series = in.readLong();
            long step = in.readVarLong();
            long number = in.readVarLong();
            int code = in.readTypeCode();
            PartitionKey key = in.readPartitionKey();
            long overheadBytes =
                    EVENT_OVERHEAD_BYTES * ForwardedAppendCodec.readEventCount(code, in);
            return new AppendHead(series, step, number, key, message.remaining() + overheadBytes);
        }
    }

    /** A batch of responses, which extends to the end of the message. */
    record ResponseBatch(List<Response> answers) implements AppendForwardingMessage {}

    /**
     * The response to the {@link Append} with the given series and number.
     *
     * @param revealedEnd exclusive end of the sequences that the result reveals; 0 if it reveals
     *     none
     */
    record Response(
            int partitionId, long series, long number, long revealedEnd, AppendResult result) {
        /** Appends this response to a {@link ResponseBatch} whose type byte is written. */
        void write(MessageWriter out) {
            out.writeVarLong(partitionId)
                    .writeLong(series)
                    .writeVarLong(number)
                    .writeVarLong(revealedEnd);
            AppendResultCodec.write(result, out);
        }

        private static Response read(MessageReader in) {
            return new Response(
                    in.readVarInt(),
                    in.readLong(),
                    in.readVarLong(),
                    in.readVarLong(),
                    AppendResultCodec.read(in));
        }
    }

    /** Decodes a message; throws {@link IllegalArgumentException} if it is malformed or unknown. */
    static AppendForwardingMessage read(byte[] message) {
        return read(ByteBuffer.wrap(message));
    }

    static AppendForwardingMessage read(ByteBuffer message) {
        MessageReader in = new MessageReader(message);
        try {
            int code = in.readTypeCode();
            return switch (code) {
                case MessageKinds.APPEND ->
                        new Append(
                                in.readLong(),
                                in.readVarLong(),
                                in.readVarLong(),
                                ForwardedAppendCodec.read(in),
                                in.hasMore() && in.readTypeCode() == 1);
                case MessageKinds.APPEND_ANSWERS -> new ResponseBatch(readAnswers(in));
                default -> throw MessageReader.unknownCodeError("message", code);
            };
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the message is truncated", e);
        }
    }

    private static List<Response> readAnswers(MessageReader in) {
        List<Response> answers = new ArrayList<>();
        while (in.hasMore()) {
            answers.add(Response.read(in));
        }
        return answers;
    }
}
