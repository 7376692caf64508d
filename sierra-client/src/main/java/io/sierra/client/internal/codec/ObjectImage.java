package io.sierra.client.internal.codec;

import io.sierra.client.internal.codec.ImmutableTypes.Depth;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Notices whether an object, or anything that it contains, has been modified in place. An image
 * holds a shallow copy of each mutable part, so immutable parts cost nothing to check. Immutable.
 */
public final class ObjectImage {
    public static final ObjectImage EMPTY = new ObjectImage(List.of(), List.of());

    private static final int MAX_REMEMBERED = 64;

    private final List<Part> parts;

    /** Objects near the root that contain nothing mutable, which the next image need not visit. */
    private final List<Object> immutable;

    private record Part(Object owner, @Nullable Object[] contents) {}

    private ObjectImage(List<Part> parts, List<Object> immutable) {
        this.parts = parts;
        this.immutable = immutable;
    }

    public static ObjectImage of(@Nullable Object value) {
        return EMPTY.next(value);
    }

    /** Returns the image of a value that may share parts with the object of this image. */
    public ObjectImage next(@Nullable Object value) {
        if (value == null || ImmutableTypes.of(value.getClass()) == Depth.DEEP) {
            return EMPTY;
        }
        Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
        visited.addAll(immutable);
        List<Object> found = new ArrayList<>(List.of(value)); // breadth first
        List<Part> mutable = new ArrayList<>();
        for (int i = 0; i < found.size(); i++) {
            Object owner = found.get(i);
            Depth depth = ImmutableTypes.of(owner.getClass());
            if (depth == Depth.FLAT) { // cheaper to copy twice than to look up
                mutable.add(new Part(owner, contentsOf(owner)));
            } else if (visited.add(owner)) {
                @Nullable Object[] contents = contentsOf(owner);
                if (depth == Depth.MUTABLE) {
                    mutable.add(new Part(owner, contents));
                }
                if (!isPrimitiveArray(owner)) {
                    addChangeable(contents, found);
                }
            }
        }
        return new ObjectImage(
                mutable,
                mutable.isEmpty()
                        ? List.copyOf(found.subList(0, Math.min(found.size(), MAX_REMEMBERED)))
                        : List.of());
    }

    private static void addChangeable(@Nullable Object[] contents, List<Object> found) {
        Class<?> immutableClass = String.class; // saves a lookup for most elements
        for (Object content : contents) {
            if (content == null
                    || content instanceof String
                    || content.getClass() == immutableClass) {
                continue;
            }
            if (ImmutableTypes.of(content.getClass()) == Depth.DEEP) {
                immutableClass = content.getClass();
            } else {
                found.add(content);
            }
        }
    }

    /** Returns false if the object has been modified since this image was taken. */
    public boolean isIntact() {
        try {
            for (Part part : parts) {
                if (!areSame(part.contents(), contentsOf(part.owner()))) {
                    return false;
                }
            }
            return true;
        } catch (RuntimeException e) {
            return false; // another thread is modifying a collection
        }
    }

    @SuppressWarnings("ReferenceEquality") // an application's equals may compare only an id
    private static boolean areSame(@Nullable Object[] before, @Nullable Object[] now) {
        if (before.length != now.length) {
            return false;
        }
        for (int i = 0; i < before.length; i++) {
            if (before[i] != now[i] && !isCopy(before[i], now[i])) {
                return false;
            }
        }
        return true;
    }

    /** Reflection boxes a number again for each read, and a view may create its elements again. */
    private static boolean isCopy(@Nullable Object before, @Nullable Object now) {
        if (before == null || now == null || before.getClass() != now.getClass()) {
            return false;
        }
        return (ImmutableTypes.isValue(before.getClass()) || isPrimitiveArray(before))
                ? Objects.deepEquals(before, now)
                : ValueDigest.of(before) == ValueDigest.of(now);
    }

    private static boolean isPrimitiveArray(Object value) {
        return value.getClass().isArray() && !(value instanceof Object[]);
    }

    /** Returns a copy of what an object refers to directly. */
    private static @Nullable Object[] contentsOf(Object owner) {
        if (isPrimitiveArray(owner)) {
            int length = Array.getLength(owner);
            Object copy = Array.newInstance(owner.getClass().getComponentType(), length);
            System.arraycopy(owner, 0, copy, 0, length);
            return new Object[] {copy};
        }
        ObjectParts.Layout layout = ObjectParts.layoutOf(owner.getClass());
        @Nullable Object[] elements =
                ImmutableTypes.of(owner.getClass()) == Depth.FLAT ? null : elementsOf(owner);
        if (layout.isOpaque()) {
            return elements == null ? new @Nullable Object[] {ObjectParts.textOf(owner)} : elements;
        }
        layout.fillCaches(owner);
        List<Field> fields = layout.lastingFields();
        int next = elements == null ? 0 : elements.length;
        @Nullable Object[] contents =
                elements == null
                        ? new Object[fields.size()]
                        : Arrays.copyOf(elements, next + fields.size());
        for (Field field : fields) {
            // A collection's other fields hold its elements, or views that it creates on demand.
            if (elements == null || ImmutableTypes.isValue(field.getType())) {
                contents[next++] = ObjectParts.read(field, owner);
            }
        }
        return contents;
    }

    private static @Nullable Object @Nullable [] elementsOf(Object owner) {
        if (owner instanceof Map<?, ?> map) {
            List<@Nullable Object> keysAndValues = new ArrayList<>(2 * map.size());
            map.forEach((key, value) -> {
                keysAndValues.add(key);
                keysAndValues.add(value);
            });
            return keysAndValues.toArray();
        }
        Collection<?> elements = ObjectParts.elementsOf(owner);
        return elements == null ? null : elements.toArray();
    }
}
