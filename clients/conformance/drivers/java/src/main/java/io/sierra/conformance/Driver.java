package io.sierra.conformance;

import static io.sierra.conformance.Messages.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.ConflictException;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.JacksonCodec;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Answers each line of the standard input on a thread of its own. */
public final class Driver {
    /** Java has one exception for both errors, and in these operations it means Trimmed. */
    private static final Set<String> STREAM_READS = Set.of("read", "fold", "execute");

    private final PrintStream output = new PrintStream(System.out, true, UTF_8);

    /** The clients by name. The default client has the empty name. */
    private final Map<String, Connection> connections = new ConcurrentHashMap<>();

    private record Connection(SierraClient client, TypedEvents<Event> events) {
        Connection(SierraClient client) {
            this(
                    client,
                    client.store(
                            EventTypes.of(Event.class, new JacksonCodec(JSON))
                                    .upcast("Priced", 1, fields -> fields.put("value", "upcast"))));
        }
    }

    private Driver(SierraClient client) {
        connections.put("", new Connection(client));
    }

    public static void main(String[] arguments) throws IOException {
        String address = URI.create(arguments[0]).getAuthority();
        try (SierraClient client = SierraClient.builder().nodes(address).connect()) {
            Driver driver = new Driver(client);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                JsonNode request = JSON.readTree(line);
                Thread.ofPlatform().daemon().start(() -> driver.serve(request));
            }
        }
    }

    /** The result also holds what the operation has seen before an error. */
    private void serve(JsonNode request) {
        String operation = request.get("operation").asText();
        ObjectNode result = JSON.createObjectNode().set("id", request.get("id"));
        try {
            perform(operation, request, result);
        } catch (RuntimeException e) {
            result.put("error", kindOf(e, operation)).put("message", e.getMessage());
        }
        output.println(result);
    }

    private void perform(String operation, JsonNode request, ObjectNode result) {
        String name = request.path("client").asText();
        if (operation.equals("connect")) {
            connections.put(name, new Connection(connect(request)));
            return;
        }
        Connection connection = Objects.requireNonNull(connections.get(name), name);
        SierraClient client = connection.client();
        TypedEvents<Event> events = connection.events();
        StreamOperations streams = new StreamOperations(client, events, request, result);
        ConsumerOperations consumers = new ConsumerOperations(client, events, request, result);
        switch (operation) {
            case "append" -> streams.append();
            case "read" -> streams.read();
            case "erase" -> streams.erase();
            case "fold" -> streams.fold();
            case "execute" -> streams.execute();
            case "handle" -> streams.handle();
            case "trimToSnapshots" -> streams.trimToSnapshots();
            case "follow" -> consumers.follow();
            case "work" -> consumers.work();
            case "project" -> consumers.project();
            case "reset" -> consumers.reset();
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        }
    }

    private static SierraClient connect(JsonNode request) {
        return SierraClient.builder()
                .nodes(JSON.convertValue(request.get("addresses"), String[].class))
                .timeout(Duration.ofMillis(request.get("timeoutMillis").asLong()))
                .connect();
    }

    private static String kindOf(RuntimeException error, String operation) {
        return switch (error) {
            case ConflictException _ -> "WrongVersion";
            case ExpiredEventsException _ ->
                    STREAM_READS.contains(operation) ? "Trimmed" : "Expired";
            default -> error.getClass().getSimpleName().replace("Exception", "");
        };
    }
}
