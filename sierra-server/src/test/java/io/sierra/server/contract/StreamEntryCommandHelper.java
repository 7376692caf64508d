package io.sierra.server.contract;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** Sends stream entry commands written as one line, and formats the replies compactly. */
final class StreamEntryCommandHelper {
    private StreamEntryCommandHelper() {}

    /** Sends a command, and formats its reply with {@code nil}, [arrays] and braced maps. */
    static String call(RespClient client, String line) throws IOException {
        return call(client, List.of(line.split(" ", -1)));
    }

    static String call(RespClient client, List<String> words) throws IOException {
        String reply = client.callWithText(words.toArray(String[]::new));
        byte[] utf8 = reply.getBytes(StandardCharsets.UTF_8);
        return shortFormOf(new String(utf8, StandardCharsets.ISO_8859_1));
    }

    /** Reads the next reply and formats it as {@link #call} does. */
    static String next(RespClient client) throws IOException {
        return shortFormOf(client.readFrame());
    }

    private static String shortFormOf(String frame) {
        return frame.equals("*-1\r\n")
                ? "nil"
                : RespClient.textOf(shortFormOf(RespReply.parse(frame)));
    }

    private static String shortFormOf(RespReply reply) {
        if (reply.isNull()) {
            return "nil";
        }
        String elements =
                reply.elements().stream()
                        .map(StreamEntryCommandHelper::shortFormOf)
                        .collect(Collectors.joining(" "));
        return switch (reply.type()) {
            case '*' -> "[" + elements + "]";
            case '%' -> "{" + elements + "}";
            default -> reply.text();
        };
    }
}
