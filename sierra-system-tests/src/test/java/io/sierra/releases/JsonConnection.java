package io.sierra.releases;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A RESP3 connection that returns replies as JSON, which an archive can store. Each character of a
 * text stands for one byte, so binary payloads survive.
 */
final class JsonConnection implements AutoCloseable {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Pattern TEMPORARY_ERROR = Pattern.compile("TRYAGAIN|CLUSTERDOWN|LOADING");
    private static final int TIMEOUT_SECONDS = 60;
    private static final int RETRY_MILLIS = 50;

    private final RespConnection connection;

    JsonConnection(InetSocketAddress server) throws Exception {
        this(server, new Object[] {"HELLO", "3"});
    }

    JsonConnection(InetSocketAddress server, String user, String password) throws Exception {
        this(server, new Object[] {"HELLO", "3", "AUTH", user, password});
    }

    private JsonConnection(InetSocketAddress server, Object[] hello) throws Exception {
        Socket socket = new Socket(server.getAddress(), server.getPort());
        socket.setSoTimeout(TIMEOUT_SECONDS * 1000);
        connection = new RespConnection(socket, /* secured= */ socket);
        try {
            call(hello);
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    /** Returns the reply to a command. Retries temporary errors, and throws on other errors. */
    JsonNode call(Object... words) throws Exception {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (true) {
            RespValue reply = send(words);
            if (!(reply instanceof RespValue.Failed(String error))) {
                return toJson(reply);
            }
            if (!TEMPORARY_ERROR.matcher(error).lookingAt() || deadline.isExpired()) {
                throw new IOException(error + ", in reply to " + Arrays.toString(words));
            }
            Thread.sleep(RETRY_MILLIS);
        }
    }

    /** Waits until the server accepts a command that needs the agreement of all nodes. */
    void callOnceEnabled(Object... words) throws Exception {
        Await.until(
                "the server accepts " + Arrays.toString(words),
                () -> !(send(words) instanceof RespValue.Failed));
    }

    /** Returns the next event of a subscription: its kind, subscription id, cursor and event. */
    JsonNode nextMessage() throws IOException {
        while (true) {
            JsonNode push = toJson(connection.reader().read());
            if (push.path(0).asText().equals("message")) {
                return push;
            }
        }
    }

    @Override
    public void close() {
        connection.close();
    }

    private RespValue send(Object... words) throws IOException {
        connection.write(List.of(words));
        connection.flush();
        while (true) {
            RespValue reply = connection.reader().read();
            if (!(reply instanceof RespValue.Push)) {
                return reply;
            }
        }
    }

    private static JsonNode toJson(RespValue value) {
        return switch (value) {
            case RespValue.Text text -> JSON.textNode(new String(text.bytes(), ISO_8859_1));
            case RespValue.Int number -> JSON.numberNode(number.value());
            case RespValue.Bool flag -> JSON.booleanNode(flag.value());
            case RespValue.Null _ -> JSON.nullNode();
            case RespValue.Failed failure -> JSON.textNode(failure.message());
            case RespValue.Array array -> toJson(array.elements());
            case RespValue.Push push -> toJson(push.elements());
            case RespValue.Dictionary map -> {
                ObjectNode object = JSON.objectNode();
                map.entries().forEach((key, entry) -> object.set(key, toJson(entry)));
                yield object;
            }
        };
    }

    private static JsonNode toJson(List<RespValue> elements) {
        return JSON.arrayNode().addAll(elements.stream().map(JsonConnection::toJson).toList());
    }
}
