package io.sierra.client.internal.aggregate;

import io.sierra.client.EventQuery;
import io.sierra.client.RawEvent;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.ValueComparator;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamGeneration;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores snapshots of {@code order-17} as events of the stream {@code order-17~}, under the same
 * partition key. Writes are asynchronous, because a lost snapshot only costs a longer replay.
 */
public final class SnapshotStore<S> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    public static final String SUFFIX = "~";
    private static final int WRITE_CHAINS = 16;

    /** How many snapshots are searched if the events could be replayed instead. */
    private static final int MAX_SEARCHED = 16;

    private static final int MAX_WARNINGS = 100;
    private static final String CANNOT_TRIM = "old snapshots stay, because the user may not trim";

    private final RetryingDispatcher dispatcher;
    private final Function<ScanTarget, EventQuery<RawEvent>> rawQuery;
    private final int everyEvents;
    private final SnapshotFormat<S> format;

    /** The last pending write by stream hash. Writes are chained, so the newest is stored last. */
    private final Map<Integer, CompletableFuture<Void>> pendingWrites = new ConcurrentHashMap<>();

    /** The problems that have been logged. */
    private final Set<String> problems = ConcurrentHashMap.newKeySet();

    public SnapshotStore(
            RetryingDispatcher dispatcher,
            Function<ScanTarget, EventQuery<RawEvent>> rawQuery,
            int everyEvents,
            SnapshotFormat<S> format) {
        if (everyEvents < 1) {
            throw new IllegalArgumentException(
                    "the snapshot interval must be at least 1 event, but got " + everyEvents);
        }
        this.dispatcher = dispatcher;
        this.rawQuery = rawQuery;
        this.everyEvents = everyEvents;
        this.format = format;
    }

    /** Returns a copy that converts snapshots of {@code version} to the next version. */
    public SnapshotStore<S> withUpcaster(int version, Consumer<Map<String, Object>> change) {
        return new SnapshotStore<>(
                dispatcher, rawQuery, everyEvents, format.withUpcaster(version, change));
    }

    /** Returns true if the stream id is short enough to take the snapshot suffix. */
    public static boolean supports(String stream) {
        return Utf8.bytes(stream + SUFFIX).length <= StreamId.MAX_LENGTH_BYTES;
    }

    /** Returns the newest snapshot of this kind of state, or null. */
    public @Nullable VersionedState<S> newest(String stream) {
        return supports(stream)
                ? snapshotsOf(stream).search(MAX_SEARCHED, stored -> read(stored, format::decode))
                : null;
    }

    /**
     * Returns a snapshot at or after a version, or null. Only this method upcasts, because a replay
     * is the safer way to a state as long as the events exist.
     */
    public @Nullable VersionedState<S> covering(String stream, long leastVersion) {
        if (!supports(stream)) {
            return null;
        }
        VersionedState<S> found = covering(stream, leastVersion, format::decode);
        return found == null ? covering(stream, leastVersion, format::upcast) : found;
    }

    private @Nullable VersionedState<S> covering(
            String stream, long leastVersion, Function<StoredSnapshot, @Nullable S> decoder) {
        return snapshotsOf(stream)
                .search(
                        Long.MAX_VALUE,
                        stored ->
                                stored.streamVersion() < leastVersion
                                        ? null
                                        : read(stored, decoder));
    }

    private @Nullable VersionedState<S> read(
            StoredSnapshot stored, Function<StoredSnapshot, @Nullable S> decoder) {
        try {
            S state = decoder.apply(stored);
            return state == null ? null : new VersionedState<>(state, stored.streamVersion());
        } catch (RuntimeException e) {
            warnOnce(
                    "ignoring an unusable snapshot of version %d: %s"
                            .formatted(stored.version(), e.getMessage()));
            return null;
        }
    }

    /**
     * Returns the last version that every kind of state has a snapshot for, or -1.
     *
     * @param replay computes the state at a version, from the events as far as they exist
     * @throws IllegalStateException if the snapshot of this kind differs from the replayed state
     */
    public long verifiedVersion(String stream, LongFunction<VersionedState<S>> replay) {
        if (!supports(stream)) {
            return -1;
        }
        StreamGeneration generation = new EventLookup(dispatcher).generation(stream);
        long least = Math.max(generation.startVersion(), generation.firstRetained() - 1);
        VersionedState<S> own = covering(stream, least, format::decode);
        if (own == null) {
            return -1;
        }
        VersionedState<S> replayed = replay.apply(own.version());
        if (replayed.version() > own.version()) {
            return -1; // the stream has a newer snapshot or generation by now
        }
        String changed = ValueComparator.difference(replayed.state(), own.state());
        if (changed != null) {
            throw new IllegalStateException(
                    "stream %s was not trimmed, because its snapshot at version %d differs from its events in %s: increase the snapshot version"
                            .formatted(stream, own.version(), changed));
        }
        long version = own.version();
        for (StoredSnapshot other : snapshotsOf(stream).newestOfEachKind()) {
            if (other.streamVersion() >= least
                    && other.streamVersion() < version
                    && read(other, format::decode) == null
                    && read(other, format::upcast) == null) {
                version = other.streamVersion();
            }
        }
        return version;
    }

    /** Stores a snapshot if one became due between {@code before} and {@code version}. */
    public void store(String stream, long before, long version, Supplier<VersionedState<S>> state) {
        if ((version + 1) / everyEvents <= (before + 1) / everyEvents || !supports(stream)) {
            return;
        }
        int chain = Math.floorMod(stream.hashCode(), WRITE_CHAINS);
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> earlier = pendingWrites.put(chain, end);
        var unused =
                (earlier == null ? CompletableFuture.completedFuture(null) : earlier)
                        .thenRunAsync(() -> append(stream, state.get()))
                        .whenComplete((stored, failure) -> {
                            end.complete(null);
                            if (failure != null) {
                                LOG.log(
                                        Level.DEBUG,
                                        "failed to store or trim the snapshots of {0}: {1}",
                                        stream,
                                        failure);
                            }
                        });
    }

    private void append(String stream, VersionedState<S> known) {
        byte[] payload;
        try {
            payload = format.encode(known.state());
        } catch (RuntimeException e) {
            warnOnce("not storing a snapshot that does not read back: " + e.getMessage());
            return;
        }
        SnapshotStream snapshots = snapshotsOf(stream);
        long last =
                snapshots.append(
                        ExpectedVersion.any(), payload, format.metadataAt(known.version()));
        try {
            if (!problems.contains(CANNOT_TRIM)) {
                snapshots.trimSuperseded(last);
            }
        } catch (RefusedException e) {
            if (!String.valueOf(e.getMessage()).startsWith("NOPERM")) {
                throw e;
            }
            warnOnce(CANNOT_TRIM);
        }
    }

    private SnapshotStream snapshotsOf(String stream) {
        return new SnapshotStream(dispatcher, rawQuery, stream);
    }

    private void warnOnce(String problem) {
        if (problems.size() < MAX_WARNINGS && problems.add(problem)) {
            LOG.log(Level.WARNING, "{0}: {1}", format.stateName(), problem);
        }
    }
}
