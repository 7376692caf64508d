package io.sierra.conformance;

import io.sierra.client.EventName;
import org.jspecify.annotations.Nullable;

/** The events that the cases use. */
public sealed interface Event {
    /** Returns the payload's only field. */
    default @Nullable Object value() {
        return null;
    }

    @EventName("Added")
    record Added(@Nullable Object value) implements Event {}

    @EventName("Paid")
    record Paid(@Nullable Object value) implements Event {}

    @EventName(value = "Priced", version = 2)
    record Priced(@Nullable Object value) implements Event {}

    @EventName("Closed")
    record Closed() implements Event {}
}
