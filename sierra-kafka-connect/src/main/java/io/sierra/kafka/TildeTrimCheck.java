package io.sierra.kafka;

import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reports the trim of a published stream whose id ends with {@code ~}, unless the task is known to
 * have read the trimmed events. The store hides the events of such a stream at once, and reports no
 * gap. Not thread-safe.
 */
final class TildeTrimCheck {
    private final SourceFilter filter;
    private final @Nullable Instant allowedUntil;
    private final GapHandler gaps;

    /** The end of the last page that was caught up. The trims after it hid nothing before it. */
    private @Nullable FeedToken caughtUp;

    TildeTrimCheck(SourceConfig config, GapHandler gaps) {
        this.filter = config.filter();
        this.allowedUntil = config.allowedUntil();
        this.gaps = gaps;
    }

    void check(FeedPage page, long startMillis) {
        if (!filter.hasTildeStreams()) {
            return;
        }
        for (FeedEvent event : page.events()) {
            if (event.systemKind() == SystemStreamKind.ERASED
                    && event.name().equals("StreamTrimmed")
                    && event.timestampMillis() >= startMillis) {
                checkTrim(event);
            }
        }
        if (page.isCaughtUp()) {
            caughtUp = page.token();
        }
    }

    private void checkTrim(FeedEvent tombstone) {
        Map<String, String> fields = tombstone.payloadFields();
        String stream = fields.getOrDefault("stream", "");
        Instant time = Instant.ofEpochMilli(tombstone.timestampMillis());
        long firstUnread = caughtUp == null ? 0 : caughtUp.next()[tombstone.partition()];
        if (SnapshotStreams.isSnapshotStream(stream)
                && filter.prefixes().match(stream)
                && (allowedUntil == null || time.isAfter(allowedUntil))
                && lastSelectedSequence(fields) >= firstUnread) {
            gaps.onGap(
                    "Kafka may lack events of the stream '%s', which was trimmed while the connector was stopped or behind. The store does not keep such events for consumers, because the id ends with ~."
                            .formatted(stream),
                    time.toString());
        }
    }

    /** Returns -1 if the trim has removed no selected event. Unknown names count as selected. */
    private long lastSelectedSequence(Map<String, String> trim) {
        Map<String, String> lastByName = MetadataJsonCodec.read(trim.getOrDefault("names", ""));
        if (lastByName.isEmpty()) {
            return Long.parseLong(trim.getOrDefault("last_sequence", "-1"));
        }
        return lastByName.keySet().stream()
                .filter(name -> !name.equals(SnapshotStreams.EVENT_NAME))
                .filter(filter::selectsName)
                .mapToLong(name -> Long.parseLong(lastByName.get(name)))
                .max()
                .orElse(-1);
    }
}
