package io.sierra.server.cli.transfer;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Compares the lines of a file with the server before anything is stored. */
final class LookAhead {
    private final ServerLink link;
    private final Duration timeout;
    private final FileSurvey survey;
    private final RepeatedLines repeated;
    private final boolean canExpire;
    private final VersionForecast forecast = new VersionForecast();

    /**
     * Creates the comparison.
     *
     * @param repeated receives the result for each line
     * @param canExpire false to compare only the streams that have snapshots
     */
    LookAhead(
            ServerLink link,
            Duration timeout,
            FileSurvey survey,
            RepeatedLines repeated,
            boolean canExpire) {
        this.link = link;
        this.timeout = timeout;
        this.survey = survey;
        this.repeated = repeated;
        this.canExpire = canExpire;
    }

    /** Compares the next lines. */
    void compare(List<Batch.Item> batch) throws IOException {
        List<Batch.Item> items = batch.stream().filter(item -> matters(item.event())).toList();
        List<StreamRef> streams = items.stream().map(item -> StreamRef.of(item.event())).toList();
        Map<StreamRef, StreamBounds> bounds = link.ask(client -> StreamBounds.of(streams, client));
        List<EventLine> probed = new ArrayList<>();
        for (Batch.Item item : items) {
            if (boundsOf(item, bounds).exists()) {
                probed.add(item.event());
            }
        }
        var versions = IdProbe.versionsOf(probed, link, new Patience(timeout)).iterator();
        for (Batch.Item item : items) {
            StreamBounds ofStream = boundsOf(item, bounds);
            record(item, ofStream.exists() ? versions.next() : IdProbe.MISSING, ofStream);
        }
        repeated.checkAges(link);
    }

    private boolean matters(EventLine line) {
        return canExpire
                || survey.hasSnapshotsOf(StreamRef.of(line))
                || SnapshotLine.of(line) != null;
    }

    private static StreamBounds boundsOf(Batch.Item item, Map<StreamRef, StreamBounds> bounds) {
        return Objects.requireNonNull(bounds.get(StreamRef.of(item.event())));
    }

    private void record(Batch.Item item, long version, StreamBounds bounds) {
        EventLine line = item.event();
        boolean hasSnapshots = survey.hasSnapshotsOf(StreamRef.of(line));
        if (version == IdProbe.MISSING) {
            repeated.onMissing(item, bounds);
            if (hasSnapshots) {
                forecast.onMissing(line, bounds);
            }
        } else {
            repeated.onStored(item, version, bounds);
            if (hasSnapshots) {
                forecast.onStored(line, version, bounds);
            }
        }
        SnapshotLine snapshot = SnapshotLine.of(line);
        if (snapshot != null) {
            forecast.onSnapshot(snapshot, /* isStored= */ version != IdProbe.MISSING);
        }
    }

    /** The streams whose snapshots will not match their versions. Call it after the last line. */
    Set<StreamRef> mismatchedSnapshots() throws IOException {
        return forecast.mismatched(link);
    }
}
