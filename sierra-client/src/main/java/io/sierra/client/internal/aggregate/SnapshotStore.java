package io.sierra.client.internal.aggregate;

import io.sierra.client.Codec;
import io.sierra.client.EventQuery;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.ClassFingerprint;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamTrimmer;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.lang.System.Logger.Level;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores snapshots of {@code order-17} as events of the stream {@code order-17~}, under the same
 * partition key. Writes are asynchronous, because a lost snapshot only costs a longer replay.
 */
public final class SnapshotStore<S> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    public static final String SUFFIX = "~";
    private static final String NAME = "Snapshot";
    private static final String STREAM_VERSION = "stream_version";
    private static final String FIELDS = "fields";
    private static final int WRITE_CHAINS = 16;

    /** The number of old snapshots that are trimmed at once. */
    private static final int TRIM_BATCH = 8;

    /** How many snapshots are searched for one that covers expired events. */
    private static final int MAX_SEARCHED = 32;

    private final RetryingDispatcher dispatcher;
    private final Function<ScanTarget, EventQuery<RawEvent>> rawQuery;
    private final Codec codec;
    private final int everyEvents;
    private final Class<S> state;
    private final String version;
    private final String fields;

    /** The last pending write by stream hash. Writes are chained, so the newest is stored last. */
    private final Map<Integer, CompletableFuture<Void>> pendingWrites = new ConcurrentHashMap<>();

    public SnapshotStore(
            RetryingDispatcher dispatcher,
            Function<ScanTarget, EventQuery<RawEvent>> rawQuery,
            Codec codec,
            String eventVersions,
            int everyEvents,
            Class<S> state,
            int version) {
        if (everyEvents < 1) {
            throw new IllegalArgumentException(
                    "the snapshot interval must be at least 1 event, but got " + everyEvents);
        }
        this.dispatcher = dispatcher;
        this.rawQuery = rawQuery;
        this.codec = codec;
        this.everyEvents = everyEvents;
        this.state = state;
        this.version = Integer.toString(version);
        this.fields =
                UUID.nameUUIDFromBytes(Utf8.bytes(eventVersions + ClassFingerprint.of(state)))
                        .toString();
    }

    /** Returns true if the stream id is short enough to take the snapshot suffix. */
    public static boolean supports(String stream) {
        return Utf8.bytes(stream + SUFFIX).length <= StreamId.MAX_LENGTH_BYTES;
    }

    /** Returns the newest snapshot, or null if it is missing or does not fit the state class. */
    public @Nullable VersionedState<S> newest(String stream) {
        return find(stream, /* searched= */ 1, /* leastVersion= */ -1);
    }

    /** Returns a compatible snapshot at or after a version, skipping incompatible ones, or null. */
    public @Nullable VersionedState<S> covering(String stream, long leastVersion) {
        return find(stream, MAX_SEARCHED, leastVersion);
    }

    private @Nullable VersionedState<S> find(String stream, int searched, long leastVersion) {
        if (!supports(stream)) {
            return null;
        }
        PartitionKey key = AppendRequest.keyOf(stream);
        for (Recorded<RawEvent> stored :
                rawQuery.apply(ScanTarget.ofStream(stream + SUFFIX, key))
                        .backwards()
                        .limit(searched)) {
            Map<String, String> metadata = stored.metadata().entries();
            String position = metadata.get(STREAM_VERSION);
            VersionedState<S> known =
                    position != null
                                    && version.equals(metadata.get(MetadataJsonCodec.EVENT_VERSION))
                            ? read(
                                    stored.event().payload(),
                                    metadata.get(FIELDS),
                                    Long.parseLong(position))
                            : null;
            if (known != null && known.version() >= leastVersion) {
                return known;
            }
        }
        return null;
    }

    /**
     * Decodes a snapshot, or returns null if it is incompatible. {@code storedFields} is null for a
     * snapshot that an older client wrote.
     */
    private @Nullable VersionedState<S> read(
            byte[] payload, @Nullable String storedFields, long position) {
        if (storedFields != null && !storedFields.equals(fields)) {
            return null;
        }
        try {
            S read = codec.decode(payload, state);
            return storedFields != null || Arrays.equals(codec.encode(read), payload)
                    ? new VersionedState<>(read, position)
                    : null;
        } catch (RuntimeException e) {
            LOG.log(
                    Level.WARNING,
                    "ignoring an unusable snapshot; if {0} has changed, increase the snapshot"
                            + " version: {1}",
                    state,
                    e.getMessage());
            return null;
        }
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
                                        "failed to store a snapshot of {0}: {1}",
                                        stream,
                                        failure);
                            }
                        });
    }

    private void append(String stream, VersionedState<S> known) {
        AppendRequest append =
                new AppendRequest(
                        AppendRequest.keyOf(stream), /* sendsKey= */ true, /* command= */ null);
        Metadata metadata =
                Metadata.NONE
                        .with(MetadataJsonCodec.EVENT_VERSION, version)
                        .with(FIELDS, fields)
                        .with(STREAM_VERSION, Long.toString(known.version()));
        append.add(
                stream + SUFFIX,
                NAME,
                ExpectedVersion.any(),
                codec.encode(known.state()),
                Utf8.bytes(MetadataJsonCodec.write(metadata.entries())));
        long stored = dispatcher.call(append.toCall()).versions().get(0);
        new StreamTrimmer(dispatcher, stream + SUFFIX, AppendRequest.keyOf(stream))
                .trimSuperseded(stored, TRIM_BATCH);
    }
}
