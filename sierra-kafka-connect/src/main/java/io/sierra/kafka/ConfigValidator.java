package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;

/** Checks proposed settings, first on their own and then against the store. */
final class ConfigValidator {
    /** Allows for the first TLS handshake and login, which take seconds on a busy machine. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private ConfigValidator() {}

    static Config validate(Map<String, String> settings) {
        Map<String, ConfigValue> values =
                new HashMap<>(SourceConfig.definition().validateAll(settings));
        if (values.values().stream().allMatch(value -> value.errorMessages().isEmpty())) {
            try {
                SourceConfig config = new SourceConfig(settings);
                ValueConverterCheck.validate(config);
                probe(config);
            } catch (InvalidSettingException e) {
                values.computeIfAbsent(e.setting(), ConfigValue::new)
                        .addErrorMessage(e.getMessage());
            }
        }
        return new Config(new ArrayList<>(values.values()));
    }

    private static void probe(SourceConfig config) {
        try (SierraClient client = ClientFactory.create(config, TIMEOUT)) {
            var unused = new FeedRequestSender(client, config).latest().join();
        } catch (CompletionException e) {
            throw StoreErrorTranslator.explain(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
