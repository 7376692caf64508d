package io.sierra.server.retention;

import java.time.Duration;

/**
 * Settings of the work for rules.
 *
 * @param isEnabled whether the store gets the feature {@code expired} without a client's command
 * @param pause between two looks for work
 */
public record RetentionOptions(boolean isEnabled, Duration pause) {
    public static final RetentionOptions DEFAULT =
            new RetentionOptions(/* isEnabled= */ false, Duration.ofSeconds(1));

    public RetentionOptions withEnabled(boolean enabled) {
        return new RetentionOptions(enabled, pause);
    }
}
