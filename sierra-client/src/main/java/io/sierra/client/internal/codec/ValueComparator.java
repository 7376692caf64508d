package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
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
import org.jspecify.annotations.Nullable;

/**
 * Compares an object with its deserialized copy, field by field. The equals methods of application
 * classes are not used, because they may be missing or compare only an id.
 */
public final class ValueComparator {
    /** The path of a difference in the compared value itself. */
    private static final String HERE = "";

    private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>();

    private ValueComparator() {}

    /** Returns the path of a field that differs, such as {@code Room.taken}, or null. */
    public static @Nullable String difference(Object original, @Nullable Object copy) {
        String path = new ValueComparator().compare(original, copy);
        return path == null ? null : original.getClass().getSimpleName() + path;
    }

    /** Returns the path within a value: empty if the value itself differs, null if nothing does. */
    @SuppressWarnings("ReferenceEquality") // detects cycles
    private @Nullable String compare(@Nullable Object value, @Nullable Object copy) {
        if (value == null || copy == null) {
            return value == null && copy == null ? null : HERE;
        }
        boolean isSameClass = value.getClass() == copy.getClass();
        Collection<?> elements = ObjectParts.elementsOf(value);
        if (elements == null && ObjectParts.layoutOf(value.getClass()).isOpaque()) {
            return value.equals(copy) || (isSameClass && hasSameText(value, copy)) ? null : HERE;
        }
        Object earlierCopy = value instanceof Map.Entry ? null : compared.put(value, copy);
        if (earlierCopy == copy) {
            return null;
        } else if (earlierCopy != null && elements == null && isAssignable(value)) {
            return HERE; // a change would no longer show through both references
        } else if (elements == null) {
            return isSameClass ? compareFields(value, copy, /* withTransient= */ true) : HERE;
        }
        String path = compareElements(value, elements, copy);
        return path == null && isSameClass
                ? compareFields(value, copy, /* withTransient= */ false)
                : path;
    }

    private static boolean isAssignable(Object value) {
        return ObjectParts.layoutOf(value.getClass()).fields().stream()
                .anyMatch(field -> !Modifier.isFinal(field.getModifiers()));
    }

    /** Compares objects whose equals method may compare only identities. */
    private static boolean hasSameText(Object value, Object copy) {
        String text = ObjectParts.textOf(value);
        return !ImmutableTypes.isValue(value.getClass())
                && text != null
                && text.equals(ObjectParts.textOf(copy));
    }

    private @Nullable String compareFields(Object value, Object copy, boolean withTransient) {
        ObjectParts.Layout layout = ObjectParts.layoutOf(value.getClass());
        layout.fillCaches(value);
        layout.fillCaches(copy);
        for (Field field : withTransient ? layout.fields() : layout.lastingFields()) {
            String path = compare(ObjectParts.read(field, value), ObjectParts.read(field, copy));
            if (path != null) {
                return "." + field.getName() + path;
            }
        }
        return null;
    }

    private @Nullable String compareElements(Object value, Collection<?> elements, Object copy) {
        Collection<?> copies = ObjectParts.elementsOf(copy);
        if (copies == null
                || copies.size() != elements.size()
                || !behaviorOf(value).equals(behaviorOf(copy))) {
            return HERE;
        }
        if (value instanceof Set || value instanceof Map) {
            List<?> sorted = byDigest(elements);
            String path = comparePairs(sorted, byDigest(copies));
            boolean keepsOrder =
                    orderOf(value) == null
                            || (orderOf(value) == orderOf(copy)
                                    && digests(elements).equals(digests(copies)));
            return path != null || keepsOrder ? path : HERE;
        }
        return comparePairs(elements, copies);
    }

    /** Returns what, apart from its elements, a container must have in common with its copy. */
    private static Object behaviorOf(Object container) {
        Class<?> type = container.getClass();
        if (container instanceof PriorityQueue<?> queue) {
            return List.of(type, classOf(queue.comparator()));
        } else if (container instanceof PriorityBlockingQueue<?> queue) {
            return List.of(type, classOf(queue.comparator()));
        } else if (container instanceof LinkedHashMap<?, ?> map && type == LinkedHashMap.class) {
            return isInAccessOrder(map) ? type : Map.class;
        } else if (container instanceof LinkedHashMap || container instanceof IdentityHashMap) {
            return type; // a subclass may evict entries
        } else if (container instanceof Map) {
            return Map.class;
        } else if (container instanceof Set) {
            return Set.class;
        }
        return container instanceof Collection
                ? Collection.class
                : container instanceof Map.Entry ? Map.Entry.class : type;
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

    private @Nullable String comparePairs(Collection<?> elements, Collection<?> copies) {
        Iterator<?> copy = copies.iterator();
        for (Object element : elements) {
            String path = compare(element, copy.next());
            if (path != null) {
                return path;
            }
        }
        return null;
    }

    /** Returns a class that stands for the order of a set or map, or null if it has no order. */
    private static @Nullable Class<?> orderOf(Object container) {
        if (container instanceof SortedSet<?> set) {
            return classOf(set.comparator());
        } else if (container instanceof SortedMap<?, ?> map) {
            return classOf(map.comparator());
        }
        return container instanceof LinkedHashSet || container instanceof LinkedHashMap
                ? List.class
                : null;
    }

    private static List<Long> digests(Collection<?> elements) {
        return elements.stream().map(ValueDigest::of).toList();
    }

    /** Orders the elements of a set or map so that equal elements have the same index. */
    private static List<?> byDigest(Collection<?> elements) {
        record Keyed(long digest, @Nullable Object element) {}
        List<Keyed> keyed = new ArrayList<>();
        for (Object element : elements) {
            Object key = element instanceof Map.Entry<?, ?> entry ? entry.getKey() : element;
            keyed.add(new Keyed(ValueDigest.of(key), element));
        }
        keyed.sort(Comparator.comparingLong(Keyed::digest));
        return keyed.stream().map(Keyed::element).toList();
    }
}
