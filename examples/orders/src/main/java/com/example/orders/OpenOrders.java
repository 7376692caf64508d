package com.example.orders;

import com.example.orders.ShopEvent.OrderPlaced;
import com.example.orders.ShopEvent.PaymentExpired;
import com.example.orders.ShopEvent.PaymentReceived;
import io.sierra.client.Recorded;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.Map;

/** An in-memory read model of each order's unpaid amount for the live page, rebuilt at startup. */
final class OpenOrders {
    private final Map<String, BigDecimal> open = new LinkedHashMap<>();
    private long changes;

    /** Applies an event. Events arrive one at a time, in time order. */
    synchronized void on(Recorded<ShopEvent> stored) {
        String stream = stored.stream();
        String number = stream.substring(stream.indexOf('{') + 1, stream.indexOf('}'));
        if (stored.event() instanceof OrderPlaced placed) {
            open.put(number, placed.total());
        } else if (stored.event() instanceof PaymentReceived received) {
            open.merge(number, received.amount(), BigDecimal::subtract);
        } else if (stored.event() instanceof PaymentExpired) {
            open.remove(number);
        }
        changes++;
        notifyAll();
    }

    /** Waits until the change count exceeds {@code seen}, and returns the open amounts. */
    synchronized Snapshot after(long seen) throws InterruptedException {
        while (changes <= seen) {
            wait();
        }
        return new Snapshot(changes, Map.copyOf(open));
    }

    record Snapshot(long changes, Map<String, BigDecimal> open) {}
}
