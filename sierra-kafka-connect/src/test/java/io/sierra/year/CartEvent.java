package io.sierra.year;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;

/** The events of a cart, with the fields of {@link ShopModel#payloadOf}. */
sealed interface CartEvent {
    String PREFIX = "cart-";
    EventTypes<CartEvent> TYPES =
            EventTypes.of(CartEvent.class, new JacksonCodec(new ObjectMapper()));

    @EventName("AddressEntered")
    record AddressEntered(String stream, long version, String note) implements CartEvent {}

    @EventName("ItemAdded")
    record ItemAdded(String stream, long version, String note) implements CartEvent {}

    @EventName("CheckedOut")
    record CheckedOut(String stream, long version, String note) implements CartEvent {}
}
