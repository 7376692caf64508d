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
 * @param username User to log in as, if there is a password.
 * @param password Password of the user. Without one there is no login.
 * @param sslBundle Name of the SSL bundle for connections by TLS.
 * @param patience How long a call is repeated while no node answers.
 * @param lazy Whether the application starts while the store is away.
 * @param processors Settings of projections and reactions.
 */
@ConfigurationProperties("sierra")
public record SierraProperties(
        @DefaultValue("localhost:9090") List<String> nodes,
        @DefaultValue("default") String username,
        @Nullable String password,
        @Nullable String sslBundle,
        @DefaultValue("15s") @DurationUnit(ChronoUnit.SECONDS) Duration patience,
        @DefaultValue("true") boolean lazy,
        @DefaultValue Processing processors) {

    /**
     * Settings of projections and reactions.
     *
     * @param enabled Whether this instance runs them.
     * @param retries How often an event is tried again before it is parked.
     * @param retryPause Pause before the first retry. It doubles with each further one.
     * @param timeLimit Longest statement or pause in a transaction, which is then repeated with
     *     more time.
     * @param reactionsWithoutDatabase Whether reactions keep their positions in the event store.
     *     Instances cannot share their work then.
     */
    public record Processing(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("5") int retries,
            @DefaultValue("1s") @DurationUnit(ChronoUnit.SECONDS) Duration retryPause,
            @DefaultValue("30s") @DurationUnit(ChronoUnit.SECONDS) Duration timeLimit,
            @DefaultValue("false") boolean reactionsWithoutDatabase) {}

    /** Leaves the password out. */
    @Override
    public String toString() {
        return "sierra.nodes=" + nodes;
    }
}
