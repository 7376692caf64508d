package io.sierra.client.test;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import java.math.BigDecimal;
import java.util.List;

/** An order aggregate for tests. */
final class OrderFixture {
    static final EventTypes<Event> TYPES =
            EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper()))
                    .upcast("OrderPlaced", 1, json -> json.put("currency", "EUR"));

    static final Decider<Command, State, Event> RULES =
            Decider.of(new State(BigDecimal.ZERO, 0), OrderFixture::decide, OrderFixture::evolve);

    private OrderFixture() {}

    sealed interface Event {}

    @EventName(value = "OrderPlaced", version = 2)
    record Placed(String customer, BigDecimal total, String currency) implements Event {}

    @EventName(value = "OrderPaid", formerly = "OrderSettled")
    record Paid(String payment) implements Event {}

    record State(BigDecimal open, int events) {}

    sealed interface Command {}

    record Place(String customer, BigDecimal total) implements Command {}

    record Pay(String payment) implements Command {}

    /** Adds a line to the order, whatever the open amount is. */
    record Add(BigDecimal amount) implements Command {}

    private static List<Event> decide(State order, Command command) {
        return switch (command) {
            case Place _ when order.events() > 0 -> List.of();
            case Place(String customer, BigDecimal total) ->
                    List.of(new Placed(customer, total, "EUR"));
            case Pay _ when order.open().signum() == 0 ->
                    throw new IllegalStateException("nothing to pay");
            case Pay(String payment) -> List.of(new Paid(payment));
            case Add(BigDecimal amount) -> List.of(new Placed("more", amount, "EUR"));
        };
    }

    private static State evolve(State order, Event event) {
        return switch (event) {
            case Placed placed -> new State(order.open().add(placed.total()), order.events() + 1);
            case Paid _ -> new State(BigDecimal.ZERO, order.events() + 1);
        };
    }
}
