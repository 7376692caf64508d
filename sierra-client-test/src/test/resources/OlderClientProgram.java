import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.CommandHandler;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.SierraClient;
import io.sierra.client.SierraException;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reports how a client that predates trimming behaves on trimmed streams. */
public final class OlderClientProgram implements Function<String, Map<String, String>> {
    public sealed interface Event {}

    @EventName("Counted")
    public record Counted(int by) implements Event {}

    public record Count(int events) {}

    private static final Event ONE = new Counted(1);
    private static final Decider<String, Count, Event> RULES =
            Decider.of(
                    new Count(0),
                    (count, command) -> List.of(ONE),
                    (count, event) -> new Count(count.events() + 1));

    private final Map<String, String> seen = new LinkedHashMap<>();

    @Override
    public Map<String, String> apply(String node) {
        try (SierraClient client = SierraClient.builder().nodes(node).connect();
                SierraClient shortTimeout =
                        SierraClient.builder()
                                .nodes(node)
                                .patience(Duration.ofSeconds(2))
                                .connect()) {
            var types = EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper()));
            TypedEvents<Event> events = client.store(types);
            CommandHandler<String, Count, Event> remembering = events.handler(RULES);
            for (String stream : List.of("trimmed", "remembered", "deleted")) {
                events.append(stream, ExpectedVersion.empty(), List.of(ONE, ONE, ONE, ONE, ONE));
            }
            remembering.state("remembered");
            client.command("ETRIM", "trimmed", "KEEP", 2).join();
            client.command("ETRIM", "remembered", "ALL").join();
            client.command("ETRIM", "deleted", "ALL").join();

            note("read", () -> events.read("trimmed").stream().map(e -> e.version()).toList());
            CompletableFuture<Long> first = new CompletableFuture<>();
            var following =
                    events.follow().stream("trimmed", 0).start(e -> first.complete(e.version()));
            note("follow", first::join);
            following.close();
            note("trimmed", () -> events.handler(RULES).handle("trimmed", "count").state());
            note("remembered", () -> remembering.handle("remembered", "count").state());
            note(
                    "two events",
                    () -> events.append("deleted", ExpectedVersion.empty(), List.of(ONE, ONE)));
            // Only this call waits for its timeout.
            note(
                    "deleted",
                    () ->
                            shortTimeout
                                    .store(types)
                                    .handler(RULES)
                                    .handle("deleted", "count")
                                    .state());
            note("used again", () -> events.handler(RULES).state("deleted"));
        }
        return seen;
    }

    private void note(String what, Supplier<Object> result) {
        try {
            seen.put(what, result.get().toString());
        } catch (SierraException e) {
            seen.put(what, e.getClass().getSimpleName());
        }
    }
}
