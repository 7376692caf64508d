package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Describes a class by the names and types of its fields, recursively, to detect outdated
 * snapshots. Renaming an application class does not change the description.
 */
public final class ClassFingerprint {
    private final StringBuilder text = new StringBuilder();
    private final List<Class<?>> described = new ArrayList<>();

    private ClassFingerprint() {}

    public static String of(Class<?> type) {
        ClassFingerprint fields = new ClassFingerprint();
        fields.add(type);
        return fields.text.toString();
    }

    private void add(Type type) {
        if (type instanceof ParameterizedType generic) {
            add(generic.getRawType());
            addAll(generic.getActualTypeArguments());
        } else if (type instanceof GenericArrayType array) {
            addAll(array.getGenericComponentType());
        } else if (type instanceof WildcardType wildcard) {
            addAll(wildcard.getUpperBounds());
        } else if (type instanceof Class<?> plain && plain.isArray()) {
            addAll(plain.getComponentType());
        } else if (type instanceof Class<?> plain && !isOfJava(plain)) {
            addFields(plain);
        } else {
            text.append(type.getTypeName());
        }
    }

    private void addAll(Type... types) {
        text.append('<');
        for (Type type : types) {
            add(type);
            text.append(' ');
        }
        text.append('>');
    }

    private static boolean isOfJava(Class<?> type) {
        return type.isPrimitive() || type.getName().startsWith("java.");
    }

    private void addFields(Class<?> type) {
        int before = described.indexOf(type);
        if (before >= 0) {
            text.append(before);
            return;
        }
        described.add(type);
        text.append('{');
        for (Class<?> c = type; c != null && !isOfJava(c); c = c.getSuperclass()) {
            Field[] fields = c.getDeclaredFields();
            Arrays.sort(fields, Comparator.comparing(Field::getName));
            for (Field field : fields) {
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
                    text.append(field.getName()).append(' ');
                    add(field.getGenericType());
                    text.append(';');
                }
            }
        }
        if (type.isSealed()) {
            addAll(type.getPermittedSubclasses());
        }
        text.append('}');
    }
}
