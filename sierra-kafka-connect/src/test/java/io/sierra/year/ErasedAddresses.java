package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Notices when a consumer receives a cart's address after its erasure. Thread-safe. */
final class ErasedAddresses {
    private final Set<String> carts = ConcurrentHashMap.newKeySet();
    private final Queue<String> leaks = new ConcurrentLinkedQueue<>();

    void add(String cart) {
        carts.add(cart);
    }

    void onDelivered(String consumer, CartTotals.Line line) {
        if (line.name().equals("AddressEntered") && carts.contains(line.cart())) {
            leaks.add(consumer + " has received " + line);
        }
    }

    void verify() {
        assertThat(leaks).as("deliveries of erased addresses").isEmpty();
    }
}
