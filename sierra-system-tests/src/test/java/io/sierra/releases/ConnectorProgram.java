package io.sierra.releases;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.kafka.SierraSourceTask;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * Runs the task of the Kafka connector on the orders, and keeps its offsets as Kafka Connect would.
 * The class is also compiled against the connector of each release.
 */
final class ConnectorProgram implements SourceTaskContext, OffsetStorageReader {
    private static final String OFFSETS_FILE = "connector-offsets.json";

    private static final ObjectMapper MAPPER =
            new ObjectMapper().enable(DeserializationFeature.USE_LONG_FOR_INTS);

    private final Map<String, String> settings;

    /** The offsets, by the JSON text of their source partition. */
    private final Map<String, Map<String, Object>> offsets;

    private ConnectorProgram(String address, Map<String, Map<String, Object>> offsets) {
        this.offsets = offsets;
        this.settings =
                Map.of(
                        "name", "orders",
                        "topic", "orders",
                        "value.converter", "ByteArrayConverter",
                        "sierra.addresses", address,
                        "sierra.stream.prefixes", "order-");
    }

    /** Publishes all orders. The arguments are the address, the directory and the event count. */
    static void main(String[] arguments) throws Exception {
        ConnectorProgram program = new ConnectorProgram(arguments[0], new TreeMap<>());
        program.publish(Integer.parseInt(arguments[2]));
        MAPPER.writeValue(Path.of(arguments[1], OFFSETS_FILE).toFile(), program.offsets);
    }

    /** Continues from the offsets that {@link #main} has left, and returns the events' names. */
    static List<String> resume(String address, Path directory, int count) throws Exception {
        Map<String, Map<String, Object>> offsets =
                MAPPER.readValue(
                        directory.resolve(OFFSETS_FILE).toFile(), new TypeReference<>() {});
        return new ConnectorProgram(address, offsets).publish(count);
    }

    private List<String> publish(int count) throws Exception {
        List<String> published = new ArrayList<>();
        SierraSourceTask task = new SierraSourceTask();
        task.initialize(this);
        task.start(settings);
        try {
            Await.until(
                    "the connector has published " + count + " events",
                    () -> {
                        task.poll().forEach(record -> published.add(commit(record)));
                        return published.size() >= count;
                    });
        } finally {
            task.stop();
        }
        return published;
    }

    /** Stores the offset of a record, and returns the name of its event. */
    private String commit(SourceRecord record) {
        offsets.put(keyOf(record.sourcePartition()), new TreeMap<>(record.sourceOffset()));
        return record.key() + "@" + record.headers().lastWithName("sierra.stream_version").value();
    }

    @Override
    public Map<String, String> configs() {
        return settings;
    }

    @Override
    public OffsetStorageReader offsetStorageReader() {
        return this;
    }

    @Override
    public PluginMetrics pluginMetrics() {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
        return offsets.get(keyOf(partition));
    }

    @Override
    public <T> Map<Map<String, T>, Map<String, Object>> offsets(
            Collection<Map<String, T>> partitions) {
        Map<Map<String, T>, Map<String, Object>> found = new HashMap<>();
        partitions.forEach(partition -> found.put(partition, offset(partition)));
        return found;
    }

    private static String keyOf(Map<String, ?> partition) {
        return MAPPER.valueToTree(partition).toString();
    }
}
