package io.sierra.client.internal.aggregate;

import io.sierra.client.Codec;
import io.sierra.client.Metadata;
import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.ClassFingerprint;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.ValueComparator;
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

/** Converts between one kind of state and its snapshots. Immutable. */
public final class SnapshotFormat<S> {
    /** The key under which an upcaster sees a state that is not a JSON object. */
    private static final String VALUE = "value";

    private final Codec codec;
    private final Class<S> type;
    private final int version;
    private final String fields;
    private final Map<Integer, Consumer<Map<String, Object>>> upcasters;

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
            Map<Integer, Consumer<Map<String, Object>>> upcasters) {
        this.codec = codec;
        this.type = type;
        this.version = version;
        this.fields = fields;
        this.upcasters = upcasters;
    }

    /** Returns a copy that converts snapshots of version {@code from} to the next version. */
    public SnapshotFormat<S> withUpcaster(int from, Consumer<Map<String, Object>> change) {
        if (from >= version) {
            throw new IllegalArgumentException(
                    "the snapshots are at version %d, so they cannot have an upcaster from version %d"
                            .formatted(version, from));
        }
        Map<Integer, Consumer<Map<String, Object>>> more = new HashMap<>(upcasters);
        more.put(from, change);
        return new SnapshotFormat<>(codec, type, version, fields, more);
    }

    String stateName() {
        return type.getName();
    }

    Metadata metadataAt(long streamVersion) {
        return Metadata.NONE
                .with(MetadataJsonCodec.EVENT_VERSION, Integer.toString(version))
                .with(StoredSnapshot.FIELDS, fields)
                .with(StoredSnapshot.STREAM_VERSION, Long.toString(streamVersion));
    }

    /** Serializes a state, or throws if the payload does not read back as the same state. */
    byte[] encode(S state) {
        byte[] payload = codec.encode(state);
        String changed = ValueComparator.difference(state, codec.decode(payload, type));
        if (changed != null) {
            throw new IllegalArgumentException("serialization loses or changes " + changed);
        }
        return payload;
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
        for (int from = stored.version(); from < version; from++) {
            Consumer<Map<String, Object>> change = upcasters.get(from);
            if (change == null) {
                return null;
            }
            json = apply(change, json);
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
        Set<String> expected = pathsOf(codec.decode(encode(state), Object.class));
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
