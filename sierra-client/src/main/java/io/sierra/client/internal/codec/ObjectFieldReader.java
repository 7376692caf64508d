package io.sierra.client.internal.codec;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of application objects, the elements of known containers and the values of
 * simple JDK types, so that objects can be compared and hashed. Objects of any other type are
 * treated as opaque.
 */
final class ObjectFieldReader {
    /** Containers that hold their elements in memory. */
    private static final ClassValue<Boolean> LOADED =
            named(
                    "java\\.util\\.(?!Abstract(List|Map\\$[^S])).*|kotlin\\.collections\\..*|com\\.google\\.common\\.collect\\.\\w*Immutable.*");

    private static final ClassValue<Boolean> WRAPPERS =
            named("java\\.util\\.Collections\\$(Unmodifiable|Synchronized|Checked|SetFromMap).*");

    /** Classes whose {@code toString} shows their value and calls no application code. */
    private static final ClassValue<Boolean> PRINTABLE =
            named(
                    "java\\.(sql\\..*|net\\..*|.*\\.(StringBu.*|BitSet|File|Pattern|Atomic[BIL].*|.*Adder))|sun\\.nio\\.(fs\\..*Path|cs\\..*)");

    private ObjectFieldReader() {}

    private static ClassValue<Boolean> named(String pattern) {
        return new ClassValue<>() {
            @Override
            protected Boolean computeValue(Class<?> type) {
                return type.getName().matches(pattern)
                        || (inheritsContents(type) && get(type.getSuperclass()));
            }
        };
    }

    /** Returns true for a subclass of a class such as ArrayList that inherits its contents. */
    private static boolean inheritsContents(Class<?> type) {
        return !ClassReflectionInfo.isOfJdk(type)
                && !Modifier.isAbstract(type.getSuperclass().getModifiers())
                && !ClassReflectionInfo.declares(type, "iterator|entrySet|toArray|toString");
    }

    /** Returns true for a container that may load or compute its elements when they are read. */
    static boolean mayBeLazy(Object value) {
        if (!WRAPPERS.get(value.getClass())) {
            return (value instanceof Collection
                            || value instanceof Map
                            || value instanceof Map.Entry)
                    && !LOADED.get(value.getClass());
        }
        List<Object> wrapped = new ArrayList<>(); // only serialization reveals what the JDK wraps
        try (var out =
                new ObjectOutputStream(OutputStream.nullOutputStream()) {
                    {
                        enableReplaceObject(true);
                    }

                    @Override
                    protected @Nullable Object replaceObject(Object part) {
                        return WRAPPERS.get(part.getClass()) || !wrapped.add(part) ? part : null;
                    }
                }) {
            out.writeObject(value);
        } catch (IOException e) {
            return true;
        }
        return wrapped.stream().anyMatch(ObjectFieldReader::mayBeLazy);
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
            return map.entrySet().stream()
                    .map(e -> new SimpleEntry<>(e.getKey(), e.getValue()))
                    .toList();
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

    /** Returns the value of an enum or a simple JDK object as text; null for any other object. */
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
        return ClassReflectionInfo.of(value).isValue || PRINTABLE.get(value.getClass())
                ? value.toString()
                : null;
    }
}
