package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.aggregate.SnapshotStore;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.protocol.internal.StreamPrefixes;
import io.sierra.protocol.internal.SystemStreamKind;
import java.util.ArrayList;
import java.util.List;

/** Decides which events are published, and with which topic and key. */
final class RecordMapper {
    private final String topic;
    private final String deletionsTopic;
    private final StreamPrefixes prefixes;
    private final List<String> names;

    RecordMapper(SourceConfig config) {
        topic = config.getString(SourceConfig.TOPIC);
        deletionsTopic = config.getString(SourceConfig.DELETIONS_TOPIC);
        names = config.getList(SourceConfig.EVENT_NAMES);
        prefixes = new StreamPrefixes(config.getList(SourceConfig.STREAM_PREFIXES));
    }

    /** Returns the records of the events to publish, and advances the offsets past these events. */
    List<EventRecord> map(List<FeedEvent> events, SourceOffsets offsets) {
        List<EventRecord> records = new ArrayList<>(events.size());
        for (FeedEvent event : events) {
            SystemStreamKind kind =
                    SystemStreamKind.ofEvent(
                            event.stream(), event.name(), event.metadata(), event.isErased());
            if (kind == null && isPublished(event)) {
                records.add(new EventRecord(event, offsets.advance(event), topic, event.stream()));
            } else if (kind == SystemStreamKind.ERASED && !deletionsTopic.isEmpty()) {
                String stream =
                        MetadataJsonCodec.read(new String(event.payload(), UTF_8)).get("stream");
                if (stream != null && isSelectedStream(stream)) {
                    records.add(
                            new EventRecord(event, offsets.advance(event), deletionsTopic, stream));
                }
            }
        }
        return records;
    }

    /** Checks the name again, because the request may also select the names of tombstones. */
    private boolean isPublished(FeedEvent event) {
        return !event.isErased()
                && !isSnapshotStream(event.stream())
                && (names.isEmpty() || names.contains(event.name()));
    }

    private boolean isSelectedStream(String stream) {
        return prefixes.match(stream)
                && SystemStreamKind.of(stream) == null
                && !isSnapshotStream(stream);
    }

    private static boolean isSnapshotStream(String stream) {
        return stream.length() > 1 && stream.endsWith(SnapshotStore.SUFFIX);
    }
}
