package io.sierra.client.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ObjectChangeDetectorTest {
    record Box(Object value) {}

    sealed interface Shape {}

    record Dot(int size) implements Shape {}

    static final class Line implements Shape {
        long length = 1000;
        private int nextId;
        @Nullable Line next;

        int getNextId() {
            return nextId++;
        }
    }

    record Drawing(Shape shape) {}

    static final class Cart extends ArrayList<String> {
        private static final long serialVersionUID = 1L;
        boolean isPaid;
    }

    /** Computes two results on first use. */
    static final class Lazy {
        private final AtomicReference<@Nullable Object> total = new AtomicReference<>();
        private int hash;

        String total() {
            total.compareAndSet(null, "computed");
            return String.valueOf(total.get());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Lazy;
        }

        @Override
        public int hashCode() {
            hash = 7;
            return hash;
        }
    }

    private static <T> void assertNoticed(T part, Consumer<T> change) {
        ObjectChangeDetector image =
                ObjectChangeDetector.of(new Box(List.of("a")))
                        .next(new Box(Map.of("key", List.of(1, Optional.of(part)))));
        assertThat(image.isIntact(slot -> false)).as("%s before", part).isTrue();
        change.accept(part);
        assertThat(image.isIntact(slot -> false)).as("%s after", part).isFalse();
    }

    @Test
    void modificationOfAnyNestedPart_isNoticed() {
        assertNoticed(new ArrayList<>(List.of("Aa")), list -> list.set(0, "BB"));
        assertNoticed(new ArrayList<>(List.of(new Dot(1))), list -> list.set(0, new Dot(2)));
        assertNoticed(new HashMap<>(Map.of("a", 1)), map -> map.put("a", 2));
        assertNoticed(new EnumMap<>(Map.of(TimeUnit.DAYS, 1)), map -> map.put(TimeUnit.DAYS, 2));
        assertNoticed(new ArrayDeque<>(List.of(1, 2)), queue -> queue.add(queue.remove()));
        assertNoticed(new LinkedHashSet<>(List.of(1, 2)), set -> set.add(set.remove(1) ? 1 : 0));
        assertNoticed(new int[][] {{1}}, grid -> grid[0][0]++);
        assertNoticed(new Dot[] {new Dot(1)}, dots -> dots[0] = new Dot(2));
        assertNoticed(new byte[1], bytes -> bytes[0]++);
        assertNoticed(ByteBuffer.allocate(1), buffer -> buffer.put(0, (byte) 1));
        assertNoticed(new BitSet(), bits -> bits.set(1));
        assertNoticed(new AtomicLong(), AtomicLong::incrementAndGet);
        assertNoticed(new StringBuilder(), text -> text.append('a'));
        assertNoticed(new Cart(), cart -> cart.isPaid = true);
        assertNoticed(new Line(), line -> assertThat(line.getNextId()).isZero());

        Line line = new Line();
        line.next = line;
        assertNoticed(new Drawing(line), drawing -> ((Line) drawing.shape()).length++);
        List<Integer> viewed = new ArrayList<>();
        assertNoticed(Collections.unmodifiableList(viewed), view -> viewed.add(view.size()));
    }

    @Test
    void filledCaches_areNoModification_butEvolveSeesTheObjectOnlyOnce() {
        Lazy lazy = new Lazy();
        ObjectChangeDetector image = ObjectChangeDetector.of(List.of(lazy));

        assertThat(lazy.hash).as("no method was called").isZero();
        assertThat(lazy.total() + lazy.hashCode()).isEqualTo("computed7");
        assertThat(image.isIntact(slot -> false)).isTrue();
        assertThat(List.of(image.claim(), image.claim())).containsExactly(true, false);
    }

    @Test
    void unknownCollection_isOpaqueAndNeverRead_evenInAWrapper() {
        List<Box> lazy =
                new AbstractList<>() {
                    @Override
                    public Box get(int index) {
                        throw new AssertionError("loaded");
                    }

                    @Override
                    public int size() {
                        throw new AssertionError("loaded");
                    }
                };
        for (Box box : List.of(new Box(lazy), new Box(Collections.unmodifiableList(lazy)))) {
            assertThat(ObjectChangeDetector.of(box).claim()).isFalse();
            assertThat(ObjectContentHasher.of(box).isPartial()).isTrue();
        }
        assertThat(ObjectContentHasher.of(Collections.unmodifiableMap(new HashMap<>(Map.of(1, 2)))))
                .isEqualTo(ObjectContentHasher.of(Map.of(1, 2)));
    }

    @Test
    void immutableHistory_isVisitedOnce() {
        Object state = "start";
        ObjectChangeDetector image = ObjectChangeDetector.of(state);
        for (int i = 0; i < 200_000; i++) { // would take an hour if each image visited all boxes
            state = new Box(state);
            image = image.next(state);
        }

        assertThat(image.isIntact(slot -> false)).isTrue();
    }
}
