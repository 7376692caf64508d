package io.sierra.client.internal.aggregate;

import io.sierra.client.Codec;
import io.sierra.client.Metadata;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.ClassFingerprint;
import io.sierra.client.internal.codec.DeepObjectComparator;
import io.sierra.client.internal.codec.DeepObjectComparator.Strictness;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serializes and deserializes the snapshots of one aggregate state class, and upcasts snapshots of
 * earlier versions. Immutable.
 */
public final class SnapshotFormat<S> {
    /** The key under which an upcaster sees a state that is not a JSON object. */
    private static final String VALUE = "value";

    /** Ends the fields hash of a fallback snapshot, so that older clients ignore the snapshot. */
    private static final String FALLBACK = "~";

    private record Upcaster(int to, Consumer<Map<String, Object>> change) {}

    /**
     * A serialized state.
     *
     * @param altered a field that has its value but may behave differently, which makes the
     *     snapshot a fallback for expired events; null if there is none
     */
    record Encoded(byte[] payload, @Nullable String altered) {}

    private final Codec codec;
    private final Class<S> type;
    private final int version;
    private final String fields;
    private final Map<Integer, Upcaster> upcasters;

    public SnapshotFormat(Codec codec, String eventVersions, Class<S> type, int version) {
        this(
                codec,
                type,
                version,
                UUID.nameUUIDFromBytes(Utf8.bytes(eventVersions + ClassFingerprint.of(type)))
                        .toString(),
                Map.of());
    }

    private SnapshotFormat(
            Codec codec,
            Class<S> type,
            int version,
            String fields,
            Map<Integer, Upcaster> upcasters) {
        this.codec = codec;
        this.type = type;
        this.version = version;
        this.fields = fields;
        this.upcasters = upcasters;
    }

    /** Returns a copy that converts snapshots of version {@code from} to version {@code to}. */
    public SnapshotFormat<S> withUpcaster(int from, int to, Consumer<Map<String, Object>> change) {
        if (from >= version) {
            throw new IllegalArgumentException(
                    "the snapshots are at version %d, so they cannot have an upcaster from version %d"
                            .formatted(version, from));
        }
        if (to <= from || to > version) {
            throw new IllegalArgumentException(
                    "the upcaster's target version must be between %d and %d, but got %d"
                            .formatted(from + 1, version, to));
        }
        Map<Integer, Upcaster> more = new HashMap<>(upcasters);
        more.put(from, new Upcaster(to, change));
        return new SnapshotFormat<>(codec, type, version, fields, more);
    }

    String stateName() {
        return type.getName() + "-" + version;
    }

    Metadata metadataOf(AggregateState<S> known, Encoded encoded) {
        Metadata origin =
                upcasters.isEmpty()
                        ? Metadata.NONE.with(StoredSnapshot.ORIGIN, type.getSimpleName())
                        : Metadata.NONE;
        return origin.with(MetadataJsonCodec.EVENT_VERSION, Integer.toString(version))
                .with(StoredSnapshot.FIELDS, encoded.altered() == null ? fields : fields + FALLBACK)
                .with(StoredSnapshot.STREAM_VERSION, Long.toString(known.version()))
                .with(StoredSnapshot.ERASED_VERSION, Long.toString(known.erasedVersion()));
    }

    /** Serializes a state, or throws if the payload does not read back as the same state. */
    Encoded encode(S state, Strictness strictness) {
        byte[] payload = codec.encode(state);
        S copy = codec.decode(payload, type);
        String altered = difference(state, copy, strictness);
        String lost = altered == null ? null : difference(state, copy, Strictness.VALUES);
        if (lost != null) {
            throw new IllegalArgumentException("serialization loses or changes " + lost);
        }
        return new Encoded(payload, altered);
    }

    /** Returns the path of a field in which two states differ, or null. */
    @Nullable String difference(S state, S other, Strictness strictness) {
        if (DeepObjectComparator.difference(state, other, strictness) == null) {
            return null;
        }
        List.of(state, other).forEach(codec::encode); // the codec's getters may fill lazy fields
        return DeepObjectComparator.difference(state, other, strictness);
    }

    /** Like {@link #decode}, but also accepts a fallback snapshot. */
    @Nullable S decodeAny(StoredSnapshot stored) {
        return stored.version() == version && (fields + FALLBACK).equals(stored.fields())
                ? codec.decode(stored.payload(), type)
                : decode(stored);
    }

    /** Returns the state in a snapshot of this kind, or null. Throws if it cannot be decoded. */
    @Nullable S decode(StoredSnapshot stored) {
        String storedFields = stored.fields();
        if (stored.version() != version || (storedFields != null && !storedFields.equals(fields))) {
            return null;
        }
        S state = codec.decode(stored.payload(), type);
        return storedFields != null || Arrays.equals(codec.encode(state), stored.payload())
                ? state
                : null;
    }

    /**
     * Returns the state in a snapshot of an earlier version, or null if an upcaster is missing.
     * Throws if the result has other fields than the state, as another handler's snapshot does.
     */
    @Nullable S upcast(StoredSnapshot stored) {
        if (stored.version() >= version) {
            return null;
        }
        Object json = codec.decode(stored.payload(), Object.class);
        for (int from = stored.version(); from < version; ) {
            Upcaster step = upcasters.get(from);
            if (step == null) {
                return null;
            }
            json = apply(step.change(), json);
            from = step.to();
        }
        S state;
        try {
            state = codec.decode(codec.encode(json), type);
        } catch (RuntimeException e) {
            if (!(json instanceof Map<?, ?> object) || !object.keySet().equals(Set.of(VALUE))) {
                throw e;
            }
            json = Objects.requireNonNull(object.get(VALUE)); // the state is not a JSON object
            state = codec.decode(codec.encode(json), type);
        }
        Set<String> given = pathsOf(json);
        Set<String> expected =
                pathsOf(codec.decode(encode(state, Strictness.VALUES).payload(), Object.class));
        if (!given.equals(expected)) {
            Set<String> all = new TreeSet<>(given);
            all.addAll(expected);
            all.removeIf(path -> given.contains(path) && expected.contains(path));
            throw new IllegalArgumentException(
                    "the upcast leaves missing or unknown fields " + all);
        }
        return state;
    }

    private static Object apply(Consumer<Map<String, Object>> change, Object json) {
        Map<String, Object> entries = new LinkedHashMap<>();
        if (json instanceof Map<?, ?> object) {
            object.forEach((name, value) -> entries.put(String.valueOf(name), value));
        } else {
            entries.put(VALUE, json);
        }
        change.accept(entries);
        return entries;
    }

    /** Returns the paths of all fields that are not null. */
    private Set<String> pathsOf(Object json) {
        Set<String> paths = new TreeSet<>();
        addPaths(type.getSimpleName(), codec.decode(codec.encode(json), Object.class), paths);
        return paths;
    }

    private static void addPaths(String path, @Nullable Object json, Set<String> paths) {
        if (json instanceof Map<?, ?> object) {
            object.forEach((name, value) -> addPaths(path + "." + name, value, paths));
        } else if (json instanceof List<?> array) {
            array.forEach(element -> addPaths(path, element, paths));
        }
        if (json != null) {
            paths.add(path);
        }
    }
}
