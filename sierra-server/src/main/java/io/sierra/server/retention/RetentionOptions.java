package io.sierra.server.retention;

import java.time.Duration;

/**
 * Settings of the retention tasks.
 *
 * @param isEnabled true to enable the store feature {@code expired} before any policy is set
 * @param pause the interval between checks for work
 */
public record RetentionOptions(boolean isEnabled, Duration pause) {
    public static final RetentionOptions DEFAULT =
            new RetentionOptions(/* isEnabled= */ false, Duration.ofSeconds(1));

    public RetentionOptions withEnabled(boolean enabled) {
        return new RetentionOptions(enabled, pause);
    }
}
