package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.DeepObjectComparator;
import io.sierra.client.internal.codec.DeepObjectComparator.Strictness;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.ObjectContentHasher;
import io.sierra.client.internal.codec.SerializationLossDetector;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Maps the classes of a sealed interface to event names, and upcasts old payloads. */
final class SealedEventTypes<E> extends EventTypes<E> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Matches a version number. Other applications may store any text under the same key. */
    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");

    private final Class<E> sealed;
    private final Codec codec;

    /** Event classes by current and former name. */
    private final Map<String, Class<? extends E>> classes;

    /** Upcasters by source version. A null value means that the payload needs no change. */
    private final Map<SchemaVersion, @Nullable Consumer<Map<String, Object>>> upcasters;

    /** Classes for which an event has survived a serialization round trip without losing fields. */
    private final Set<Class<?>> verifiedClasses = ConcurrentHashMap.newKeySet();

    /** Classes for which a value that changes in a round trip has been logged. */
    private final Set<Class<?>> reportedClasses = ConcurrentHashMap.newKeySet();

    private record SchemaVersion(Class<?> type, int version) {}

    private SealedEventTypes(
            Class<E> sealed,
            Codec codec,
            Map<String, Class<? extends E>> classes,
            Map<SchemaVersion, @Nullable Consumer<Map<String, Object>>> upcasters) {
        this.sealed = sealed;
        this.codec = codec;
        this.classes = classes;
        this.upcasters = upcasters;
    }

    static <E> SealedEventTypes<E> forSealed(Class<E> sealed, Codec codec) {
        Map<String, Class<? extends E>> classes = new LinkedHashMap<>();
        collect(sealed, classes);
        return new SealedEventTypes<>(sealed, codec, classes, Map.of());
    }

    private static <E> void collect(
            Class<? extends E> type, Map<String, Class<? extends E>> classes) {
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                collect(permitted.asSubclass(type), classes);
            }
            return;
        }
        if (type.isInterface() && !type.isAnnotationPresent(EventName.class)) {
            throw new IllegalArgumentException(
                    type.getName() + " must be sealed so that its event classes can be found");
        }
        EventName name = nameAnnotation(type);
        add(name.value(), type, classes);
        for (String former : name.formerly()) {
            add(former, type, classes);
        }
    }

    private static <E> void add(
            String name, Class<? extends E> type, Map<String, Class<? extends E>> classes) {
        Class<? extends E> other = classes.put(name, type);
        if (other != null && other != type) { // a record may implement two sealed interfaces
            throw new IllegalArgumentException(
                    "%s and %s both have the event name %s"
                            .formatted(other.getName(), type.getName(), name));
        }
    }

    @Override
    public EventTypes<E> unchanged(String name, int version) {
        return with(name, version, /* change= */ null);
    }

    @Override
    void requireUpcasts() {
        classes.forEach((name, type) -> {
            int current = nameAnnotation(type).version();
            for (int version = 1; version < current; version++) {
                if (!upcasters.containsKey(new SchemaVersion(type, version))) {
                    throw new IllegalArgumentException(
                            "%s is at version %d, but has no upcaster from version %d to %d: register one with upcast() or unchanged()"
                                    .formatted(name, current, version, version + 1));
                }
            }
        });
    }

    @Override
    public EventTypes<E> upcast(String name, int version, Consumer<Map<String, Object>> change) {
        return with(name, version, change);
    }

    private EventTypes<E> with(
            String name, int version, @Nullable Consumer<Map<String, Object>> change) {
        Class<? extends E> type = classes.get(name);
        if (type == null) {
            throw new IllegalArgumentException(
                    "cannot register an upcaster: no class has the event name " + name);
        }
        if (version < 1 || version >= nameAnnotation(type).version()) {
            throw new IllegalArgumentException(
                    "%s is at version %d, so it cannot have an upcaster from version %d"
                            .formatted(name, nameAnnotation(type).version(), version));
        }
        Map<SchemaVersion, @Nullable Consumer<Map<String, Object>>> more = new HashMap<>(upcasters);
        more.put(new SchemaVersion(type, version), change);
        return new SealedEventTypes<>(sealed, codec, classes, more);
    }

    private static EventName nameAnnotation(Class<?> type) {
        EventName name = type.getAnnotation(EventName.class);
        if (name == null) {
            throw new IllegalArgumentException(
                    type.getName()
                            + " has no @EventName: annotate every event class with its event name");
        }
        return name;
    }

    @Override
    Codec codec() {
        return codec;
    }

    @Override
    String nameOf(E event) {
        return nameAnnotation(event.getClass()).value();
    }

    @Override
    String versions() {
        Map<String, Integer> versions = new TreeMap<>();
        for (Class<?> type : classes.values()) {
            EventName name = nameAnnotation(type);
            if (name.version() > 1) {
                versions.put(name.value(), name.version());
            }
        }
        return versions.toString();
    }

    @Override
    byte[] payloadOf(E event) {
        byte[] payload = codec.encode(event);
        Class<?> type = event.getClass();
        try {
            Object read = codec.decode(payload, type);
            if (!verifiedClasses.contains(type)) {
                requireNoLostField(payload, codec.encode(read));
                verifiedClasses.add(type);
            }
            if (!type.isRecord() || !event.equals(read)) {
                checkValues(event, read);
            }
            return payload;
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "%s was not stored because it cannot be deserialized: %s"
                            .formatted(nameOf(event), e.getMessage()),
                    e);
        }
    }

    /** Only logs a changed value, because a mapper may change it on purpose, for example to UTC. */
    private void checkValues(Object event, Object read) {
        if (!reportedClasses.contains(event.getClass())
                && !ObjectContentHasher.of(event).isPartial()) {
            String changed = DeepObjectComparator.difference(event, read, Strictness.BEHAVIOR);
            if (changed != null && reportedClasses.add(event.getClass())) {
                LOG.log(Level.WARNING, "{0} does not read back as it was written", changed);
            }
        }
    }

    private void requireNoLostField(byte[] payload, byte[] afterReading) {
        if (Arrays.equals(payload, afterReading)) {
            return;
        }
        Map<String, Object> fields;
        Map<String, Object> left;
        try {
            fields = fieldsOf(payload);
            left = fieldsOf(afterReading);
        } catch (RuntimeException e) {
            return; // not a JSON object, or the codec cannot decode maps
        }
        String lost = SerializationLossDetector.of(fields, left);
        if (lost != null) {
            throw new IllegalArgumentException("deserialization loses the field " + lost);
        }
    }

    @Override
    Metadata metadataOf(E event, Metadata given) {
        int version = nameAnnotation(event.getClass()).version();
        return version == 1
                ? given.without(MetadataJsonCodec.EVENT_VERSION)
                : given.with(MetadataJsonCodec.EVENT_VERSION, Integer.toString(version));
    }

    @Override
    List<String> namesOf(Class<? extends E> type) {
        List<String> names = new ArrayList<>();
        classes.forEach((name, stored) -> {
            if (type.isAssignableFrom(stored)) {
                names.add(name);
            }
        });
        return names;
    }

    @Override
    List<String> names() {
        return List.copyOf(classes.keySet());
    }

    @Override
    Map<String, Integer> versionsByName() {
        Map<String, Integer> versions = new HashMap<>();
        classes.forEach((name, type) -> versions.put(name, nameAnnotation(type).version()));
        return versions;
    }

    @Override
    boolean isNewer(StoredEvent stored) {
        Class<?> type = classes.get(stored.name());
        if (type == null || !Utf8.of(stored.metadata()).contains(MetadataJsonCodec.EVENT_VERSION)) {
            return false; // the common case, which avoids parsing the metadata
        }
        String version =
                Metadata.ofStored(stored.metadata()).entries().get(MetadataJsonCodec.EVENT_VERSION);
        return version != null
                && NUMBER.matcher(version).matches()
                && Integer.parseInt(version) > nameAnnotation(type).version();
    }

    @Override
    E eventOf(StoredEvent stored, Metadata metadata) {
        Class<? extends E> type = classes.get(stored.name());
        if (type == null) {
            throw new UnreadableEventException(
                    "%s has the name %s, which matches no event class of %s; if the event was renamed, add the old name to @EventName(formerly)"
                            .formatted(describe(stored), stored.name(), sealed.getSimpleName()));
        }
        if (isNewer(stored)) {
            throw new UnreadableEventException(
                    "%s is a %s of schema version %s, but this application supports only versions up to %d"
                            .formatted(
                                    describe(stored),
                                    stored.name(),
                                    metadata.entries().get(MetadataJsonCodec.EVENT_VERSION),
                                    nameAnnotation(type).version()));
        }
        try {
            return decode(upcastPayload(stored.payload(), type, metadata), type);
        } catch (RuntimeException e) {
            throw new UnreadableEventException(
                    "%s, %s: %s".formatted(describe(stored), stored.name(), e.getMessage()));
        }
    }

    private static String describe(StoredEvent stored) {
        return "event %d of stream %s".formatted(stored.version(), stored.stream());
    }

    private byte[] upcastPayload(byte[] payload, Class<? extends E> type, Metadata metadata) {
        int current = nameAnnotation(type).version();
        if (current == 1) {
            return payload;
        }
        String stored = metadata.entries().get(MetadataJsonCodec.EVENT_VERSION);
        Map<String, Object> fields = null;
        for (int version = stored == null ? 1 : Integer.parseInt(stored);
                version < current;
                version++) {
            Consumer<Map<String, Object>> change = upcasters.get(new SchemaVersion(type, version));
            if (change != null) {
                fields = fields == null ? fieldsOf(payload) : fields;
                change.accept(fields);
            }
        }
        return fields == null ? payload : codec.encode(fields);
    }

    @SuppressWarnings("unchecked") // JSON objects have strings as keys
    private Map<String, Object> fieldsOf(byte[] payload) {
        return decode(payload, Map.class);
    }

    /**
     * Decodes a payload without data as an object without fields. The codec comes first, because an
     * empty payload is valid in some formats.
     */
    private <T> T decode(byte[] payload, Class<T> type) {
        T value = null;
        try {
            value = codec.decode(payload, type);
        } catch (RuntimeException e) {
            if (payload.length > 0) {
                throw e;
            }
        }
        return value == null ? codec.decode(codec.encode(new HashMap<>()), type) : value;
    }
}
