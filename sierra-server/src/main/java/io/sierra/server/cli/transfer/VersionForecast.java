package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.internal.SnapshotStreams;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Predicts the streams whose snapshots will not match their versions after an import. */
final class VersionForecast {
    /** What will happen to the lines of a stream. */
    private static final class Forecast {
        long appended;
        boolean hasMovedLines;
        boolean willMoveLines;
        long highestVersion = -1;
        @Nullable UUID highestId;

        /**
         * Whether the versions have started over. In concatenated exports of one store the lines
         * are duplicates, which shows when the highest version comes again with the same id.
         */
        boolean hasUnconfirmedDuplicates;
    }

    private record Snapshot(
            long coveredVersion, @Nullable UUID id, @Nullable Long millis, boolean isStored) {}

    private final Map<StreamRef, Forecast> streams = new HashMap<>();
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

    /** Records a line of a stream with snapshots that the server has, as this version. */
    void onStored(EventLine line, long version, StreamBounds bounds) {
        Forecast forecast = forecastOf(line);
        forecast.hasMovedLines |= line.isRenumberedAs(version);
        if (bounds.hasLostEvents()) { // the lines before it will be skipped
            forecast.appended = 0;
            forecast.willMoveLines = false;
            forecast.highestVersion = -1;
            forecast.hasUnconfirmedDuplicates = false;
        }
    }

    /** Records a line of a stream with snapshots that the server does not have. */
    void onMissing(EventLine line, StreamBounds bounds) {
        Forecast forecast = forecastOf(line);
        long version = line.streamVersion();
        if (0 <= version && version <= forecast.highestVersion) {
            forecast.hasUnconfirmedDuplicates = !Objects.equals(line.eventId(), forecast.highestId);
            return;
        }
        forecast.highestVersion = version;
        forecast.highestId = line.eventId();
        forecast.appended++;
        forecast.willMoveLines |= line.isRenumberedAs(bounds.last() + forecast.appended);
    }

    private Forecast forecastOf(EventLine line) {
        return streams.computeIfAbsent(StreamRef.of(line), _ -> new Forecast());
    }

    /** The streams that are renumbered, or that lack the events which a snapshot covers. */
    Set<StreamRef> mismatched(ServerLink link) throws IOException {
        List<StreamRef> all = List.copyOf(newest.keySet());
        Set<StreamRef> mismatched = new HashSet<>();
        for (int start = 0; start < all.size(); start += Importer.BATCH_LINES) {
            List<StreamRef> part =
                    all.subList(start, Math.min(all.size(), start + Importer.BATCH_LINES));
            for (var stream : link.ask(client -> StreamBounds.of(part, client)).entrySet()) {
                if (!matches(stream.getKey(), stream.getValue(), link)) {
                    mismatched.add(stream.getKey());
                }
            }
        }
        return mismatched;
    }

    private boolean matches(StreamRef stream, StreamBounds bounds, ServerLink link)
            throws IOException {
        Snapshot snapshot = Objects.requireNonNull(newest.get(stream));
        long covered = snapshot.coveredVersion();
        Forecast forecast = streams.get(stream);
        if (forecast != null) {
            return !forecast.hasMovedLines
                    && !forecast.willMoveLines
                    && !forecast.hasUnconfirmedDuplicates
                    && covered <= bounds.last() + forecast.appended;
        }
        // The file has no events of the stream, so the snapshot must be one of the events here.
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

    /** Whether an earlier import has stored a snapshot with another covered version. */
    private static boolean wasAdjusted(Snapshot snapshot, ServerLink link) throws IOException {
        RespValue reply = link.ask(client -> client.call("EGET", String.valueOf(snapshot.id())));
        if (!(reply instanceof RespValue.Dictionary stored)) {
            return false;
        }
        SnapshotStreams.Header header = SnapshotStreams.headerOf(stored.bytes("metadata"));
        return header != null && header.coveredVersion() != snapshot.coveredVersion();
    }

    /** Whether a snapshot is older than the event that has its covered version here. */
    private static boolean predatesEvent(Snapshot snapshot, StreamRef stream, ServerLink link)
            throws IOException {
        long version = snapshot.coveredVersion();
        List<RespValue.Dictionary> events = stream.firstPage(version, version, link);
        Long millis = snapshot.millis();
        return millis != null
                && !events.isEmpty()
                && millis < events.getFirst().number("timestamp");
    }
}
