package io.sierra.client.internal.projection;

import static io.sierra.protocol.consumer.ProcessorStateKeys.ANCHOR;
import static io.sierra.protocol.consumer.ProcessorStateKeys.NOTE;
import static io.sierra.protocol.consumer.ProcessorStateKeys.PARKED;
import static io.sierra.protocol.consumer.ProcessorStateKeys.POSITION;
import static io.sierra.protocol.consumer.ProcessorStateKeys.SELECTIONS;

import io.sierra.client.ParkedEvents;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates a processor's checkpoints and parked events in a {@link Properties} object, for
 * the checkpoint stores that use a file or a stream. {@link ProcessorStateKeys} defines the keys.
 */
record CheckpointPropertiesEditor(Properties properties) implements CheckpointStore.Operations {
    private static final Comparator<ParkedEvents.Entry> ORDER =
            Comparator.comparingInt(ParkedEvents.Entry::partition)
                    .thenComparingLong(ParkedEvents.Entry::sequence);

    @Override
    public Map<Integer, Long> positions() {
        Map<Integer, Long> positions = new HashMap<>();
        for (String key : properties.stringPropertyNames()) {
            if (key.startsWith(POSITION)) {
                positions.put(
                        Integer.valueOf(key.substring(POSITION.length())),
                        Long.valueOf(properties.getProperty(key)));
            }
        }
        return positions;
    }

    @Override
    public SelectionRegistry selections() {
        return SelectionRegistry.parse(properties.getProperty(SELECTIONS, ""));
    }

    @Override
    public void setSelections(SelectionRegistry selections) {
        properties.setProperty(SELECTIONS, selections.toString());
    }

    @Override
    public void begin(int partition) {
        properties.setProperty(POSITION + partition, "0");
    }

    @Override
    public boolean move(int partition, long from, long to) {
        return properties.replace(POSITION + partition, Long.toString(from), Long.toString(to));
    }

    @Override
    public @Nullable AnchoredCheckpoint anchor(int partition) {
        String text = properties.getProperty(ANCHOR + partition);
        return text == null ? null : AnchoredCheckpoint.parse(text);
    }

    @Override
    public void setAnchor(int partition, AnchoredCheckpoint checkpoint) {
        properties.setProperty(ANCHOR + partition, checkpoint.toString());
    }

    @Override
    public String note(String key) {
        return properties.getProperty(NOTE + key, "");
    }

    @Override
    public void setNote(String key, String text) {
        properties.setProperty(NOTE + key, text);
    }

    @Override
    public List<ParkedEvents.Entry> parked() {
        return properties.stringPropertyNames().stream()
                .filter(key -> key.startsWith(PARKED))
                .map(this::entry)
                .sorted(ORDER)
                .toList();
    }

    @Override
    public int countParked() {
        return parked().size();
    }

    private ParkedEvents.Entry entry(String key) {
        String[] place = key.substring(PARKED.length()).split("\\.", 2);
        String[] values = properties.getProperty(key).split("\n", 3);
        return new ParkedEvents.Entry(
                values[2],
                Integer.parseInt(place[0]),
                Long.parseLong(place[1]),
                UUID.fromString(values[0]),
                values[1].isEmpty() ? null : values[1]);
    }

    @Override
    public List<ParkedEvents.Entry> toRetry() {
        return parked().stream().filter(entry -> entry.reason() == null).toList();
    }

    @Override
    public Optional<ParkedEvents.Entry> firstOf(int partition, String stream) {
        return parked().stream()
                .filter(entry -> entry.partition() == partition && entry.stream().equals(stream))
                .findFirst();
    }

    private static String keyOf(ParkedEvents.Entry entry) {
        return PARKED + entry.partition() + "." + entry.sequence();
    }

    @Override
    public void park(ParkedEvents.Entry entry) {
        String reason = entry.reason() == null ? "" : entry.reason();
        properties.setProperty(keyOf(entry), entry.id() + "\n" + reason + "\n" + entry.stream());
    }

    @Override
    public boolean remove(ParkedEvents.Entry entry) {
        return properties.remove(keyOf(entry)) != null;
    }
}
