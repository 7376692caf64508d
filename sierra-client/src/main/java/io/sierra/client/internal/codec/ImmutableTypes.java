package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Determines from its class whether an object can change. Transient fields do not count. */
final class ImmutableTypes {
    enum Depth {
        MUTABLE,
        /** The object can change, but the objects that it refers to cannot. */
        FLAT,
        /** The object cannot change, but the objects that it refers to may. */
        SHALLOW,
        /** Nothing that is reachable from the object can change. */
        DEEP
    }

    private static final Set<Class<?>> VALUES =
            Set.of(
                    String.class,
                    Boolean.class,
                    Character.class,
                    Byte.class,
                    Short.class,
                    Integer.class,
                    Long.class,
                    Float.class,
                    Double.class,
                    BigDecimal.class,
                    BigInteger.class,
                    UUID.class,
                    URI.class,
                    Locale.class,
                    Currency.class);

    private static final ClassValue<Depth> DEPTHS =
            new ClassValue<>() {
                @Override
                protected Depth computeValue(Class<?> type) {
                    if (isDeep(type, new HashSet<>())) {
                        return Depth.DEEP;
                    }
                    if (isShallow(type)) {
                        return Depth.SHALLOW;
                    }
                    return hasDeepFields(type, new HashSet<>()) ? Depth.FLAT : Depth.MUTABLE;
                }
            };

    private ImmutableTypes() {}

    static Depth of(Class<?> type) {
        return DEPTHS.get(type);
    }

    /** Returns true for primitives, enums, and the JDK's texts, numbers and times. */
    static boolean isValue(Class<?> type) {
        return type.isPrimitive()
                || Enum.class.isAssignableFrom(type)
                || VALUES.contains(type)
                || (!type.isInterface() && type.getName().startsWith("java.time."));
    }

    /** Returns true if the fields of the class are all that its instances contain. */
    private static boolean isPlain(Class<?> type) {
        return !ObjectParts.layoutOf(type).isOpaque()
                && !type.isArray()
                && !Collection.class.isAssignableFrom(type)
                && !Map.class.isAssignableFrom(type);
    }

    private static boolean isShallow(Class<?> type) {
        return isPlain(type)
                ? ObjectParts.layoutOf(type).lastingFields().stream()
                        .allMatch(field -> Modifier.isFinal(field.getModifiers()))
                : type == Optional.class
                        || type.getName().startsWith("java.util.ImmutableCollections$");
    }

    /** Tests exactly this class. {@code seen} has the declared types that need no further test. */
    private static boolean isDeep(Class<?> type, Set<Class<?>> seen) {
        return isValue(type) || (isShallow(type) && hasDeepFields(type, seen));
    }

    private static boolean hasDeepFields(Class<?> type, Set<Class<?>> seen) {
        return isPlain(type)
                && ObjectParts.layoutOf(type).lastingFields().stream()
                        .map(Field::getType)
                        .allMatch(declared -> isDeepWithSubclasses(declared, seen));
    }

    private static boolean isDeepWithSubclasses(Class<?> type, Set<Class<?>> seen) {
        if (isValue(type) || !seen.add(type)) {
            return true;
        }
        boolean isClosed =
                type.isSealed()
                        ? Arrays.stream(type.getPermittedSubclasses())
                                .allMatch(subclass -> isDeepWithSubclasses(subclass, seen))
                        : Modifier.isFinal(type.getModifiers());
        return isClosed && isDeep(type, seen);
    }
}
