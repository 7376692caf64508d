package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Predicts the streams whose snapshots (saved aggregate states) will refer to the wrong stream
 * version after an import, because the imported events get other versions in the target store.
 */
final class SnapshotMismatchPredictor {
    private static final class StreamForecast {
        long appended;
        boolean hasRenumberedLines;
        boolean willRenumberLines;
        long highestVersion = -1;
        @Nullable UUID highestId;

        /**
         * True if the file's versions went backwards. In concatenated exports of one store such
         * lines are duplicates, which is confirmed when the highest version recurs with the same
         * id.
         */
        boolean hasUnconfirmedDuplicates;
    }

    private record Snapshot(
            long coveredVersion, @Nullable UUID id, @Nullable Long millis, boolean isStored) {}

    private final Map<StreamRef, StreamForecast> streams = new HashMap<>();
    private final Map<StreamRef, Snapshot> newest = new HashMap<>();

    void onSnapshot(SnapshotLine snapshot, boolean isStored) {
        if (!snapshot.line().isErased()) {
            newest.merge(
                    snapshot.base(),
                    new Snapshot(
                            snapshot.coveredVersion(),
                            snapshot.line().eventId(),
                            snapshot.line().timestampMillis(),
                            isStored),
                    (old, next) -> old.coveredVersion() > next.coveredVersion() ? old : next);
        }
    }

    /** Records a line, of a stream with snapshots, that the server has at {@code version}. */
    void onStored(EventLine line, long version, StreamBounds bounds) {
        StreamForecast forecast = forecastOf(line);
        forecast.hasRenumberedLines |= line.isRenumberedAs(version);
        if (bounds.hasLostEvents()) { // all earlier lines will be skipped
            forecast.appended = 0;
            forecast.willRenumberLines = false;
            forecast.highestVersion = -1;
            forecast.hasUnconfirmedDuplicates = false;
        }
    }

    /** Records a line that the server does not have, for a stream with snapshots. */
    void onMissing(EventLine line, StreamBounds bounds) {
        StreamForecast forecast = forecastOf(line);
        long version = line.streamVersion();
        if (0 <= version && version <= forecast.highestVersion) {
            forecast.hasUnconfirmedDuplicates = !Objects.equals(line.eventId(), forecast.highestId);
            return;
        }
        forecast.highestVersion = version;
        forecast.highestId = line.eventId();
        forecast.appended++;
        forecast.willRenumberLines |= line.isRenumberedAs(bounds.last() + forecast.appended);
    }

    private StreamForecast forecastOf(EventLine line) {
        return streams.computeIfAbsent(line.streamRef(), _ -> new StreamForecast());
    }

    /**
     * The streams whose snapshots cannot be stored as they are.
     *
     * @param mismatched the streams that get renumbered or lack the events that a snapshot covers
     * @param withoutEvents the streams that exist in the target, and of which the file has a new
     *     snapshot but no event that shows how their versions correspond
     */
    record Forecast(Set<StreamRef> mismatched, Set<StreamRef> withoutEvents) {}

    Forecast forecast(ImportTombstoneIndex tombstones, ReconnectingClient link) throws IOException {
        Forecast result = new Forecast(new HashSet<>(), new HashSet<>());
        for (List<StreamRef> part : BatchLimits.split(newest.keySet(), BatchLimits.LINES)) {
            for (var entry : StreamBounds.of(part, link).entrySet()) {
                StreamRef stream = entry.getKey();
                Snapshot snapshot = Objects.requireNonNull(newest.get(stream));
                if (!matches(stream, entry.getValue(), link)) {
                    result.mismatched().add(stream);
                }
                // A snapshot from before the trimmed events gave no state in the source either.
                if (entry.getValue().exists()
                        && !streams.containsKey(stream)
                        && !snapshot.isStored()
                        && snapshot.coveredVersion() >= tombstones.lastTrimmedVersion(stream)) {
                    result.withoutEvents().add(stream);
                }
            }
        }
        return result;
    }

    private boolean matches(StreamRef stream, StreamBounds bounds, ReconnectingClient link)
            throws IOException {
        Snapshot snapshot = Objects.requireNonNull(newest.get(stream));
        long covered = snapshot.coveredVersion();
        StreamForecast forecast = streams.get(stream);
        if (forecast != null) {
            return !forecast.hasRenumberedLines
                    && !forecast.willRenumberLines
                    && !forecast.hasUnconfirmedDuplicates
                    && covered <= bounds.last() + forecast.appended;
        }
        // The file has no events of this stream, so the snapshot must match events in the target.
        if (covered > bounds.last()) {
            return false;
        }
        if (covered == SnapshotLine.UNKNOWN) {
            return true;
        }
        if (snapshot.isStored()) {
            return !wasAdjusted(snapshot, link);
        }
        return covered < bounds.first()
                ? covered < 0 && !bounds.exists()
                : !predatesEvent(snapshot, stream, link);
    }

    /** Returns true if an earlier import stored the snapshot with a different covered version. */
    private static boolean wasAdjusted(Snapshot snapshot, ReconnectingClient link)
            throws IOException {
        RespValue reply = link.call(List.of("EGET", String.valueOf(snapshot.id())));
        if (!(reply instanceof RespValue.Dictionary stored)) {
            return false;
        }
        SnapshotStreamNaming.Header header =
                SnapshotStreamNaming.parseHeader(stored.bytes("metadata"));
        return header != null && header.coveredVersion() != snapshot.coveredVersion();
    }

    /** Returns true if the snapshot is older than the target's event at its covered version. */
    private static boolean predatesEvent(
            Snapshot snapshot, StreamRef stream, ReconnectingClient link) throws IOException {
        long version = snapshot.coveredVersion();
        List<RespValue.Dictionary> events = stream.firstPage(version, version, link);
        Long millis = snapshot.millis();
        return millis != null
                && !events.isEmpty()
                && millis < events.getFirst().number("timestamp");
    }
}
