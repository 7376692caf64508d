package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes a 64-bit hash of everything that an object contains, except opaque parts, transient
 * fields and the order of sets and maps. Digests of commands are stored, so the result must be the
 * same in every JVM and release.
 */
public final class ValueDigest {
    /** Objects below this depth are hashed later, so that a long chain fits on the stack. */
    private static final int MAX_DEPTH = 200;

    private final IdentityHashMap<Object, Long> visited = new IdentityHashMap<>();
    private final Queue<Object> deferred = new ArrayDeque<>();

    private boolean isPartial;

    /** A digest, which is partial if it omits an opaque part or a cache that 0.4.0 included. */
    public record Result(long hash, boolean isPartial) {}

    private ValueDigest() {}

    public static Result of(@Nullable Object value) {
        ValueDigest digest = new ValueDigest();
        try {
            long hash = digest.hash(value, 0);
            while (!digest.deferred.isEmpty()) {
                hash = mix(hash, digest.hash(digest.deferred.remove(), 0));
            }
            return new Result(hash, digest.isPartial);
        } catch (RuntimeException | LinkageError e) {
            return new Result(0, /* isPartial= */ true); // for example, a concurrent modification
        }
    }

    private long hash(@Nullable Object value, int depth) {
        if (value == null) {
            return 0;
        } else if (value instanceof Integer || value instanceof Long) {
            return mix(1, ((Number) value).longValue());
        }
        Collection<?> elements =
                ObjectParts.mayBeLazy(value) ? null : ObjectParts.elementsOf(value);
        String text = ObjectParts.textOf(value);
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
        for (Object element : elements) {
            long next = hash(element, depth + 1);
            hash = isUnordered ? hash + mix(3, next) : mix(hash, next);
        }
        return hash;
    }

    /** Omits null fields, so that adding an optional field to a command keeps its digest. */
    private long hashFields(Object value, int depth) {
        ClassLayout layout = ClassLayout.of(value);
        Class<?> type = value.getClass();
        long hash = hashText(type.isHidden() || !layout.isPlain ? "" : type.getSimpleName());
        isPartial |= !layout.isPlain || !layout.caches.isEmpty();
        for (Field field : layout.fields) {
            Object part = ObjectParts.read(field, value);
            if (part != null && (layout.isPlain || ClassLayout.isFinal(field))) {
                hash = mix(mix(hash, field.getName().hashCode()), hash(part, depth + 1));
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
