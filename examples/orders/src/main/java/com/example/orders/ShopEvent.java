package com.example.orders;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import java.math.BigDecimal;

/** The events of the shop. */
sealed interface ShopEvent {

    EventTypes<ShopEvent> TYPES =
            EventTypes.of(ShopEvent.class, new JacksonCodec(new ObjectMapper()));

    @EventName("OrderPlaced")
    record OrderPlaced(String customer, BigDecimal total) implements ShopEvent {}

    @EventName("PaymentAsked")
    record PaymentAsked(BigDecimal amount) implements ShopEvent {}

    @EventName("PaymentReceived")
    record PaymentReceived(String reference, BigDecimal amount) implements ShopEvent {}

    @EventName("PaymentExpired")
    record PaymentExpired(BigDecimal unpaid) implements ShopEvent {}
}
