package com.example.orders;

import com.example.orders.ShopEvent.PaymentAsked;
import com.example.orders.ShopEvent.PaymentReceived;
import io.sierra.client.Decider;
import java.math.BigDecimal;
import java.util.List;

/** The payment aggregate of an order: the amount due, and the rules for paying it. */
record Payment(BigDecimal open) {

    /** The command to pay an amount. */
    record Pay(String reference, BigDecimal amount) {}

    static final Decider<Pay, Payment, ShopEvent> RULES =
            Decider.of(new Payment(BigDecimal.ZERO), Payment::decide, Payment::evolve);

    private static List<ShopEvent> decide(Payment payment, Pay pay) {
        if (pay.amount().signum() <= 0) {
            throw new IllegalArgumentException("an amount is more than 0, not " + pay.amount());
        }
        if (pay.amount().compareTo(payment.open()) > 0) {
            throw new IllegalStateException("only " + payment.open() + " is left to pay");
        }
        return List.of(new PaymentReceived(pay.reference(), pay.amount()));
    }

    private static Payment evolve(Payment payment, ShopEvent event) {
        if (event instanceof PaymentAsked asked) {
            return new Payment(payment.open().add(asked.amount()));
        }
        if (event instanceof PaymentReceived received) {
            return new Payment(payment.open().subtract(received.amount()));
        }
        return payment;
    }
}
