package io.sierra.server.commands.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A parsed RESP reply that retains its wire type.
 *
 * @param kind the type byte of the frame
 * @param text the value of a string or number
 * @param children the elements; for a map, alternating keys and values
 */
record ParsedRespReply(char kind, String text, List<ParsedRespReply> children) {

    /** Parses the output of {@code reply}, which must be exactly one frame. */
    static ParsedRespReply of(Consumer<RespWriter> reply, RespVersion version) {
        ByteBuf out = Unpooled.buffer();
        reply.accept(new RespWriter(out, version));
        ParsedRespReply node = read(out);
        assertThat(out.isReadable()).isFalse();
        return node;
    }

    /** Returns the entries of a map, or of the flat array that represents a map in RESP2. */
    Map<String, ParsedRespReply> entries() {
        return IntStream.range(0, children.size() / 2)
                .boxed()
                .collect(
                        Collectors.toMap(
                                i -> children.get(2 * i).text(), i -> children.get(2 * i + 1)));
    }

    private static ParsedRespReply read(ByteBuf in) {
        char kind = (char) in.readByte();
        String line = line(in);
        return switch (kind) {
            case '+', '-', ':', '_', '#', ',' -> new ParsedRespReply(kind, line, List.of());
            case '$' -> new ParsedRespReply(kind, string(in, Integer.parseInt(line)), List.of());
            case '*', '~' -> new ParsedRespReply(kind, "", children(in, Integer.parseInt(line)));
            case '%' -> new ParsedRespReply(kind, "", children(in, 2 * Integer.parseInt(line)));
            default -> throw new AssertionError("no frame begins with " + kind);
        };
    }

    private static List<ParsedRespReply> children(ByteBuf in, int count) {
        List<ParsedRespReply> children = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            children.add(read(in));
        }
        return children;
    }

    private static String string(ByteBuf in, int length) {
        if (length < 0) {
            return "(null)";
        }
        String text = in.readCharSequence(length, StandardCharsets.UTF_8).toString();
        in.skipBytes(2);
        return text;
    }

    private static String line(ByteBuf in) {
        int length = in.bytesBefore((byte) '\r');
        String line = in.readCharSequence(length, StandardCharsets.UTF_8).toString();
        in.skipBytes(2);
        return line;
    }
}
