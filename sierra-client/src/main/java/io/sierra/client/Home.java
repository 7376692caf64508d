package io.sierra.client;

import java.util.List;
import java.util.Set;

/**
 * What a client offers to those that work over connections of their own.
 *
 * @param subscriptions that are closed with the client; thread-safe
 */
record Home(
        List<NodeAddress> nodes,
        Connector connector,
        Calls calls,
        Set<Subscription> subscriptions) {}
