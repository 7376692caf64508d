package io.sierra.cluster;

import io.sierra.consumers.subscription.SubscriptionManager;
import java.util.IdentityHashMap;

/** Gives each node of a test the subscription manager that its server would have. */
final class NodeSubscriptions implements AutoCloseable {
    private final IdentityHashMap<Node, SubscriptionManager> managers = new IdentityHashMap<>();

    SubscriptionManager of(Node node) {
        return managers.computeIfAbsent(
                node, _ -> SubscriptionManager.start(node, /* threadCount= */ 2));
    }

    @Override
    public void close() {
        managers.values().forEach(SubscriptionManager::close);
    }
}
