package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import java.math.BigDecimal;
import org.junit.jupiter.api.Test;

class ScenarioTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    private final Scenario<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> order =
            Scenario.of(OrderFixture.RULES, OrderFixture.TYPES);

    @Test
    void matchingExpectations_pass() {
        order.when(new OrderFixture.Place("c", BigDecimal.TEN)).then(PLACED);
        order.given(PLACED).when(new OrderFixture.Place("c", BigDecimal.TEN)).thenNothing();
        order.given(PLACED, new OrderFixture.Paid("p"))
                .when(new OrderFixture.Pay("q"))
                .thenRejected(IllegalStateException.class, "nothing to pay");
    }

    @Test
    void failedExpectation_reportsActualOutcome() {
        assertThatThrownBy(() -> order.given(PLACED).when(new OrderFixture.Pay("p")).thenNothing())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("but got [Paid[payment=p]]");
        assertThatThrownBy(() -> order.when(new OrderFixture.Pay("p")).then(PLACED))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("was rejected")
                .hasRootCauseMessage("nothing to pay");
        assertThatThrownBy(() ->
                        order.given(PLACED)
                                .when(new OrderFixture.Pay("p"))
                                .thenRejected(IllegalStateException.class, ""))
                .hasMessageContaining("expected that Pay[payment=p] is rejected");
    }

    @Test
    void eventTypes_missingOrDuplicateName_areRejected() {
        JacksonCodec codec = new JacksonCodec(new ObjectMapper());
        assertThatThrownBy(() -> EventTypes.of(WithoutEventName.class, codec))
                .hasMessageContaining("has no @EventName");
        assertThatThrownBy(() -> EventTypes.of(WithDuplicateName.class, codec))
                .hasMessageContaining("both have the event name A");
        assertThatThrownBy(() -> EventTypes.of(Runnable.class, codec))
                .hasMessageContaining("must be sealed");
        assertThatThrownBy(() -> OrderFixture.TYPES.upcast("OrderPlaced", 2, _ -> {}))
                .hasMessageContaining("is at version 2");
    }

    sealed interface WithoutEventName {
        record One() implements WithoutEventName {}
    }

    sealed interface WithDuplicateName {
        @EventName("A")
        record One() implements WithDuplicateName {}

        @EventName(value = "B", formerly = "A")
        record Two() implements WithDuplicateName {}
    }
}
