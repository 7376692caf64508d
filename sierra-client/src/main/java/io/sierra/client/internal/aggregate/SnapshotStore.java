package io.sierra.client.internal.aggregate;

import io.sierra.client.EventQuery;
import io.sierra.client.RawEvent;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.DeepObjectComparator.Strictness;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamGeneration;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads and saves snapshots of aggregate states. The snapshots of {@code order-17} are events of
 * the stream {@code order-17~}, under the same partition key. Writes are asynchronous, because a
 * lost snapshot only costs a longer replay.
 */
public final class SnapshotStore<S> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final int WRITE_CHAINS = 16;

    /** How many snapshots are searched if the events could be replayed instead. */
    private static final int MAX_SEARCHED = 16;

    private static final int MAX_WARNINGS = 100;
    private static final String SKIP_OTHER_HANDLERS =
            "skip the versions of other handlers with upcastSnapshots(from, to, change)";
    private static final String CANNOT_TRIM = "old snapshots stay, because the user may not trim";

    private final RetryingCommandSender dispatcher;
    private final Function<ScanTarget, EventQuery<RawEvent>> rawQuery;
    private final SnapshotFailureTracker health;
    private final int everyEvents;
    private final SnapshotFormat<S> format;

    /** The last pending write by stream hash. Writes are chained, so the newest is stored last. */
    private final Map<Integer, CompletableFuture<Void>> pendingWrites = new ConcurrentHashMap<>();

    /** The problems that have been logged. */
    private final Set<String> problems = ConcurrentHashMap.newKeySet();

    /** Applies the stream's events up to a version, as far as they exist. */
    public interface Replay<S> {
        AggregateState<S> advance(AggregateState<S> from, long version);
    }

    public SnapshotStore(
            RetryingCommandSender dispatcher,
            Function<ScanTarget, EventQuery<RawEvent>> rawQuery,
            SnapshotFailureTracker health,
            int everyEvents,
            SnapshotFormat<S> format) {
        if (everyEvents < 1) {
            throw new IllegalArgumentException(
                    "the snapshot interval must be at least 1 event, but got " + everyEvents);
        }
        this.dispatcher = dispatcher;
        this.rawQuery = rawQuery;
        this.health = health;
        this.everyEvents = everyEvents;
        this.format = format;
    }

    /** Returns a copy that converts snapshots of version {@code from} to version {@code to}. */
    public SnapshotStore<S> withUpcaster(int from, int to, Consumer<Map<String, Object>> change) {
        return new SnapshotStore<>(
                dispatcher, rawQuery, health, everyEvents, format.withUpcaster(from, to, change));
    }

    /** Returns true if the stream id is short enough to take the snapshot suffix. */
    private static boolean supports(String stream) {
        return Utf8.bytes(SnapshotStreams.of(stream)).length <= StreamId.MAX_LENGTH_BYTES;
    }

    /** Returns the newest snapshot of this kind of state, or null if the user can read none. */
    public @Nullable AggregateState<S> newest(String stream) {
        if (!supports(stream)) {
            return null;
        }
        try {
            return snapshotsOf(stream).search(MAX_SEARCHED, stored -> read(stored, format::decode));
        } catch (RefusedException e) {
            if (!e.code().equals("NOPERM")) {
                throw e;
            }
            warnOnce("replaying all events, because the user may not read the streams <stream>~");
            return null;
        }
    }

    /**
     * Returns a snapshot at or after a version, or null. Only this method uses upcasts and fallback
     * snapshots, because a replay is the safer way to a state as long as the events exist.
     */
    public @Nullable AggregateState<S> covering(
            String stream, long leastVersion, Replay<S> replay) {
        if (!supports(stream)) {
            return null;
        }
        AggregateState<S> found = search(stream, leastVersion, format::decodeAny);
        return found == null ? upcast(stream, leastVersion, replay) : found;
    }

    /**
     * Returns the newest upcast snapshot, or null. A snapshot version does not identify a handler,
     * so all kinds that the upcasters accept must lead to the same state.
     */
    private @Nullable AggregateState<S> upcast(String stream, long leastVersion, Replay<S> replay) {
        Collection<StoredSnapshot> kinds = snapshotsOf(stream).newestOfEachKind();
        List<StoredSnapshot> accepted =
                kinds.stream().filter(stored -> read(stored, format::upcast) != null).toList();
        for (StoredSnapshot old : accepted) {
            if (old.streamVersion() < leastVersion
                    && accepted.stream().anyMatch(old::isOfOtherHandlerThan)) {
                warnOnce("ignoring snapshots of different state classes: " + SKIP_OTHER_HANDLERS);
                return null;
            }
        }
        List<AggregateState<S>> candidates =
                accepted.stream()
                        .filter(stored -> stored.streamVersion() >= leastVersion)
                        .sorted(Comparator.comparingLong(StoredSnapshot::streamVersion).reversed())
                        .map(stored -> read(stored, format::upcast))
                        .filter(Objects::nonNull)
                        .toList();
        if (candidates.isEmpty()) {
            return null;
        }
        AggregateState<S> newest = candidates.get(0);
        for (AggregateState<S> older : candidates.subList(1, candidates.size())) {
            S replayed = replay.advance(older, newest.version()).state();
            String changed = format.difference(replayed, newest.state(), Strictness.VALUES);
            if (changed != null) {
                warnOnce(
                        "ignoring snapshots whose upcasts disagree in %s: %s"
                                .formatted(changed, SKIP_OTHER_HANDLERS));
                return null;
            }
        }
        return newest;
    }

    private @Nullable AggregateState<S> search(
            String stream, long leastVersion, Function<StoredSnapshot, @Nullable S> decoder) {
        return snapshotsOf(stream)
                .search(
                        Long.MAX_VALUE,
                        stored ->
                                stored.streamVersion() < leastVersion
                                        ? null
                                        : read(stored, decoder));
    }

    private @Nullable AggregateState<S> read(
            StoredSnapshot stored, Function<StoredSnapshot, @Nullable S> decoder) {
        try {
            S state = decoder.apply(stored);
            return state == null
                    ? null
                    : new AggregateState<>(state, stored.streamVersion(), stored.erasedVersion());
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
     * @throws IllegalStateException if the snapshot of this kind differs from the replayed state,
     *     or a fold has a snapshot
     */
    public long verifiedVersion(String stream, S initial, Replay<S> replay) {
        if (!supports(stream)) {
            return -1;
        }
        snapshotsOf(stream).requireNoFold();
        StreamGeneration generation = new EventLookup(dispatcher).generation(stream);
        long least = Math.max(generation.startVersion(), generation.firstRetained() - 1);
        AggregateState<S> own = search(stream, least, format::decode);
        if (own == null) {
            return -1;
        }
        AggregateState<S> replayed =
                replay.advance(new AggregateState<>(initial, -1), own.version());
        if (replayed.version() > own.version()) {
            return -1; // the stream has a newer snapshot or generation by now
        }
        String changed = format.difference(replayed.state(), own.state(), Strictness.BEHAVIOR);
        if (changed != null) {
            throw new IllegalStateException(
                    "stream %s was not trimmed, because its snapshot at version %d differs from its events in %s: increase the snapshot version"
                            .formatted(stream, own.version(), changed));
        }
        long version = own.version();
        for (StoredSnapshot other : snapshotsOf(stream).newestOfEachKind()) {
            if (other.streamVersion() >= least
                    && other.streamVersion() < version
                    && read(other, format::decodeAny) == null
                    && (read(other, format::upcast) == null
                            || upcast(stream, least, replay) == null)) {
                version = other.streamVersion();
            }
        }
        return version;
    }

    /** Stores a snapshot if one became due between {@code before} and {@code version}. */
    public void store(
            String stream,
            long before,
            long version,
            boolean isMutable,
            Supplier<AggregateState<S>> state) {
        if ((version + 1) / everyEvents <= (before + 1) / everyEvents) {
            return;
        } else if (!supports(stream)) {
            health.failed(
                    format.stateName(),
                    stream,
                    new IllegalArgumentException("the stream id is too long for snapshots"));
            return;
        }
        Strictness strictness = isMutable ? Strictness.SORTING : Strictness.BEHAVIOR;
        int chain = Math.floorMod(stream.hashCode(), WRITE_CHAINS);
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> earlier = pendingWrites.put(chain, end);
        var unused =
                (earlier == null ? CompletableFuture.completedFuture(null) : earlier)
                        .thenRunAsync(() -> append(stream, state, strictness))
                        .whenComplete((stored, failure) -> {
                            end.complete(null);
                            if (failure != null) {
                                LOG.log(
                                        Level.DEBUG,
                                        "failed to trim the snapshots of {0}: {1}",
                                        stream,
                                        failure);
                            }
                        });
    }

    private void append(String stream, Supplier<AggregateState<S>> state, Strictness strictness) {
        SnapshotStream snapshots = snapshotsOf(stream);
        long last;
        try {
            AggregateState<S> known = state.get();
            SnapshotFormat.Encoded encoded = format.encode(known.state(), strictness);
            if (encoded.altered() != null) {
                warnOnce(
                        "snapshots are used only for expired events, because serialization changes "
                                + encoded.altered());
                long due = (known.version() + 1) / everyEvents * everyEvents - 1;
                if (search(stream, due, format::decodeAny) != null) {
                    health.stored(format.stateName(), stream);
                    return; // every load replays the events, so the same snapshot is due again
                }
            }
            last =
                    snapshots.append(
                            ExpectedVersion.any(),
                            encoded.payload(),
                            format.metadataOf(known, encoded));
        } catch (RuntimeException | StackOverflowError | LinkageError e) {
            health.failed(format.stateName(), stream, e);
            return;
        }
        health.stored(format.stateName(), stream);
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
