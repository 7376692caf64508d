package io.sierra.client.internal.aggregate;

import io.sierra.client.Codec;
import io.sierra.client.EventQuery;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.internal.Text;
import io.sierra.client.internal.codec.Fields;
import io.sierra.client.internal.codec.FlatJson;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.request.Range;
import io.sierra.client.internal.request.Trimming;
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
public final class Snapshots<S> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    public static final String SUFFIX = "~";
    private static final String NAME = "Snapshot";
    private static final String STREAM_VERSION = "stream_version";
    private static final String FIELDS = "fields";
    private static final int LANES = 16;

    /** The number of old snapshots that are trimmed at once. */
    private static final int TRIMMED_TOGETHER = 8;

    /** How many snapshots are searched for one that covers expired events. */
    private static final int MAX_SEARCHED = 32;

    private final Calls calls;
    private final Function<Range, EventQuery<RawEvent>> rawQuery;
    private final Codec codec;
    private final int everyEvents;
    private final Class<S> state;
    private final String version;
    private final String fields;

    /** The last pending write by stream hash. Writes are chained, so the newest is stored last. */
    private final Map<Integer, CompletableFuture<Void>> lanes = new ConcurrentHashMap<>();

    public Snapshots(
            Calls calls,
            Function<Range, EventQuery<RawEvent>> rawQuery,
            Codec codec,
            String eventVersions,
            int everyEvents,
            Class<S> state,
            int version) {
        if (everyEvents < 1) {
            throw new IllegalArgumentException(
                    "the snapshot interval must be at least 1 event, but got " + everyEvents);
        }
        this.calls = calls;
        this.rawQuery = rawQuery;
        this.codec = codec;
        this.everyEvents = everyEvents;
        this.state = state;
        this.version = Integer.toString(version);
        this.fields =
                UUID.nameUUIDFromBytes(Text.bytes(eventVersions + Fields.of(state))).toString();
    }

    /** Returns true if the stream id is short enough to take the snapshot suffix. */
    public static boolean arePossible(String stream) {
        return Text.bytes(stream + SUFFIX).length <= StreamId.MAX_LENGTH_BYTES;
    }

    /**
     * Returns the newest snapshot, or null if it is missing or incompatible with the state class.
     */
    public @Nullable Known<S> newest(String stream) {
        return find(stream, /* searched= */ 1, /* leastVersion= */ -1);
    }

    /** Returns a compatible snapshot at or after a version, skipping incompatible ones, or null. */
    public @Nullable Known<S> covering(String stream, long leastVersion) {
        return find(stream, MAX_SEARCHED, leastVersion);
    }

    private @Nullable Known<S> find(String stream, int searched, long leastVersion) {
        if (!arePossible(stream)) {
            return null;
        }
        PartitionKey key = Append.keyOf(stream);
        for (Recorded<RawEvent> stored :
                rawQuery.apply(Range.ofStream(stream + SUFFIX, key)).backwards().limit(searched)) {
            Map<String, String> metadata = stored.metadata().entries();
            String position = metadata.get(STREAM_VERSION);
            Known<S> known =
                    position != null && version.equals(metadata.get(FlatJson.EVENT_VERSION))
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

    /** Decodes a snapshot; null if incompatible. Older clients stored no {@code storedFields}. */
    private @Nullable Known<S> read(byte[] payload, @Nullable String storedFields, long position) {
        if (storedFields != null && !storedFields.equals(fields)) {
            return null;
        }
        try {
            S read = codec.decode(payload, state);
            return storedFields != null || Arrays.equals(codec.encode(read), payload)
                    ? new Known<>(read, position)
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

    /**
     * Stores a snapshot if an interval boundary lies between {@code before} and {@code version}.
     */
    public void store(String stream, long before, long version, Supplier<Known<S>> state) {
        if ((version + 1) / everyEvents <= (before + 1) / everyEvents || !arePossible(stream)) {
            return;
        }
        int lane = Math.floorMod(stream.hashCode(), LANES);
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> earlier = lanes.put(lane, end);
        var unused =
                (earlier == null ? CompletableFuture.completedFuture(null) : earlier)
                        .thenRunAsync(() -> append(stream, state.get()))
                        .whenComplete((stored, failure) -> {
                            end.complete(null);
                            if (failure != null) {
                                LOG.log(Level.DEBUG, "no snapshot of {0}: {1}", stream, failure);
                            }
                        });
    }

    private void append(String stream, Known<S> known) {
        Append append =
                new Append(Append.keyOf(stream), /* isKeyNamed= */ true, /* command= */ null);
        Metadata metadata =
                Metadata.NONE
                        .with(FlatJson.EVENT_VERSION, version)
                        .with(FIELDS, fields)
                        .with(STREAM_VERSION, Long.toString(known.version()));
        append.add(
                stream + SUFFIX,
                NAME,
                ExpectedVersion.any(),
                codec.encode(known.state()),
                Text.bytes(FlatJson.write(metadata.entries())));
        long stored = calls.call(append.toCall()).versions().get(0);
        new Trimming(calls, stream + SUFFIX, Append.keyOf(stream))
                .keepNewest(stored, TRIMMED_TOGETHER);
    }
}
