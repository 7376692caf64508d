package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class CursorHeapTest {
    /** Includes the largest word, which an exhausted cursor must not displace. */
    private static final long[] WORDS = {0, 1, Long.MAX_VALUE, Long.MIN_VALUE, -1};

    private static final Comparator<Item> ORDER =
            Comparator.comparing(Item::high, Long::compareUnsigned)
                    .thenComparing(Item::low, Long::compareUnsigned)
                    .thenComparingInt(Item::rest);

    private record Item(long high, long low, int rest, int cursor) {}

    private static final class Cursor extends SortedCursor<Cursor> {
        final List<Item> items = new ArrayList<>();
        int position = -1;

        @Override
        protected boolean next() {
            if (++position == items.size()) return false;
            keyHigh = item().high();
            keyLow = item().low();
            return true;
        }

        @Override
        protected int compareRest(Cursor other) {
            return Integer.compare(item().rest(), other.item().rest());
        }

        Item item() {
            return items.get(position);
        }
    }

    @Test
    void merge_equalsAStableSort_forAnyNumberOfCursors() throws IOException {
        Random random = new Random(1);
        for (int count = 0; count <= 70; count++) {
            List<Cursor> cursors = new ArrayList<>();
            for (int number = 0; number < count; number++) {
                Cursor cursor = new Cursor();
                for (int i = random.nextInt(6); i > 0; i--) {
                    cursor.items.add(
                            new Item(
                                    WORDS[random.nextInt(WORDS.length)],
                                    WORDS[random.nextInt(WORDS.length)],
                                    random.nextInt(3),
                                    number));
                }
                cursor.items.sort(ORDER);
                cursors.add(cursor);
            }
            CursorHeap<Cursor> heap = new CursorHeap<>(cursors);

            List<Item> merged = new ArrayList<>();
            while (heap.next()) {
                merged.add(heap.current().item());
            }

            assertThat(merged)
                    .isEqualTo(
                            cursors.stream()
                                    .flatMap(cursor -> cursor.items.stream())
                                    .sorted(ORDER)
                                    .toList());
        }
    }
}
