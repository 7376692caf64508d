package io.sierra.kafka;

import io.sierra.kafka.SourceFilter.TildeStreams;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;

/** Decides which events are published, and with which topic and key. */
final class RecordMapper {
    private final String topic;
    private final String deletionsTopic;
    private final SourceFilter filter;

    RecordMapper(SourceConfig config) {
        topic = config.getString(SourceConfig.TOPIC);
        deletionsTopic = config.getString(SourceConfig.DELETIONS_TOPIC);
        filter = config.filter();
    }

    /** Returns the records of the events to publish, and advances the offsets past the page. */
    List<EventRecord> map(FeedPage page, SourceOffsets offsets) {
        List<FeedEvent> events = select(page.events(), offsets.filter());
        List<Map<String, ?>> eventOffsets = offsets.advance(events, page.token());
        List<EventRecord> records = new ArrayList<>(events.size());
        for (int i = 0; i < events.size(); i++) {
            records.add(recordOf(events.get(i), eventOffsets.get(i)));
        }
        return records;
    }

    private List<FeedEvent> select(List<FeedEvent> events, SourceFilter recorded) {
        List<FeedEvent> selected = new ArrayList<>(events.size());
        for (FeedEvent event : events) {
            if (isSelectedTombstone(event)) {
                selected.add(event);
            } else if (isSelectedEvent(event)) {
                if (!isSkippedTildeStream(event.stream())) {
                    selected.add(event);
                } else if (filter.tildeStreams() == TildeStreams.UNSET) {
                    throw undecided(event, recorded);
                }
            }
        }
        return selected;
    }

    /** Names every setting that the restarted task needs to continue from the offsets. */
    private static ConnectException undecided(FeedEvent event, SourceFilter recorded) {
        String problem =
                "The stream '%s' has an event named '%s', although an id that ends with ~ denotes a snapshot stream. To skip such events, set %s=false. To publish them, set %s=true"
                        .formatted(
                                event.stream(),
                                event.name(),
                                SourceConfig.INCLUDE_TILDE_STREAMS,
                                SourceConfig.INCLUDE_TILDE_STREAMS);
        if (recorded.tildeStreams() == TildeStreams.UNSET) {
            return new ConnectException(problem + ".");
        }
        return new ConnectException(
                "%s and %s=%d. The offsets may have passed earlier events of such streams, which only a reset publishes."
                        .formatted(problem, SourceConfig.FILTER_VERSION, recorded.version() + 1L));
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
                && filter.selectsName(event.name())
                && (filter.hasReceipts() || !Receipts.isReceipt(event));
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
