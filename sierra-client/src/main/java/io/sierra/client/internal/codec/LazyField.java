package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A private field that its accessor may compute on first use, such as {@code cachedTotal} with
 * {@code total()} or {@code hash} with {@code hashCode()}. Calling the accessor before an object is
 * inspected keeps that first use from looking like a modification.
 */
record LazyField(Field field, Method accessor) {
    /** Returns null if the field cannot be lazy or has no accessor. */
    static @Nullable LazyField of(Field field) {
        int modifiers = field.getModifiers();
        if (!Modifier.isPrivate(modifiers) || (Modifier.isFinal(modifiers) && !isHolder(field))) {
            return null;
        }
        String name = field.getName().toLowerCase(Locale.ROOT);
        String property = name.replaceAll("cached?|lazy|memoized|\\$delegate|[_$]", "");
        for (Method method : field.getDeclaringClass().getDeclaredMethods()) {
            if (method.getParameterCount() == 0
                    && method.getReturnType() != void.class
                    && isAccessor(method.getName().toLowerCase(Locale.ROOT), property, field)
                    && method.trySetAccessible()) {
                return new LazyField(field, method);
            }
        }
        return null;
    }

    private static boolean isAccessor(String method, String property, Field field) {
        if (method.equals("hashcode")) {
            return property.equals("hash") || property.equals(method);
        }
        // The accessor of a number may count, as in getNextId().
        return (method.equals(property) || method.equals("get" + property))
                && (!field.getType().isPrimitive() || !field.getName().equalsIgnoreCase(property));
    }

    /** Lombok and Kotlin keep a lazy value in an object of its own. */
    private static boolean isHolder(Field field) {
        return field.getType() == AtomicReference.class || field.getName().endsWith("$delegate");
    }

    /** Calls the accessor, unless the field is known to be set. */
    void fill(Object owner) {
        Object value = ObjectParts.read(field, owner);
        if (value == null
                || isHolder(field)
                || (field.getType().isPrimitive()
                        && value instanceof Number number
                        && number.doubleValue() <= 0)) {
            try {
                var unused = accessor.invoke(owner);
            } catch (ReflectiveOperationException e) {
                // The value is not defined in this state, so the field stays as it is.
            }
        }
    }
}
