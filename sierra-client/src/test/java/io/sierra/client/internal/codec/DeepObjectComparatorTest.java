package io.sierra.client.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.internal.codec.DeepObjectComparator.Strictness;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DeepObjectComparatorTest {
    record Box(Object value) {}

    static final class Node {
        @Nullable Node next;
    }

    private static @Nullable String difference(Object value, Object copy) {
        return DeepObjectComparator.difference(new Box(value), new Box(copy), Strictness.SORTING);
    }

    @Test
    void equalContents_inOtherContainers_areTheSame() {
        Map<String, Object> map = Map.of("a", Set.of(1, 2), "b", new int[] {1}, "c", List.of("x"));
        Map<String, Object> copy = new HashMap<>(map);
        copy.put("a", new LinkedHashSet<>(List.of(2, 1)));
        copy.put("b", new int[] {1});
        copy.put("c", new ArrayList<>(List.of("x")));

        assertThat(difference(map, copy)).isNull();
        assertThat(ObjectContentHasher.of(map)).isEqualTo(ObjectContentHasher.of(copy));
    }

    @Test
    void changedTypeOrderOrSharing_isADifference() {
        Node shared = new Node();

        assertThat(difference(Map.of("a", 1L), Map.of("a", 1))).isEqualTo("Box.value");
        assertThat(difference(Set.of(new Box(1)), Set.of(new Box(2)))).isEqualTo("Box.value.value");
        assertThat(difference(Optional.of(1), Optional.empty())).isNotNull();
        assertThat(difference(new TreeSet<>(Set.of(1)), new HashSet<>(Set.of(1)))).isNotNull();
        assertThat(
                        difference(
                                new LinkedHashSet<>(List.of(1, 2)),
                                new LinkedHashSet<>(List.of(2, 1))))
                .isNotNull();
        assertThat(difference(List.of(shared, shared), List.of(new Node(), new Node())))
                .isNotNull();
    }

    @Test
    void containerThatBehavesDifferently_isADifference() {
        Map<Integer, Integer> recentlyUsed = new LinkedHashMap<>(1, 1, /* accessOrder= */ true);

        assertThat(difference(new PriorityQueue<>(List.of(1)), new ArrayDeque<>(List.of(1))))
                .isNotNull();
        assertThat(
                        difference(
                                new PriorityQueue<Integer>(Comparator.reverseOrder()),
                                new PriorityQueue<>()))
                .isNotNull();
        assertThat(difference(new PriorityQueue<>(), new PriorityQueue<>())).isNull();
        assertThat(difference(recentlyUsed, new LinkedHashMap<>())).isNotNull();
        assertThat(difference(new IdentityHashMap<>(), new LinkedHashMap<>())).isNotNull();
        assertThat(difference(new int[] {1}, List.of(1))).isNotNull();
        assertThat(difference(Optional.of(1), List.of(1))).isNotNull();
    }

    @Test
    void digest_followsLongChainsAndCycles() {
        Node head = new Node();
        Node tail = head;
        for (int i = 0; i < 20_000; i++) {
            Node next = new Node();
            tail.next = next;
            tail = next;
        }
        var open = ObjectContentHasher.of(head);
        tail.next = head;

        assertThat(ObjectContentHasher.of(head)).isNotEqualTo(open);
    }

    @Test
    void digest_staysTheSameAcrossReleases() {
        assertThat(
                        ObjectContentHasher.of(
                                new Box(List.of("a", 1, TimeUnit.DAYS, Map.of("b", 0.5)))))
                .isEqualTo(
                        new ObjectContentHasher.Result(
                                7783058550211815124L,
                                /* isPartial= */ false,
                                /* hasUnfilledField= */ false));
    }
}
