package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.kafka.SierraSourceConnector;
import io.sierra.kafka.SierraSourceTask;
import io.sierra.year.CartTotals.Line;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * Runs the task of the Kafka connector as an exactly-once worker would, and derives {@link
 * CartTotals} from the records.
 */
final class CartTopic implements SourceTaskContext, OffsetStorageReader {
    private static final String DELETIONS_TOPIC = "deletions";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ErasedAddresses erased;
    private final Map<Map<String, ?>, Map<String, Object>> offsets = new HashMap<>();
    private final Set<Line> lines = new HashSet<>();
    private long soldItems;
    private Map<String, String> settings = Map.of();
    private @Nullable SierraSourceTask task;

    CartTopic(ErasedAddresses erased) {
        this.erased = erased;
    }

    private static Map<String, String> settingsFor(String address) {
        return Map.ofEntries(
                Map.entry("name", "carts"),
                Map.entry("topic", "carts"),
                Map.entry("deletions.topic", DELETIONS_TOPIC),
                Map.entry("value.converter", "ByteArrayConverter"),
                Map.entry("exactly.once.support", "required"),
                Map.entry("sierra.addresses", address),
                Map.entry("sierra.stream.prefixes", CartEvent.PREFIX));
    }

    void start(String address) {
        settings = settingsFor(address);
        task = new SierraSourceTask();
        task.initialize(this);
        task.start(settings);
    }

    void stop() {
        if (task != null) {
            task.stop();
            task = null;
        }
    }

    /** Resets the offsets, and empties the topics. The task must be stopped. */
    void rebuild(String address) {
        assertThat(new SierraSourceConnector().alterOffsets(settingsFor(address), Map.of()))
                .isTrue();
        offsets.clear();
        lines.clear();
        soldItems = 0;
    }

    void poll() throws IOException, InterruptedException {
        SierraSourceTask running = Objects.requireNonNull(task);
        for (SourceRecord record : running.poll()) {
            if (record.topic().equals(DELETIONS_TOPIC)) {
                delete(record);
            } else if (!headerOf(record, "sierra.event_name").equals("$erased")) {
                add(record);
            }
            offsets.put(record.sourcePartition(), new HashMap<>(record.sourceOffset()));
            running.commitRecord(record, /* metadata= */ null);
        }
    }

    private void add(SourceRecord record) {
        Line line =
                new Line(
                        record.key().toString(),
                        Long.parseLong(headerOf(record, "sierra.stream_version")),
                        headerOf(record, "sierra.event_name"));
        erased.onDelivered("the connector", line);
        assertThat(lines.add(line)).as("%s is published once", line).isTrue();
        if (line.name().equals("CheckedOut")) {
            soldItems +=
                    lines.stream()
                            .filter(each -> each.cart().equals(line.cart()))
                            .filter(each -> each.name().equals("ItemAdded"))
                            .count();
        }
    }

    private void delete(SourceRecord record) throws IOException {
        JsonNode tombstone = JSON.readTree((byte[]) record.value());
        lines.removeIf(line ->
                line.cart().equals(record.key())
                        && line.version() >= tombstone.required("first_version").asLong()
                        && line.version() <= tombstone.required("last_version").asLong());
    }

    private static String headerOf(SourceRecord record, String name) {
        return record.headers().lastWithName(name).value().toString();
    }

    CartTotals totals() {
        return new CartTotals(Set.copyOf(lines), soldItems);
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
    public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
        return offsets.get(partition);
    }

    @Override
    public <T> Map<Map<String, T>, Map<String, Object>> offsets(
            Collection<Map<String, T>> partitions) {
        Map<Map<String, T>, Map<String, Object>> found = new HashMap<>();
        partitions.forEach(partition -> found.put(partition, offset(partition)));
        return found;
    }
}
