package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;

/** Checks proposed settings, first on their own and then against the store. */
final class ConfigValidator {
    /** Allows for the first TLS handshake and login, which take seconds on a busy machine. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final String EXACTLY_ONCE_SUPPORT = "exactly.once.support";

    private final Map<String, ConfigValue> values;

    private ConfigValidator(Map<String, String> settings) {
        values = new HashMap<>(SourceConfig.definition().validateAll(settings));
    }

    static Config validate(Map<String, String> settings) {
        ConfigValidator validator = new ConfigValidator(settings);
        if (validator.isValid()) {
            validator.collectError(() -> validator.check(new SourceConfig(settings)));
        }
        return new Config(new ArrayList<>(validator.values.values()));
    }

    private void check(SourceConfig config) {
        collectError(() -> ValueConverterCheck.run(config));
        collectError(() -> requireDeliveryGuarantee(config));
        if (isValid()) {
            probe(config);
        }
    }

    private boolean isValid() {
        return values.values().stream().allMatch(value -> value.errorMessages().isEmpty());
    }

    private void collectError(Runnable check) {
        try {
            check.run();
        } catch (InvalidSettingException e) {
            values.computeIfAbsent(e.setting(), ConfigValue::new).addErrorMessage(e.getMessage());
        }
    }

    /** By default, Connect falls back to at-least-once delivery without a warning. */
    private static void requireDeliveryGuarantee(SourceConfig config) {
        if (config.connectSetting(EXACTLY_ONCE_SUPPORT).isEmpty()) {
            throw new InvalidSettingException(
                    EXACTLY_ONCE_SUPPORT,
                    "must be set. Set exactly.once.support=required, or exactly.once.support="
                            + "requested if events may repeat after a failure.");
        }
    }

    private static void probe(SourceConfig config) {
        try (SierraClient client = ClientFactory.create(config, TIMEOUT)) {
            FeedRequestSender requests = new FeedRequestSender(client, config);
            new PermissionCheck(requests, config).run();
            requests.latest().get();
        } catch (ExecutionException e) {
            throw StoreErrorTranslator.explain(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ConnectException("The validation was interrupted", e);
        }
    }
}
