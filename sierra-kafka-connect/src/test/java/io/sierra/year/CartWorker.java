package io.sierra.year;

import io.sierra.client.CommandId;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.year.CartTotals.Line;
import java.io.IOException;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A consumer group of the Java client whose handler deletes a cart at its checkout. */
final class CartWorker {
    private final ErasedAddresses erased;
    private final Set<Line> handled = ConcurrentHashMap.newKeySet();
    private int generation;

    CartWorker(ErasedAddresses erased) {
        this.erased = erased;
    }

    Subscription start(SierraClient client) {
        return client.store(CartEvent.TYPES)
                .workers(group())
                .streamsWithPrefix(CartEvent.PREFIX)
                .forEach(stored -> {
                    Line line = Line.of(stored);
                    erased.onDelivered("the worker", line);
                    if (stored.event() instanceof CartEvent.CheckedOut) {
                        client.trimAll(stored.stream(), CommandId.causedBy("checkout", stored));
                    }
                    handled.add(line);
                });
    }

    private String group() {
        return "checkout-" + generation;
    }

    /** Replaces the group with one that starts at the first event. The worker must be stopped. */
    void rebuild(Connection store) throws IOException {
        store.call("EGROUP " + group() + " DELETE");
        generation++;
    }

    boolean hasHandled(Collection<Line> lines) {
        return handled.containsAll(lines);
    }

    void forgetHandled() {
        handled.clear();
    }
}
