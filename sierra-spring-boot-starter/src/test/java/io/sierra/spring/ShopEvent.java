package io.sierra.spring;

import io.sierra.client.EventName;

sealed interface ShopEvent {
    @EventName("OrderPlaced")
    record Placed(String customerName, int cents) implements ShopEvent {}

    @EventName("OrderPaid")
    record Paid() implements ShopEvent {}
}
