package io.sierra.kafka;

import org.apache.kafka.common.config.ConfigException;

/** Names the setting at fault. The message omits the value, which may contain a password. */
final class InvalidSettingException extends ConfigException {
    private static final long serialVersionUID = 1L;

    private final String setting;

    InvalidSettingException(String setting, String problem) {
        super(setting + ": " + problem);
        this.setting = setting;
    }

    String setting() {
        return setting;
    }
}
