package io.sierra.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * Settings of the client.
 *
 * @param nodes Addresses of the nodes, as host:port.
 * @param username User name to authenticate with. Ignored if no password is set.
 * @param password Password of the user. If it is not set, the client does not authenticate.
 * @param sslBundle Name of the SSL bundle to use for TLS connections.
 * @param timeout Timeout of a call, including retries while no node is reachable.
 * @param lazy Whether the application can start while SierraDB is unavailable.
 * @param processors Settings of projections and reactions.
 */
@ConfigurationProperties("sierra")
public record SierraProperties(
        @DefaultValue("localhost:9090") List<String> nodes,
        @DefaultValue("default") String username,
        @Nullable String password,
        @Nullable String sslBundle,
        @DefaultValue("15s") @DurationUnit(ChronoUnit.SECONDS) Duration timeout,
        @DefaultValue("true") boolean lazy,
        @DefaultValue Processing processors) {
    /**
     * Settings of projections and reactions.
     *
     * @param enabled Whether this instance runs projections and reactions.
     * @param retries Number of times a failed event is retried before it is parked.
     * @param retryPause Pause before the first retry. The pause doubles with each retry.
     * @param timeLimit Timeout for a statement or an idle period in a transaction. A transaction
     *     that times out is retried with a longer timeout.
     * @param reactionsWithoutDatabase Whether reactions store their checkpoints in SierraDB instead
     *     of a database. If so, the work cannot be shared among instances.
     */
    public record Processing(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("5") int retries,
            @DefaultValue("1s") @DurationUnit(ChronoUnit.SECONDS) Duration retryPause,
            @DefaultValue("30s") @DurationUnit(ChronoUnit.SECONDS) Duration timeLimit,
            @DefaultValue("false") boolean reactionsWithoutDatabase) {}

    /** Returns the settings as text, without the password. */
    @Override
    public String toString() {
        return "sierra.nodes=" + nodes;
    }
}
