package io.sierra.spring;

import io.sierra.client.SierraClient;
import io.sierra.client.Subscription.Status;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports down if no node responds, a processor has ended, or the store has diverged from a
 * consumer. A waiting processor counts as up.
 */
record SierraHealthIndicator(SierraClient client, Processors processors)
        implements HealthIndicator {
    private static final int TIMEOUT_SECONDS = 2;

    @Override
    public Health health() {
        var states = processors.states();
        Health.Builder health = Health.up().withDetail("processors", states);
        health.withDetail(
                "catchingUp",
                states.entrySet().stream()
                        .filter(entry -> entry.getValue().status() != Status.ENDED)
                        .map(Map.Entry::getKey)
                        .filter(name -> !processors.hasCaughtUp(name))
                        .toList());
        if (states.values().stream().anyMatch(state -> state.status() == Status.ENDED)) {
            health.down();
        }
        Map<String, String> snapshotFailures = client.snapshotFailures();
        if (!snapshotFailures.isEmpty()) {
            health.withDetail("snapshotFailures", snapshotFailures); // commands still succeed
        }
        client.divergence()
                .ifPresent(failure ->
                        health.down().withDetail("diverged", String.valueOf(failure.getMessage())));
        try {
            client.command("PING").get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            health.down().withDetail("error", String.valueOf(e.getCause()));
        } catch (TimeoutException e) {
            health.down().withDetail("error", "no node is reachable");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            health.unknown();
        }
        return health.build();
    }
}
