import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Metadata;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.Scenario;
import io.sierra.client.test.TestStore;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.util.List;

/** Uses the client and its test support on Java 17. */
class Java17ClientProgram {
    sealed interface Event {
        @EventName("Counted")
        record Counted(int amount) implements Event {}
    }

    public static void main(String[] arguments) {
        EventTypes<Event> types = EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper()));
        Decider<Integer, Integer, Event> rules =
                Decider.of(
                        0,
                        (sum, amount) -> List.of(new Event.Counted(amount)),
                        (sum, event) -> sum + ((Event.Counted) event).amount());
        Scenario.of(rules, types).when(5).then(new Event.Counted(5));
        try (SierraClient client = TestStore.open()) {
            TypedEvents<Event> events = client.store(types);
            int[] seen = {0};
            try (Subscription subscription = events.follow().start(event -> seen[0]++)) {
                Appended one =
                        events.append("größe", ExpectedVersion.empty(), new Event.Counted(1));
                int sum =
                        events.handler(rules)
                                .handle("größe", 2, CommandId.of("a"), Metadata.NONE)
                                .state();
                boolean isPast = subscription.awaitPast(one, Duration.ofSeconds(20));
                System.out.println(
                        sum + " " + events.read("größe").stream().count() + " " + isPast);
            }
        }
    }
}
