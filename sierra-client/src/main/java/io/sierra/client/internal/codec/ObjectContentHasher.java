package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayDeque;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes a 64-bit hash of an object's contents, which tells a retried command from a different
 * command with the same id. Ignores transient fields, the order of sets and maps, and objects that
 * cannot be inspected. The hashes are stored, so they must be the same in every JVM and release.
 */
public final class ObjectContentHasher {
    /** Objects below this depth are hashed later, so that a long chain fits on the stack. */
    private static final int MAX_DEPTH = 200;

    /** A number from here on may be a time in seconds or milliseconds since 1970. */
    private static final long LEAST_TIMESTAMP = 1_000_000_000;

    private final IdentityHashMap<Object, Long> visited = new IdentityHashMap<>();
    private final Queue<Object> deferred = new ArrayDeque<>();

    private @Nullable Set<String> values;
    private String fieldName = "";
    private boolean isPartial;
    private boolean hasUnfilledField;

    /**
     * A digest.
     *
     * @param isPartial true if the hash omits an opaque part or a cache that 0.4.0 included
     * @param hasUnfilledField true if a field is null that 0.4.0 may have filled through its getter
     */
    public record Result(long hash, boolean isPartial, boolean hasUnfilledField) {}

    private ObjectContentHasher() {}

    public static Result of(@Nullable Object value) {
        return new ObjectContentHasher().compute(value);
    }

    /** Returns the class names and simple values in an object, each value with its field's name. */
    public static Set<String> valuesExceptTimes(Object value) {
        Set<String> found = new HashSet<>();
        ObjectContentHasher digest = new ObjectContentHasher();
        digest.values = found;
        var unused = digest.compute(value);
        return found;
    }

    private Result compute(@Nullable Object value) {
        try {
            long hash = hash(value, 0);
            while (!deferred.isEmpty()) {
                hash = mix(hash, hash(deferred.remove(), 0));
            }
            return new Result(hash, isPartial, hasUnfilledField);
        } catch (RuntimeException | LinkageError e) { // for example, a concurrent modification
            return new Result(0, /* isPartial= */ true, hasUnfilledField);
        }
    }

    private static boolean mayBeTime(Object value) {
        return value instanceof TemporalAccessor
                || value instanceof Date
                || value instanceof Calendar
                || (value instanceof Long number && number >= LEAST_TIMESTAMP);
    }

    private long hash(@Nullable Object value, int depth) {
        if (value == null) {
            return 0;
        }
        if (values != null && !mayBeTime(value)) {
            values.add(
                    ClassReflectionInfo.of(value).isPlain
                            ? value.getClass().getName()
                            : fieldName + "=" + ObjectFieldReader.textOf(value));
        }
        if (value instanceof Integer || value instanceof Long) {
            return mix(1, ((Number) value).longValue());
        }
        Collection<?> elements =
                ObjectFieldReader.mayBeLazy(value) ? null : ObjectFieldReader.elementsOf(value);
        String text = ObjectFieldReader.textOf(value);
        if (text != null) {
            return hashText(text);
        } else if (depth == MAX_DEPTH) {
            deferred.add(value);
            return 0;
        }
        Long known = visited.putIfAbsent(value, 0L); // 0 stands for a reference in a cycle
        if (known != null) {
            return known;
        }
        long hash =
                elements == null ? hashFields(value, depth) : hashElements(value, elements, depth);
        visited.put(value, hash);
        return hash;
    }

    private long hashElements(Object container, Collection<?> elements, int depth) {
        boolean isUnordered = container instanceof Set || container instanceof Map;
        long hash = 2;
        String containerName = fieldName;
        for (Object element : elements) {
            fieldName = containerName;
            long next = hash(element, depth + 1);
            hash = isUnordered ? hash + mix(3, next) : mix(hash, next);
        }
        return hash;
    }

    /** Omits null fields, so that adding an optional field to a command keeps its digest. */
    private long hashFields(Object value, int depth) {
        ClassReflectionInfo layout = ClassReflectionInfo.of(value);
        Class<?> type = value.getClass();
        long hash = hashText(type.isHidden() || !layout.isPlain ? "" : type.getSimpleName());
        isPartial |= !layout.isPlain || !layout.caches.isEmpty();
        for (Field field : layout.fields) {
            Object part = ObjectFieldReader.read(field, value);
            fieldName = field.getName();
            hasUnfilledField |= part == null && layout.getterOnly.contains(field);
            if (part != null && (layout.isPlain || ClassReflectionInfo.isFinal(field))) {
                hash = mix(mix(hash, fieldName.hashCode()), hash(part, depth + 1));
            }
        }
        return hash;
    }

    private static long hashText(String text) {
        long hash = 4;
        for (int i = 0; i < text.length(); i++) {
            hash = mix(hash, text.charAt(i));
        }
        return hash;
    }

    private static long mix(long hash, long next) {
        long product = (hash * 0x2545F4914F6CDD1DL + next + 1) * 0x9E3779B97F4A7C15L;
        return product ^ (product >>> 29);
    }
}
