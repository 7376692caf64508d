package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.CommandDispatcher;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The open subscriptions of all clients of a server, by id. Thread-safe. */
public final class SubscriptionRegistry {
    private final Map<UUID, ClientSubscription> subscriptions = new ConcurrentHashMap<>();

    private SubscriptionRegistry() {}

    /** Returns the registry of the server that a client is connected to. */
    public static SubscriptionRegistry of(CommandDispatcher client) {
        return client.commands().sharedState(SubscriptionRegistry.class, SubscriptionRegistry::new);
    }

    public Stream<ClientSubscription> all() {
        return subscriptions.values().stream();
    }

    @Nullable ClientSubscription get(UUID id) {
        return subscriptions.get(id);
    }

    void add(ClientSubscription subscription) {
        subscriptions.put(subscription.id(), subscription);
    }

    void remove(ClientSubscription subscription) {
        subscriptions.remove(subscription.id());
    }
}
