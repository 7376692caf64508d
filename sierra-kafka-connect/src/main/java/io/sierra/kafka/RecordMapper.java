package io.sierra.kafka;

import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Decides which events are published, and with which topic and key. Not thread-safe. */
final class RecordMapper {
    private final String topic;
    private final String deletionsTopic;
    private final SourceFilter filter;
    private final SkippedStreamReporter tildeStreams;

    RecordMapper(SourceConfig config, WarningSink warnings) {
        topic = config.getString(SourceConfig.TOPIC);
        deletionsTopic = config.getString(SourceConfig.DELETIONS_TOPIC);
        filter = config.filter();
        tildeStreams = new SkippedStreamReporter(warnings);
    }

    /** Returns the records of the events to publish, and advances the offsets past the page. */
    List<EventRecord> map(FeedPage page, SourceOffsets offsets) {
        List<FeedEvent> events = select(page.events());
        List<Map<String, ?>> eventOffsets = offsets.advance(events, page.token());
        List<EventRecord> records = new ArrayList<>(events.size());
        for (int i = 0; i < events.size(); i++) {
            records.add(recordOf(events.get(i), eventOffsets.get(i)));
        }
        return records;
    }

    private List<FeedEvent> select(List<FeedEvent> events) {
        List<FeedEvent> selected = new ArrayList<>(events.size());
        for (FeedEvent event : events) {
            if (isSelectedEvent(event) && isSkippedTildeStream(event.stream())) {
                tildeStreams.onSkipped(event);
            } else if (isSelectedEvent(event) || isSelectedTombstone(event)) {
                selected.add(event);
            }
        }
        return selected;
    }

    private EventRecord recordOf(FeedEvent event, Map<String, ?> offset) {
        return event.systemKind() == null
                ? new EventRecord(event, offset, topic, event.stream())
                : new EventRecord(event, offset, deletionsTopic, deletedStreamOf(event));
    }

    /**
     * Checks the name, because the request cannot exclude names, and may add those of tombstones.
     */
    private boolean isSelectedEvent(FeedEvent event) {
        return event.systemKind() == null
                && !event.isErased()
                && !SnapshotStreams.isSnapshot(event.stream(), event.name())
                && filter.selectsName(event.name());
    }

    private boolean isSelectedTombstone(FeedEvent event) {
        if (!filter.hasDeletions() || event.systemKind() != SystemStreamKind.ERASED) {
            return false;
        }
        String stream = deletedStreamOf(event);
        return !stream.isEmpty()
                && filter.prefixes().match(stream)
                && SystemStreamKind.of(stream) == null
                && !isSkippedTildeStream(stream);
    }

    private boolean isSkippedTildeStream(String stream) {
        return !filter.hasTildeStreams() && SnapshotStreams.isSnapshotStream(stream);
    }

    /** Returns the empty string for the tombstone of a prefix. */
    private static String deletedStreamOf(FeedEvent tombstone) {
        return tombstone.payloadFields().getOrDefault("stream", "");
    }
}
