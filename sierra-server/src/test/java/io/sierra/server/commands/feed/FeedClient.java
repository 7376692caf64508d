package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A connection that sends UTF-8 commands and parses the JSON pages of EFEED. */
final class FeedClient implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final RespClient connection;

    record Page(List<JsonNode> events, String token, boolean isCaughtUp, boolean isExpired) {
        List<String> names() {
            return events.stream().map(event -> event.get("event_name").asText()).toList();
        }

        List<String> streams() {
            return events.stream().map(event -> event.get("stream_id").asText()).toList();
        }
    }

    FeedClient(RespClient connection) throws IOException {
        this.connection = connection;
        connection.call("HELLO", "3");
    }

    /** Sends a command; each value is converted to one argument. */
    void send(Object... words) throws IOException {
        connection.send(
                Stream.of(words)
                        .map(word ->
                                word instanceof byte[] bytes
                                        ? bytes
                                        : word.toString().getBytes(UTF_8))
                        .map(bytes -> new String(bytes, ISO_8859_1))
                        .toArray(String[]::new));
    }

    RespReply receive() throws IOException {
        return RespReply.read(connection);
    }

    RespReply call(Object... words) throws IOException {
        send(words);
        return receive();
    }

    /** Runs a command that must succeed. */
    RespReply run(Object... words) throws IOException {
        RespReply reply = call(words);
        assertThat(reply.isError()).as("%s", reply).isFalse();
        return reply;
    }

    /** Runs a command that must fail, and returns the error. */
    String error(Object... words) throws IOException {
        RespReply reply = call(words);
        assertThat(reply.isError()).as("%s", reply).isTrue();
        return reply.text();
    }

    void append(String stream, String... names) throws IOException {
        for (String name : names) {
            run("EAPPEND", stream, name);
        }
    }

    void sendPoll(String token, Object... options) throws IOException {
        send(
                Stream.concat(
                                Stream.of("EFEED", "AFTER", token, "FORMAT", "JSON"),
                                Stream.of(options))
                        .toArray());
    }

    Page poll(String token, Object... options) throws IOException {
        sendPoll(token, options);
        return pageOf(receive());
    }

    /** Polls until the feed has caught up, and returns all events with the last token. */
    Page drain(String token, Object... options) throws IOException {
        List<JsonNode> events = new ArrayList<>();
        boolean isExpired = false;
        Page page = new Page(List.of(), token, false, false);
        while (!page.isCaughtUp()) {
            page = poll(page.token(), options);
            events.addAll(page.events());
            isExpired |= page.isExpired();
        }
        return new Page(events, page.token(), true, isExpired);
    }

    static Page pageOf(RespReply reply) throws IOException {
        assertThat(reply.isError()).as("%s", reply).isFalse();
        JsonNode page = MAPPER.readTree(reply.text().getBytes(ISO_8859_1));
        return new Page(
                page.get("events").valueStream().toList(),
                page.get("token").asText(),
                page.get("caught_up").booleanValue(),
                page.get("expired").booleanValue());
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
