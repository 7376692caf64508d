package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares an object with its deserialized copy, field by field, to verify that serialization
 * preserves it. It uses {@code equals} only for objects that it cannot inspect, because that method
 * may be missing or compare only an id. Iterates every collection, as the codec does.
 */
public final class DeepObjectComparator {
    /** What a copy must have in common with the original. Each level includes the previous one. */
    public enum Strictness {
        VALUES,
        /**
         * Also comparators, eviction, classes of numbers, time zones and references to services.
         */
        BEHAVIOR,
        /** Also that a sorted collection stays sorted when it is modified in place. */
        SORTING
    }

    /** The path of a difference in the compared value itself. */
    private static final String HERE = "";

    private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>();
    private final Strictness strictness;

    private DeepObjectComparator(Strictness strictness) {
        this.strictness = strictness;
    }

    /** Returns the path of a field that differs, such as {@code Room.taken}, or null. */
    public static @Nullable String difference(
            Object original, @Nullable Object copy, Strictness strictness) {
        String path = new DeepObjectComparator(strictness).compare(original, copy);
        return path == null ? null : original.getClass().getSimpleName() + path;
    }

    @SuppressWarnings("ReferenceEquality") // detects cycles
    private @Nullable String compare(@Nullable Object value, @Nullable Object copy) {
        if (value == null || copy == null || value == copy) {
            return value == copy ? null : HERE;
        }
        ClassReflectionInfo layout = ClassReflectionInfo.of(value);
        boolean isSameClass = value.getClass() == copy.getClass();
        String text = ObjectFieldReader.textOf(value);
        if (text != null) {
            return (isSameClass && text.equals(ObjectFieldReader.textOf(copy)))
                            || (strictness == Strictness.VALUES
                                    && valueOf(value).equals(valueOf(copy)))
                    ? null
                    : HERE;
        }
        Collection<?> elements = ObjectFieldReader.elementsOf(value);
        Object earlierCopy = compared.put(value, copy);
        if (earlierCopy == copy) {
            return null;
        } else if (elements != null) {
            String path = compareElements(value, elements, copy);
            return path == null && isSameClass ? compareFields(layout.fields, value, copy) : path;
        } else if (!isSameClass
                || (earlierCopy != null
                        && !layout.fields.stream().allMatch(ClassReflectionInfo::isFinal))) {
            return HERE; // a change of a shared object would no longer show through both references
        } else if (!layout.isPlain && layout.fields.isEmpty() && layout.transients.isEmpty()) {
            return value.equals(copy) ? null : HERE;
        }
        List<Field> fields = new ArrayList<>(layout.fields);
        for (Field field : layout.transients) {
            Object part = ObjectFieldReader.read(field, value);
            boolean isLostReference =
                    part != null
                            && !ClassReflectionInfo.of(part).isValue
                            && ObjectFieldReader.read(field, copy) == null;
            if (layout.isPlain
                    ? isLostReference && strictness != Strictness.VALUES
                    : !value.equals(copy)) {
                fields.add(field);
            }
        }
        for (Field field : layout.caches) { // a name alone does not prove that a value is derived
            Object part = ObjectFieldReader.read(field, value);
            if (strictness != Strictness.VALUES
                    && !ClassReflectionInfo.isFinal(field)
                    && part != null
                    && !part.equals(0)) {
                fields.add(field);
            }
        }
        return compareFields(fields, value, copy);
    }

    private static Object valueOf(Object value) {
        if (value instanceof Number number
                && ClassReflectionInfo.of(value).isValue
                && Double.isFinite(number.doubleValue())) {
            return new BigDecimal(number.toString()).stripTrailingZeros();
        }
        return value instanceof ZonedDateTime time
                ? time.toInstant()
                : value instanceof OffsetDateTime other ? other.toInstant() : value;
    }

    private @Nullable String compareFields(List<Field> fields, Object value, Object copy) {
        for (Field field : fields) {
            String path =
                    compare(
                            ObjectFieldReader.read(field, value),
                            ObjectFieldReader.read(field, copy));
            if (path != null) {
                return "." + field.getName() + path;
            }
        }
        return null;
    }

    private @Nullable String compareElements(Object value, Collection<?> elements, Object copy) {
        Collection<?> copies = ObjectFieldReader.elementsOf(copy);
        boolean isStrict = strictness != Strictness.VALUES;
        if (copies == null
                || copies.size() != elements.size()
                || (isStrict && !behaviorOf(value).equals(behaviorOf(copy)))) {
            return HERE;
        }
        boolean hasOrder =
                value instanceof LinkedHashSet || value instanceof LinkedHashMap || isSorted(value);
        boolean ignoresOrder =
                (value instanceof Set || value instanceof Map) && !(isStrict && hasOrder);
        Iterator<?> next = (ignoresOrder ? byDigest(copies) : copies).iterator();
        for (Object element : ignoresOrder ? byDigest(elements) : elements) {
            String path = compare(element, next.next());
            if (path != null) {
                return path;
            }
        }
        return null;
    }

    private static boolean isSorted(Object container) {
        return container instanceof SortedSet || container instanceof SortedMap;
    }

    /** Returns what, apart from its elements, a container must have in common with its copy. */
    private Object behaviorOf(Object container) {
        Class<?> type = container.getClass();
        Comparator<?> order =
                container instanceof SortedSet<?> set
                        ? set.comparator()
                        : container instanceof SortedMap<?, ?> map ? map.comparator() : null;
        if (order != null || (isSorted(container) && strictness == Strictness.SORTING)) {
            return classOf(order);
        } else if (container instanceof PriorityQueue<?> queue) {
            return List.of(type, classOf(queue.comparator()));
        } else if (container instanceof PriorityBlockingQueue<?> queue) {
            return List.of(type, classOf(queue.comparator()));
        } else if (container instanceof LinkedHashMap<?, ?> map) { // a subclass may evict entries
            return type != LinkedHashMap.class || isInAccessOrder(map) ? type : Map.class;
        }
        return Stream.<Class<?>>of(
                        IdentityHashMap.class,
                        Map.class,
                        Set.class,
                        Collection.class,
                        Map.Entry.class)
                .filter(kind -> kind.isInstance(container))
                .findFirst()
                .orElse(type);
    }

    @SuppressWarnings({"unchecked", "NonApiType"}) // the clone is emptied first
    private static boolean isInAccessOrder(LinkedHashMap<?, ?> map) {
        Map<Object, Object> probe = (Map<Object, Object>) map.clone();
        probe.clear();
        probe.put(1, 1);
        probe.put(2, 2);
        var unused = probe.get(1);
        return probe.keySet().iterator().next().equals(2);
    }

    private static Class<?> classOf(@Nullable Comparator<?> comparator) {
        return comparator == null ? Comparable.class : comparator.getClass();
    }

    /** Orders the elements of a set or map so that equal elements have the same index. */
    private static List<?> byDigest(Collection<?> elements) {
        record Keyed(long digest, @Nullable Object element) {}
        List<Keyed> keyed = new ArrayList<>();
        for (Object element : elements) {
            Object key = element instanceof Map.Entry<?, ?> entry ? entry.getKey() : element;
            keyed.add(new Keyed(ObjectContentHasher.of(key).hash(), element));
        }
        keyed.sort(Comparator.comparingLong(Keyed::digest));
        return keyed.stream().map(Keyed::element).toList();
    }
}
