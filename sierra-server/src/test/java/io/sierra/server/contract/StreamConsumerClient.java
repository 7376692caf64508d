package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** A consumer connection that sends commands written as one line, and formats replies compactly. */
final class StreamConsumerClient implements AutoCloseable {
    private final RespClient client;

    StreamConsumerClient(RespClient client) {
        this.client = client;
    }

    void send(String line) throws IOException {
        client.send(
                new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)
                        .split(" "));
    }

    /** Reads the next reply, treating the RESP2 null array as null. */
    RespReply read() throws IOException {
        return RespReply.parse(client.readFrame().replace("*-1\r\n", "_\r\n"));
    }

    RespReply ask(String line) throws IOException {
        send(line);
        return read();
    }

    /** Sends a command, and returns the reply as formatted by {@link #show}. */
    String call(String line) throws IOException {
        return show(ask(line));
    }

    /** Formats a reply: arrays in brackets, maps in braces, {@code :number}, {@code -error}. */
    static String show(RespReply reply) {
        if (reply.isNull()) {
            return "nil";
        }
        String inner =
                reply.elements().stream()
                        .map(StreamConsumerClient::show)
                        .collect(Collectors.joining(" "));
        String text = RespClient.textOf(reply.text());
        return switch (reply.type()) {
            case '*', '>' -> "[" + inner + "]";
            case '%' -> "{" + inner + "}";
            case ':', '-' -> reply.type() + text;
            default -> text;
        };
    }

    /** Appends entries from version {@code first}. Version 2, for example, has id 3-2 and n = 2. */
    void add(String stream, int first, int count) throws IOException {
        for (int version = first; version < first + count; version++) {
            send("XADD %s %s n %d".formatted(stream, idOf(version), version));
        }
        for (int version = first; version < first + count; version++) {
            assertThat(show(read())).isEqualTo(idOf(version));
        }
    }

    static String idOf(int version) {
        return (version + 1) + "-" + version;
    }

    /** The ids in a reply to XREADGROUP in RESP2. */
    static List<String> idsIn(RespReply reply) {
        assertThat(reply.isError()).as(reply.text()).isFalse();
        return reply.elements().stream()
                .flatMap(stream -> stream.elements().get(1).elements().stream())
                .map(entry -> entry.elements().getFirst().string())
                .toList();
    }

    /** Returns the id, consumer and delivery count of each pending entry of group {@code g}. */
    List<String> pending(String stream) throws IOException {
        return ask("XPENDING " + stream + " g - + 1000").elements().stream()
                .map(RespReply::elements)
                .map(row -> show(row.get(0)) + " " + show(row.get(1)) + " " + row.get(3).number())
                .toList();
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
