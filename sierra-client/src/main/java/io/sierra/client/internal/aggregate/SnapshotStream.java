package io.sierra.client.internal.aggregate;

import io.sierra.client.EventQuery;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamEraser;
import io.sierra.client.internal.request.StreamGeneration;
import io.sierra.client.internal.request.StreamTrimmer;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Searches, appends to and trims the stream that holds the snapshots of one aggregate. Command
 * handlers with different state classes, and the folds of other clients, may share that stream.
 */
final class SnapshotStream {

    /** The number of old snapshots that are trimmed at once. */
    private static final int TRIM_BATCH = 8;

    private static final int PAGE_SNAPSHOTS = 16;

    private final RetryingCommandSender dispatcher;
    private final String aggregate;
    private final String id;
    private final PartitionKey key;
    private final EventQuery<RawEvent> query;

    SnapshotStream(
            RetryingCommandSender dispatcher,
            Function<ScanTarget, EventQuery<RawEvent>> rawQuery,
            String aggregate) {
        this.dispatcher = dispatcher;
        this.aggregate = aggregate;
        this.id = SnapshotStreams.of(aggregate);
        this.key = AppendRequest.keyOf(aggregate);
        this.query = rawQuery.apply(ScanTarget.ofStream(id, key));
    }

    /** Reads about {@code limit} snapshots, last first, until {@code read} returns a result. */
    <T> @Nullable T search(long limit, Function<StoredSnapshot, @Nullable T> read) {
        return searchEvents(
                limit,
                event -> {
                    StoredSnapshot stored = StoredSnapshot.of(event);
                    return stored == null ? null : read.apply(stored);
                });
    }

    private <T> @Nullable T searchEvents(
            long limit, Function<Recorded<RawEvent>, @Nullable T> read) {
        EventQuery<RawEvent> page = query.backwards().limit(1); // usually the last one fits
        for (long left = limit; left > 0; ) {
            long oldest = 0;
            for (Recorded<RawEvent> event : page) {
                T result = read.apply(event);
                if (result != null) {
                    return result;
                }
                oldest = event.version();
                left--;
            }
            if (oldest == 0) {
                break;
            }
            page = query.backwards().from(oldest - 1).limit(PAGE_SNAPSHOTS);
        }
        return null;
    }

    /** Returns, for each kind of state, the snapshot that includes the most events. */
    Collection<StoredSnapshot> newestOfEachKind() {
        Map<String, StoredSnapshot> newest = new LinkedHashMap<>();
        var unused =
                search(
                        Long.MAX_VALUE,
                        stored -> {
                            newest.merge(
                                    stored.kind(),
                                    stored,
                                    (a, b) -> a.streamVersion() >= b.streamVersion() ? a : b);
                            return null;
                        });
        return newest.values();
    }

    /** Returns the snapshots of folds, last first. */
    private List<FoldSnapshot> foldSnapshots() {
        List<FoldSnapshot> found = new ArrayList<>();
        var unused =
                searchEvents(
                        Long.MAX_VALUE,
                        event -> {
                            FoldSnapshot snapshot = FoldSnapshot.of(event);
                            if (snapshot != null) {
                                found.add(snapshot);
                            }
                            return null;
                        });
        return found;
    }

    /** Throws if a fold has a snapshot here, because a fold fails once its stream is trimmed. */
    void requireNoFold() {
        List<FoldSnapshot> found = foldSnapshots();
        if (found.isEmpty()) {
            return;
        }
        String fold = found.get(0).fold();
        List<Long> versions =
                found.stream()
                        .filter(snapshot -> snapshot.fold().equals(fold))
                        .map(FoldSnapshot::version)
                        .toList();
        throw new IllegalStateException(
                "stream %s was not trimmed, because the fold %s needs all its events: stop trimming, or retire the fold and run EERASE %s <version> <version> PARTITION_KEY %s for its snapshots %s"
                        .formatted(aggregate, fold, id, key, versions));
    }

    /** Appends a snapshot, and returns its version in the snapshot stream. */
    long append(ExpectedVersion expected, byte[] payload, Metadata metadata) {
        return append(expected, payload, Utf8.bytes(MetadataJsonCodec.write(metadata.entries())));
    }

    private long append(ExpectedVersion expected, byte[] payload, byte[] metadata) {
        AppendRequest append = new AppendRequest(key, /* sendsKey= */ true, /* command= */ null);
        append.add(id, SnapshotStreams.EVENT_NAME, expected, payload, metadata);
        return dispatcher.call(append.toCall()).versions().get(0);
    }

    /**
     * Trims old snapshots if a batch is due. A trim removes a prefix, so the newest snapshot of
     * another kind or of a fold is first copied to the end. Does nothing in a store where nothing
     * has expired yet, because the first trim changes the format of the store.
     *
     * @param last the version of the snapshot that was just appended
     */
    void trimSuperseded(long last) {
        long end = last - 1; // a lagging node still reads the previous snapshot
        if (end < TRIM_BATCH || end % TRIM_BATCH != 0) {
            return;
        }
        StreamGeneration generation = dispatcher.await(StreamGeneration.of(dispatcher, id, key));
        if (!generation.expiryEnabled()
                || end - generation.firstRetained() < TRIM_BATCH
                || at(last) == null) { // a node that lags may not show every kind
            return;
        }
        long tail = last;
        for (long version : versionsToKeep()) {
            if (version < end) {
                tail = copy(version, tail);
            }
        }
        var unused =
                dispatcher.await(
                        new StreamTrimmer(dispatcher, id, key)
                                .start(StreamTrimmer.newId(), "BEFORE", end));
    }

    private List<Long> versionsToKeep() {
        List<Long> versions = new ArrayList<>();
        newestOfEachKind().forEach(kept -> versions.add(kept.event().version()));
        Set<List<String>> kinds = new HashSet<>();
        for (FoldSnapshot snapshot : foldSnapshots()) {
            if (kinds.add(snapshot.kind())) {
                versions.add(snapshot.version());
            }
        }
        return versions;
    }

    /**
     * Appends a snapshot again after the version {@code tail}, and returns the new last version.
     * The copy has the original's bytes, because {@link Metadata} turns numbers into strings.
     */
    private long copy(long version, long tail) {
        StoredEvent original = at(version);
        if (original == null || original.isErased()) {
            return tail;
        }
        long copy = append(ExpectedVersion.at(tail), original.payload(), original.metadata());
        StoredEvent afterwards = at(version);
        if (afterwards != null && afterwards.isErased()) {
            // The original was erased meanwhile, and its copy must not bring it back.
            var unused =
                    new StreamEraser(dispatcher, key, StreamTrimmer.newId()).erase(id, copy, copy);
        }
        return copy;
    }

    private @Nullable StoredEvent at(long version) {
        return new EventLookup(dispatcher).at(ScanTarget.ofStream(id, key), version);
    }
}
