package io.sierra.client.internal.codec;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether an object graph, such as a cached aggregate state, has been modified in place. It
 * keeps a shallow copy of each mutable object in the graph to compare with.
 */
public final class ObjectChangeDetector {
    private static final int MAX_REMEMBERED = 64;
    private static final Set<String> SIZE_FIELDS = Set.of("size", "totalSize", "modCount");

    private final List<Slot> slots = new ArrayList<>();
    private final List<Part> parts = new ArrayList<>();
    private final AtomicBoolean isSpent = new AtomicBoolean();
    private boolean hasSkippedFields;

    /** Objects near the root that contain nothing mutable, which the next image need not visit. */
    private final List<Object> immutable;

    private record Part(Object owner, @Nullable Object[] contents) {}

    /** An assignable field of an object, and the value that the field had. */
    public record Slot(Object owner, Field field, @Nullable Object value) {
        public Slot reread() {
            return new Slot(owner, field, ObjectFieldReader.read(field, owner));
        }

        /** Returns true if the field was null and may be filled on first use. */
        public boolean mayBeCache() {
            return value == null
                    && !field.getType().isEnum()
                    && ClassReflectionInfo.of(owner).possibleCaches.contains(field);
        }

        public boolean hasSimpleValue() {
            return value != null && ClassReflectionInfo.of(value).isValue;
        }

        public boolean isIntact() {
            return isSame(value, ObjectFieldReader.read(field, owner));
        }
    }

    private ObjectChangeDetector(@Nullable Object root, List<Object> knownImmutable) {
        Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
        visited.addAll(knownImmutable);
        List<Object> found = new ArrayList<>(); // breadth first
        try {
            addChangeable(root, found);
            for (int i = 0; i < found.size(); i++) {
                if (visited.add(found.get(i))) {
                    visit(found.get(i), found);
                }
            }
        } catch (RuntimeException | LinkageError e) {
            isSpent.set(true); // an object that cannot be read is opaque
        }
        boolean isImmutable = slots.isEmpty() && parts.isEmpty() && !hasSkippedFields && !isSpent();
        immutable = found.stream().limit(isImmutable ? MAX_REMEMBERED : 0).toList();
    }

    public static ObjectChangeDetector of(@Nullable Object value) {
        return new ObjectChangeDetector(value, List.of());
    }

    /** Returns the image of a value that may share parts with the object of this image. */
    public ObjectChangeDetector next(@Nullable Object value) {
        return new ObjectChangeDetector(value, immutable);
    }

    private void visit(Object owner, List<Object> found) {
        ClassReflectionInfo layout = ClassReflectionInfo.of(owner);
        @Nullable Object[] contents =
                layout.isPlain || ObjectFieldReader.mayBeLazy(owner) ? null : contentsOf(owner);
        List<Field> fields = layout.fields;
        if (contents != null) {
            Arrays.asList(contents).forEach(content -> addChangeable(content, found));
            if (!layout.isFixed) {
                parts.add(new Part(owner, contents));
            }
        } else if (layout.isPlain) {
            hasSkippedFields |= layout.hasSkippedFields();
        } else { // opaque, but a size or a backing collection can still prove a modification
            isSpent.set(true);
            fields =
                    Stream.concat(fields.stream(), layout.transients.stream())
                            .filter(field ->
                                    SIZE_FIELDS.contains(field.getName())
                                            || (ClassReflectionInfo.isFinal(field)
                                                    && field.getType()
                                                            .getPackageName()
                                                            .equals("java.util")))
                            .toList();
        }
        for (Field field : fields) {
            Object value = ObjectFieldReader.read(field, owner);
            addChangeable(value, found);
            if (!ClassReflectionInfo.isFinal(field)) {
                slots.add(new Slot(owner, field, value));
            }
        }
    }

    private static void addChangeable(@Nullable Object value, List<Object> found) {
        if (value != null
                && !(value instanceof String)
                && !ClassReflectionInfo.of(value).isImmutable) {
            found.add(value);
        }
    }

    public List<Slot> slots() {
        return slots;
    }

    /** Returns true if the object is opaque, or was claimed and may have changed unnoticed. */
    public boolean isSpent() {
        return isSpent.get();
    }

    /** Reserves the object for {@code evolve}. Returns false if the object is spent. */
    public boolean claim() {
        return isSpent.compareAndSet(false, hasSkippedFields);
    }

    /** Returns false if the object has been modified, other than in an ignored slot. */
    public boolean isIntact(Predicate<Slot> isIgnored) {
        try {
            return slots.stream().allMatch(slot -> slot.isIntact() || isIgnored.test(slot))
                    && parts.stream()
                            .allMatch(part ->
                                    Arrays.equals(
                                            part.contents(),
                                            contentsOf(part.owner()),
                                            (a, b) -> isSame(a, b) ? 0 : 1));
        } catch (RuntimeException e) {
            return false; // another thread is modifying a collection
        }
    }

    @SuppressWarnings("ReferenceEquality") // an application's equals may compare only an id
    private static boolean isSame(@Nullable Object before, @Nullable Object now) {
        return before == now
                || (before != null && ClassReflectionInfo.of(before).isValue && before.equals(now));
    }

    private static @Nullable Object @Nullable [] contentsOf(Object owner) {
        if (owner instanceof Map<?, ?> map) {
            List<@Nullable Object> keysAndValues = new ArrayList<>(map.keySet());
            keysAndValues.addAll(map.values());
            return keysAndValues.toArray();
        }
        Collection<?> elements = ObjectFieldReader.elementsOf(owner);
        String text = ObjectFieldReader.textOf(owner);
        return elements != null ? elements.toArray() : text == null ? null : new Object[] {text};
    }
}
