package io.sierra.client.internal.aggregate;

import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.protocol.id.SnapshotStreams;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that the {@code fold} of a client in another language has stored.
 *
 * @param version the snapshot's version in the snapshot stream
 * @param fold the fold's language and name
 * @param kind equal for all snapshots that can replace each other
 */
record FoldSnapshot(long version, String fold, List<String> kind) {
    /** Returns null for any other event. */
    static @Nullable FoldSnapshot of(Recorded<RawEvent> event) {
        Map<String, String> metadata = event.metadata().entries();
        String fold = metadata.get("fold");
        if (fold == null || !event.event().name().equals(SnapshotStreams.EVENT_NAME)) {
            return null;
        }
        return new FoldSnapshot(
                event.version(),
                fold,
                List.of(
                        fold,
                        metadata.getOrDefault("fold_version", ""),
                        metadata.getOrDefault("fold_initial", "")));
    }
}
