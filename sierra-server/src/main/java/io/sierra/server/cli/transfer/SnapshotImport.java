package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Imports snapshots, which name a version of their stream. Unless the look-ahead has shown that the
 * stream keeps its versions, they are held back until all events are stored.
 */
final class SnapshotImport implements AutoCloseable {
    private static final String MISMATCH =
            "the snapshots of these streams refer to versions that differ in this store, so they"
                + " would produce a wrong state:%s%nThe streams were trimmed or deleted before the"
                + " export, or have other events here. Add --renumber to adjust the snapshots to"
                + " the new versions. To keep the versions, use backup and restore";

    private final FileSurvey survey;
    private final RepeatedLines repeated;
    private final boolean renumbers;
    private final Set<StreamRef> expectedMismatches = new HashSet<>();
    private final NewVersions newVersions = new NewVersions();

    /** Hashes of the streams in which a line got another version. */
    private final LongHashSet renumbered = new LongHashSet();

    /** The highest version that a held snapshot covers, by stream. */
    private final Map<StreamRef, Long> newestCovered = new HashMap<>();

    private final Set<StreamRef> refused = new HashSet<>();

    /** The streams whose newest snapshot was skipped. */
    private final Set<StreamRef> withoutState = new HashSet<>();

    private @Nullable ItemQueue held;
    private long skipped;

    SnapshotImport(FileSurvey survey, RepeatedLines repeated, boolean renumbers) {
        this.survey = survey;
        this.repeated = repeated;
        this.renumbers = renumbers;
    }

    /**
     * Takes the result of the look-ahead.
     *
     * @throws CommandFailedException if there are streams and their snapshots may not be adjusted
     */
    void expectMismatches(Set<StreamRef> streams) {
        if (!renumbers && !streams.isEmpty()) {
            throw new CommandFailedException(
                    "nothing was imported: " + MISMATCH.formatted(StreamRef.list(streams)));
        }
        expectedMismatches.addAll(streams);
    }

    /** Holds a line back if it is a snapshot that may not match; returns whether it did. */
    boolean holds(Batch.Item item) throws IOException {
        StreamRef stream = StreamRef.of(item.event());
        if (expectedMismatches.contains(stream)) {
            newVersions.expect(item.event());
        }
        SnapshotLine snapshot = SnapshotLine.of(item.event());
        if (snapshot == null
                || (survey.includes(item.place())
                        && !expectedMismatches.contains(snapshot.base()))) {
            return false;
        }
        newestCovered.merge(snapshot.base(), snapshot.coveredVersion(), Math::max);
        try {
            if (held == null) {
                held = new ItemQueue();
            }
            held.add(item);
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
        return true;
    }

    /** Records the version that a line has on the server. */
    void onStored(EventLine line, long version) {
        StreamRef stream = StreamRef.of(line);
        if (line.isRenumberedAs(version)) {
            renumbered.add(stream.hash());
        }
        if (expectedMismatches.contains(stream)) {
            newVersions.note(line, version);
        }
    }

    /** Returns the next held snapshots to store, possibly none; null at the end. */
    @Nullable List<Batch.Item> release(ServerLink link) throws IOException {
        List<Batch.Item> items = held == null ? List.of() : held.takeBatch();
        if (items.isEmpty()) {
            return null;
        }
        List<StreamRef> streams = items.stream().map(item -> snapshotOf(item).base()).toList();
        Map<StreamRef, StreamBounds> bounds = link.ask(client -> StreamBounds.of(streams, client));
        List<Batch.Item> released = new ArrayList<>();
        for (Batch.Item item : items) {
            SnapshotLine snapshot = snapshotOf(item);
            EventLine line =
                    lineToStore(
                            item, snapshot, Objects.requireNonNull(bounds.get(snapshot.base())));
            if (line != null) {
                released.add(
                        new Batch.Item(
                                item.place(),
                                line,
                                /* isAdjusted= */ !Arrays.equals(
                                        line.metadata(), item.event().metadata())));
            }
        }
        return released;
    }

    private static SnapshotLine snapshotOf(Batch.Item item) {
        return Objects.requireNonNull(SnapshotLine.of(item.event()));
    }

    private @Nullable EventLine lineToStore(
            Batch.Item item, SnapshotLine snapshot, StreamBounds bounds) {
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
            refused.add(stream);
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
            if (snapshot.coveredVersion() == newest && !repeated.wasReached(item)) {
                withoutState.add(stream);
            }
        }
        return adjusted;
    }

    /** The version here that a snapshot covers: -1 if it precedes all events, null if none fits. */
    private @Nullable Long newVersionOf(SnapshotLine snapshot, long newest, StreamBounds bounds) {
        StreamRef stream = snapshot.base();
        long covered = snapshot.coveredVersion();
        if (newVersions.hasLinesOf(stream)) {
            return newVersions.upTo(stream, covered);
        }
        boolean replacesAllEvents =
                covered == newest && covered >= survey.tombstones().lastTrimmedVersion(stream);
        return replacesAllEvents && !bounds.exists() ? Long.valueOf(-1) : null;
    }

    /**
     * Reports the snapshots that were not stored.
     *
     * @throws CommandFailedException if there are some that may not be adjusted
     */
    void report(Consumer<String> tell) {
        if (skipped > 0) {
            tell.accept(
                    "%,d snapshots were skipped: they cannot be adjusted to the versions in this store"
                            .formatted(skipped));
        }
        if (!withoutState.isEmpty()) {
            tell.accept(
                    "the newest snapshot of these streams was skipped, so their state may lack the"
                            + " trimmed events:"
                            + StreamRef.list(withoutState));
        }
        if (!refused.isEmpty()) {
            throw new CommandFailedException(
                    "the events were imported, but not all snapshots. Repeat the import with"
                        + " --renumber before an application loads these streams, or it may compute"
                        + " a wrong state: "
                            + MISMATCH.formatted(StreamRef.list(refused)));
        }
    }

    @Override
    public void close() throws IOException {
        if (held != null) {
            held.close();
        }
    }
}
