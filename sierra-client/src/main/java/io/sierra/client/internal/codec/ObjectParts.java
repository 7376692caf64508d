package io.sierra.client.internal.codec;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Takes objects apart by reflection, independent of their getters, equals methods and codec. */
final class ObjectParts {
    /**
     * How to read the instances of a class.
     *
     * @param name the same in every JVM
     * @param lastingFields the fields that are not transient
     * @param isOpaque true for enums, classes of the JDK, and classes that deny reflection
     * @param hasText true if the class is opaque and overrides {@code toString}
     */
    record Layout(
            String name,
            List<Field> fields,
            List<Field> lastingFields,
            List<LazyField> lazyFields,
            boolean isOpaque,
            boolean hasText) {
        /** Makes the fields of an instance independent of which accessors have been called. */
        void fillCaches(Object owner) {
            for (LazyField lazy : lazyFields) {
                lazy.fill(owner);
            }
        }
    }

    private static final ClassValue<Layout> LAYOUTS =
            new ClassValue<>() {
                @Override
                protected Layout computeValue(Class<?> type) {
                    return inspect(type);
                }
            };

    private ObjectParts() {}

    static Layout layoutOf(Class<?> type) {
        return LAYOUTS.get(type);
    }

    private static Layout inspect(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        boolean isOpaque = isOfJdk(type) || Enum.class.isAssignableFrom(type);
        for (Class<?> c = type; !isOpaque && c != null && !isOfJdk(c); c = c.getSuperclass()) {
            for (Field field : c.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()) {
                    isOpaque |= !field.trySetAccessible();
                    fields.add(field);
                }
            }
        }
        if (isOpaque) {
            fields.clear();
        }
        fields.sort(Comparator.comparing(Field::getName));
        return new Layout(
                type.isHidden() ? "" : type.getSimpleName(),
                fields,
                fields.stream()
                        .filter(field -> !Modifier.isTransient(field.getModifiers()))
                        .toList(),
                fields.stream().map(LazyField::of).filter(Objects::nonNull).toList(),
                isOpaque,
                isOpaque && hasText(type));
    }

    private static boolean hasText(Class<?> type) {
        try {
            return type.getMethod("toString").getDeclaringClass() != Object.class;
        } catch (NoSuchMethodException e) {
            return false; // an interface
        }
    }

    private static boolean isOfJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getName().startsWith("java.");
    }

    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the contents of a collection, map, array or wrapper; null for any other object. */
    static @Nullable Collection<?> elementsOf(Object value) {
        if (value instanceof Collection<?> collection) {
            return collection;
        } else if (value instanceof Map<?, ?> map) {
            return map.entrySet();
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return Arrays.asList(entry.getKey(), entry.getValue());
        } else if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        } else if (value instanceof AtomicReference<?> reference) {
            return Collections.singletonList(reference.get());
        } else if (value.getClass().isArray() && !(value instanceof byte[])) {
            return IntStream.range(0, Array.getLength(value))
                    .mapToObj(i -> Array.get(value, i))
                    .toList();
        }
        return null;
    }

    /** Returns the value of an opaque object as text, or null if the object does not reveal it. */
    @SuppressWarnings("JavaUtilDate") // applications may use Date
    static @Nullable String textOf(Object value) {
        if (value instanceof Enum<?> constant) {
            return constant.name();
        } else if (value instanceof byte[] bytes) {
            return new String(bytes, StandardCharsets.ISO_8859_1);
        } else if (value instanceof ByteBuffer buffer) {
            return StandardCharsets.ISO_8859_1.decode(buffer.duplicate()).toString();
        } else if (value instanceof Calendar calendar) {
            return calendar.toInstant() + calendar.getTimeZone().getID();
        } else if (value instanceof Date date && date.getClass() == Date.class) {
            return date.toInstant().toString();
        }
        return layoutOf(value.getClass()).hasText() ? value.toString() : null;
    }
}
