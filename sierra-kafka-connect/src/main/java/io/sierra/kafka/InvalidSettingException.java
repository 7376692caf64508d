package io.sierra.kafka;

import org.apache.kafka.common.config.ConfigException;

/**
 * Thrown if a connector setting is invalid. The message names the setting but omits its value,
 * which may contain a password.
 */
final class InvalidSettingException extends ConfigException {
    private final String setting;

    InvalidSettingException(String setting, String problem) {
        super(setting + ": " + problem);
        this.setting = setting;
    }

    String setting() {
        return setting;
    }
}
