package com.example.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.example.orders.Payment.Pay;
import com.example.orders.ShopEvent.OrderPlaced;
import com.example.orders.ShopEvent.PaymentAsked;
import com.example.orders.ShopEvent.PaymentExpired;
import com.example.orders.ShopEvent.PaymentReceived;
import io.sierra.client.CommandId;
import io.sierra.client.SierraClient;
import io.sierra.client.test.Scenario;
import io.sierra.client.test.TestStore;
import java.math.BigDecimal;
import org.junit.jupiter.api.Test;

class PaymentTest {
    private static final BigDecimal TEN = BigDecimal.TEN;

    private final Scenario<Pay, Payment, ShopEvent> payment =
            Scenario.of(Payment.RULES, ShopEvent.TYPES);

    @Test
    void paymentAboveOpenAmount_isRejected() {
        payment.given(new PaymentAsked(TEN))
                .when(new Pay("p-1", TEN))
                .then(new PaymentReceived("p-1", TEN));
        payment.given(new PaymentAsked(TEN), new PaymentReceived("p-1", TEN))
                .when(new Pay("p-2", TEN))
                .thenRejected(IllegalStateException.class, "only 0 is left to pay");
    }

    @Test
    void partialPayment_setsANewDeadline() {
        payment.given(new PaymentAsked(TEN))
                .when(new Pay("p-1", BigDecimal.ONE))
                .thenLater(Payment.TIME_TO_PAY, new PaymentExpired(BigDecimal.valueOf(9)));
    }

    @Test
    void unpaidOrder_expires() {
        try (SierraClient client = TestStore.open()) {
            Orders orders = new Orders(client);
            orders.place("18", new OrderPlaced("c-9", TEN), CommandId.of("place"));
            TestStore.advance(client, Payment.TIME_TO_PAY);
            Exception rejection =
                    assertThrows(
                            IllegalStateException.class,
                            () -> orders.pay("18", new Pay("p-1", TEN), CommandId.of("pay")));
            assertEquals("the order has expired", rejection.getMessage());
        }
    }

    @Test
    void sameRequestTwice_paysOnce() {
        try (SierraClient client = TestStore.open()) { // an in-memory store
            Orders orders = new Orders(client);
            orders.place("größe-17", new OrderPlaced("c-9", TEN), CommandId.of("place"));
            for (int i = 0; i < 2; i++) {
                Pay pay = new Pay("p-1", BigDecimal.ONE);
                Payment left = orders.pay("größe-17", pay, CommandId.of("pay"));
                assertEquals(new Payment(BigDecimal.valueOf(9), false), left);
            }
        }
    }
}
