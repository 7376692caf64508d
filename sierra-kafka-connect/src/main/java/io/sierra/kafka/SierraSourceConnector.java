package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the events of a store to Kafka, with one task. See docs/operate/kafka.md. */
public final class SierraSourceConnector extends SourceConnector {
    static final String VERSION =
            Objects.requireNonNullElse(
                    SierraSourceConnector.class.getPackage().getImplementationVersion(), "unknown");

    private static final Logger LOG = LoggerFactory.getLogger(SierraSourceConnector.class);
    private static final Duration RESET_TIMEOUT = Duration.ofSeconds(10);

    private Map<String, String> settings = Map.of();

    @Override
    public String version() {
        return VERSION;
    }

    @Override
    public ConfigDef config() {
        return SourceConfig.definition();
    }

    @Override
    public Config validate(Map<String, String> proposed) {
        return ConfigValidator.validate(proposed);
    }

    @Override
    public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> proposed) {
        return ExactlyOnceSupport.SUPPORTED;
    }

    @Override
    public void start(Map<String, String> newSettings) {
        settings = new HashMap<>(newSettings);
    }

    @Override
    public Class<? extends Task> taskClass() {
        return SierraSourceTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int maxTasks) {
        return List.of(settings);
    }

    @Override
    public boolean alterOffsets(
            Map<String, String> current, Map<Map<String, ?>, Map<String, ?>> offsets) {
        offsets.forEach((partition, offset) -> {
            if (offset != null) { // null resets the partition
                var unused = StoredOffset.parse(partition, offset);
            }
        });
        if (offsets.values().stream().allMatch(Objects::isNull)) {
            resetStart(current);
        }
        return true;
    }

    /** A failure does not prevent the reset, because an earlier start omits no event. */
    private static void resetStart(Map<String, String> settings) {
        try {
            SourceConfig config = new SourceConfig(settings);
            try (SierraClient client = ClientFactory.create(config, RESET_TIMEOUT)) {
                new StoredStart(client, config, LOG::warn).reset();
            }
        } catch (CompletionException | KafkaException e) {
            LOG.warn(
                    "Connector '{}' keeps its first start: {}",
                    settings.get("name"),
                    e.getMessage());
        }
    }

    @Override
    public void stop() {}
}
