package io.sierra.cluster.routing;

import io.sierra.cluster.MessageKinds;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.List;

/** A message between the routers of two nodes. */
sealed interface RouterMessage {
    /**
     * An append that the receiver has to judge.
     *
     * @param series and {@code step} say which append went to the same partition of the same node
     *     before, see {@link ArrivalOrder}
     * @param number of the append in the sender's {@link AppendQueue}
     * @param reportsIdConflictLast written after all else, and only if true: older nodes do not
     *     know it
     */
    record Append(
            long series,
            long step,
            long number,
            Command.Write command,
            boolean reportsIdConflictLast)
            implements RouterMessage {
        byte[] toBytes() {
            MessageWriter out = new MessageWriter(CommandCodec.lengthBytes(command));
            out.code(MessageKinds.APPEND).int64(series).number(step).number(number);
            CommandCodec.write(command, out);
            if (reportsIdConflictLast) {
                out.code(1);
            }
            return out.toBytes();
        }
    }

    /** Answers, one after the other up to the end of the message. */
    record Answers(List<Answer> answers) implements RouterMessage {}

    /**
     * The answer to an {@link Append}.
     *
     * @param series and {@code number} of the append
     * @param shownEnd exclusive end of the partition's sequences of which the result tells; 0 if it
     *     tells of none
     */
    record Answer(int partitionId, long series, long number, long shownEnd, AppendResult result) {
        /** Adds this to {@link Answers}, whose first byte is there. */
        void write(MessageWriter out) {
            out.number(partitionId).int64(series).number(number).number(shownEnd);
            ResultCodec.write(result, out);
        }

        private static Answer read(MessageReader in) {
            return new Answer(
                    in.smallNumber(), in.int64(), in.number(), in.number(), ResultCodec.read(in));
        }
    }

    /**
     * Decodes a message.
     *
     * @throws IllegalArgumentException if this version does not know it
     */
    static RouterMessage read(byte[] message) {
        MessageReader in = new MessageReader(message);
        try {
            int code = in.code();
            return switch (code) {
                case MessageKinds.APPEND ->
                        new Append(
                                in.int64(),
                                in.number(),
                                in.number(),
                                CommandCodec.read(in),
                                in.hasMore() && in.code() == 1);
                case MessageKinds.APPEND_ANSWERS -> new Answers(readAnswers(in));
                default -> throw MessageReader.unknown("message", code);
            };
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the message is truncated", e);
        }
    }

    private static List<Answer> readAnswers(MessageReader in) {
        List<Answer> answers = new ArrayList<>();
        while (in.hasMore()) {
            answers.add(Answer.read(in));
        }
        return answers;
    }
}
