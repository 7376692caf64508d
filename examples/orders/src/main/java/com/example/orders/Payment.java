package com.example.orders;

import com.example.orders.ShopEvent.PaymentAsked;
import com.example.orders.ShopEvent.PaymentExpired;
import com.example.orders.ShopEvent.PaymentReceived;
import io.sierra.client.Decider;
import io.sierra.client.Later;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;

/** The payment aggregate of an order: the amount due, and the rules for paying it. */
record Payment(BigDecimal open, boolean expired) {

    /** The time that a customer has for the first payment, and for each further part. */
    static final Duration TIME_TO_PAY = Duration.ofMinutes(30);

    /** The command to pay an amount. */
    record Pay(String reference, BigDecimal amount) {}

    static final Decider<Pay, Payment, ShopEvent> RULES =
            Decider.of(new Payment(BigDecimal.ZERO, false), Payment::decide, Payment::evolve)
                    .later(Payment::deadline);

    /** A payment cancels the stream's deadline, so a partial payment sets a new one. */
    private static Later<ShopEvent> deadline(Payment payment) {
        return payment.open().signum() == 0
                ? null
                : Later.in(TIME_TO_PAY, new PaymentExpired(payment.open()));
    }

    private static List<ShopEvent> decide(Payment payment, Pay pay) {
        if (payment.expired()) {
            throw new IllegalStateException("the order has expired");
        }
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
            return new Payment(payment.open().add(asked.amount()), false);
        }
        if (event instanceof PaymentReceived received) {
            return new Payment(payment.open().subtract(received.amount()), false);
        }
        return event instanceof PaymentExpired ? new Payment(payment.open(), true) : payment;
    }
}
