package io.sierra.tools.imports;

import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Imports aggregate snapshots. Each refers to a version of its stream, which may differ in the
 * target store. Unless the dry run showed that the stream keeps its versions, its snapshots are
 * deferred until all events are stored.
 */
final class SnapshotImporter implements AutoCloseable {
    private static final String MISMATCH =
            "the snapshots of these streams refer to versions that differ in this store, so they"
                + " would produce a wrong state:%s%nThe streams were trimmed or deleted before the"
                + " export, or have other events here. Add --renumber to adjust the snapshots to"
                + " the new versions, and to skip those that cannot be adjusted. To keep the"
                + " versions, use backup and restore";

    private final ImportFileSummary prescan;
    private final ReimportDetector reimports;
    private final boolean renumbers;

    /** With --skip-bad, a line that the server rejects shifts versions after the dry run. */
    private final boolean skipsBad;

    private final Set<StreamRef> expectedMismatches = new HashSet<>();
    private final StreamVersionMapping versionMapping = new StreamVersionMapping();

    /** Hashes of the streams in which a line was stored with a different version. */
    private final LongHashSet renumbered = new LongHashSet();

    /** The highest version that a deferred snapshot covers, by stream. */
    private final Map<StreamRef, Long> newestCovered = new HashMap<>();

    private final Set<StreamRef> needingRenumber = new HashSet<>();

    /** The streams whose newest snapshot was skipped. */
    private final Set<StreamRef> withoutState = new HashSet<>();

    private final DiskBackedQueue deferred = new DiskBackedQueue();
    private long skipped;
    private long mismatched;

    SnapshotImporter(ImportFileSummary prescan, ReimportDetector reimports, ImportOptions options) {
        this.prescan = prescan;
        this.reimports = reimports;
        this.renumbers = options.renumbers();
        this.skipsBad = options.skipsBad();
    }

    /** Takes the result of the dry run, and returns the reasons not to import the file. */
    List<String> expect(SnapshotMismatchPredictor.Forecast forecast) {
        expectedMismatches.addAll(forecast.mismatched());
        if (!renumbers) {
            return expectedMismatches.isEmpty()
                    ? List.of()
                    : List.of(MISMATCH.formatted(StreamRef.list(expectedMismatches)));
        }
        expectedMismatches.addAll(forecast.withoutEvents());
        return skipsBad || forecast.withoutEvents().isEmpty()
                ? List.of()
                : List.of(
                        ("--renumber cannot adjust the new snapshots of these streams, because the"
                             + " file has none of their events, and this store may number them"
                             + " differently:%s%nImport an export that includes the streams'"
                             + " events. If the source has trimmed all of them, import into an"
                             + " empty store, or add --skip-bad to skip these snapshots and lose"
                             + " the state of the trimmed events that this store lacks")
                                .formatted(StreamRef.list(forecast.withoutEvents())));
    }

    /** Defers the line and returns true if it is a snapshot whose version may not match. */
    boolean defer(ImportBatch.Item item) throws IOException {
        StreamRef stream = item.event().streamRef();
        if (renumbers && prescan.hasSnapshotsOf(stream)) {
            versionMapping.expect(item.event());
        }
        SnapshotLine snapshot = SnapshotLine.of(item.event());
        if (snapshot == null
                || (!skipsBad
                        && prescan.includes(item.location())
                        && !expectedMismatches.contains(snapshot.base()))) {
            return false;
        }
        newestCovered.merge(snapshot.base(), snapshot.coveredVersion(), Math::max);
        deferred.add(item);
        return true;
    }

    void onStored(EventLine line, long version) {
        StreamRef stream = line.streamRef();
        if (line.isRenumberedAs(version)) {
            renumbered.add(stream.hash());
        }
        versionMapping.record(line, version);
    }

    /** Returns the next batch of deferred snapshots, possibly empty, or null at the end. */
    @Nullable List<ImportBatch.Item> release(ReconnectingClient link) throws IOException {
        List<ImportBatch.Item> items = deferred.takeBatch();
        if (items.isEmpty()) {
            return null;
        }
        List<StreamRef> streams = items.stream().map(item -> snapshotOf(item).base()).toList();
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, link);
        List<ImportBatch.Item> released = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            SnapshotLine snapshot = snapshotOf(item);
            EventLine line =
                    lineToStore(
                            item, snapshot, Objects.requireNonNull(bounds.get(snapshot.base())));
            if (line != null) {
                released.add(
                        new ImportBatch.Item(
                                item.location(),
                                line,
                                /* isAdjusted= */ !Arrays.equals(
                                        line.metadata(), item.event().metadata()),
                                item.fraction(),
                                /* hasDerivedId= */ false));
            }
        }
        return released;
    }

    /** Returns the number of deferred snapshots that were not released, or need --renumber. */
    long notImported() {
        return mismatched + deferred.size();
    }

    private static SnapshotLine snapshotOf(ImportBatch.Item item) {
        return Objects.requireNonNull(SnapshotLine.of(item.event()));
    }

    private @Nullable EventLine lineToStore(
            ImportBatch.Item item, SnapshotLine snapshot, StreamBounds bounds) {
        StreamRef stream = snapshot.base();
        long newest = Objects.requireNonNull(newestCovered.get(stream));
        if (!expectedMismatches.contains(stream)
                && !renumbered.contains(stream.hash())
                && newest <= bounds.last()) {
            return snapshot.line();
        }
        if (!renumbers) {
            if (snapshot.line().isErased()) {
                return snapshot.line();
            }
            needingRenumber.add(stream);
            mismatched++;
            return null;
        }
        Long version = snapshot.hasVersion() ? newVersionOf(snapshot, newest, bounds) : null;
        // Clients ignore a snapshot of a version before the stream's last deletion.
        EventLine adjusted =
                version == null || (bounds.begins() > 0 && version < bounds.begins())
                        ? null
                        : snapshot.covering(version);
        if (adjusted == null) {
            skipped++;
            if (snapshot.coveredVersion() == newest && !reimports.wasReached(item)) {
                withoutState.add(stream);
            }
        }
        return adjusted;
    }

    /** Maps a snapshot's version to the target: -1 if before all events, null if impossible. */
    private @Nullable Long newVersionOf(SnapshotLine snapshot, long newest, StreamBounds bounds) {
        StreamRef stream = snapshot.base();
        long covered = snapshot.coveredVersion();
        if (versionMapping.hasLinesOf(stream)) {
            return versionMapping.upTo(stream, covered);
        }
        boolean replacesAllEvents =
                covered == newest && covered >= prescan.tombstones().lastTrimmedVersion(stream);
        return replacesAllEvents && !bounds.exists() ? Long.valueOf(-1) : null;
    }

    /** Reports the snapshots that were not stored; throws if they needed --renumber. */
    void report(ImportProgressReporter log) {
        log.warn(
                skipped,
                "snapshots were skipped: they cannot be adjusted to the versions in this store");
        if (!withoutState.isEmpty()) {
            log.warn(
                    "the newest snapshot of these streams was skipped, so their state may lack the"
                            + " trimmed events:"
                            + StreamRef.list(withoutState));
        }
        if (!needingRenumber.isEmpty()) {
            throw new CommandFailedException(
                    "the events were imported, but not all snapshots. Repeat the import with"
                        + " --renumber before an application loads these streams, or it may compute"
                        + " a wrong state: "
                            + MISMATCH.formatted(StreamRef.list(needingRenumber)));
        }
    }

    @Override
    public void close() throws IOException {
        deferred.close();
    }
}
