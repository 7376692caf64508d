package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Cached reflection data about a class: its fields, which of them are transient or lazily filled
 * caches, and whether instances are immutable. The client uses it to compare and hash application
 * objects without calling their methods.
 */
final class ClassReflectionInfo {
    private static final Pattern VALUES =
            Pattern.compile(
                    "java\\.(lang\\.(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double|Class)"
                        + "|math\\..*|time\\..*|net\\.URI|util\\.(UUID|Locale|Currency|Optional\\w+))");
    private static final ClassValue<ClassReflectionInfo> LAYOUTS =
            new ClassValue<>() {
                @Override
                protected ClassReflectionInfo computeValue(Class<?> type) {
                    return new ClassReflectionInfo(type);
                }
            };

    final List<Field> fields = new ArrayList<>();
    final List<Field> transients = new ArrayList<>();
    final List<Field> caches = new ArrayList<>();

    /** The possible caches that have a getter. */
    final List<Field> getterOnly;

    /** The fields that may be filled on first use, although nothing marks them as caches. */
    final List<Field> possibleCaches;

    final boolean isValue;

    /** True if the fields hold the whole value. */
    final boolean isPlain;

    /** True if an instance cannot change, although the objects that it refers to may. */
    final boolean isFixed;

    /** True if nothing that is reachable from an instance can change. */
    final boolean isImmutable;

    private ClassReflectionInfo(Class<?> type) {
        boolean isReadable = true;
        boolean serializesItself = false; // then its transient fields hold state, as in Guava
        Class<?> base = type;
        for (; !isOfJdk(base); base = base.getSuperclass()) {
            for (Field field : base.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) || field.isSynthetic()) {
                    continue;
                }
                if (!field.trySetAccessible()) {
                    isReadable = false;
                } else if (Modifier.isTransient(field.getModifiers())) {
                    transients.add(field);
                } else {
                    (isCache(field) ? caches : fields).add(field);
                }
            }
            serializesItself |= declares(base, "write(Object|Replace|External)");
        }
        fields.sort(Comparator.comparing(Field::getName));
        possibleCaches =
                fields.stream()
                        .filter(field ->
                                Modifier.isPrivate(field.getModifiers())
                                        && !isFinal(field)
                                        && !hasAccessor(field, "set"))
                        .toList();
        getterOnly = possibleCaches.stream().filter(field -> hasAccessor(field, "(get)?")).toList();
        isValue = isValue(type);
        isPlain =
                isReadable
                        && base != type
                        && !type.isArray()
                        && (base == Object.class || base == Record.class || base == Number.class)
                        && !Collection.class.isAssignableFrom(type)
                        && !Map.class.isAssignableFrom(type)
                        && (transients.isEmpty() || !serializesItself);
        isFixed =
                isPlain
                        ? !hasSkippedFields()
                                && fields.stream().allMatch(ClassReflectionInfo::isFinal)
                        : type.getName()
                                .matches("java\\.util\\.(Optional|ImmutableCollections\\$.*)");
        isImmutable =
                isValue
                        || (isPlain
                                && isFixed
                                && fields.stream().allMatch(f -> isValue(f.getType())));
    }

    static ClassReflectionInfo of(Object instance) {
        return LAYOUTS.get(instance.getClass());
    }

    boolean hasSkippedFields() {
        return !transients.isEmpty() || !caches.isEmpty();
    }

    static boolean isOfJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getName().startsWith("java.");
    }

    static boolean isFinal(Field field) {
        return Modifier.isFinal(field.getModifiers());
    }

    private static boolean isValue(Class<?> type) {
        return type.isPrimitive()
                || Enum.class.isAssignableFrom(type)
                || (!type.isInterface() && VALUES.matcher(type.getName()).matches());
    }

    /** Recognizes the lazy fields of Kotlin and Lombok, and the names that the manual defines. */
    private static boolean isCache(Field field) {
        Class<?> owner = field.getDeclaringClass();
        String name = field.getName();
        String type = field.getGenericType().getTypeName();
        boolean isHash = type.equals("int") && name.matches("hash(Code)?");
        String property = isHash ? "hashCode" : name.replaceAll("(?i)cached?|lazy|memoized", "");
        boolean isLombok = !owner.isRecord() && type.endsWith(".AtomicReference<java.lang.Object>");
        boolean isMarked = isFinal(field) ? isLombok : isHash || !property.equals(name);
        return type.startsWith("kotlin.Lazy")
                || (isMarked
                        && Modifier.isPrivate(field.getModifiers())
                        && declares(owner, "(?i)(get)?" + Pattern.quote(property)));
    }

    private static boolean hasAccessor(Field field, String prefix) {
        return declares(
                field.getDeclaringClass(),
                "(?i)" + prefix + field.getName().replaceAll("[_$]", ""));
    }

    static boolean declares(Class<?> type, String method) {
        try {
            return Arrays.stream(type.getDeclaredMethods())
                    .anyMatch(m -> m.getName().matches(method));
        } catch (LinkageError e) {
            return false; // a signature names a class of an optional library
        }
    }
}
