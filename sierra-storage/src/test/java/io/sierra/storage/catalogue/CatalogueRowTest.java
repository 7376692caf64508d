package io.sierra.storage.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class CatalogueRowTest {
    private static final byte[] LETTERS = {0, 'a', (byte) 0xFF};

    private static final Comparator<CatalogueRow> BY_WORDS =
            Comparator.comparing(CatalogueRow::keyHigh, Long::compareUnsigned)
                    .thenComparing(CatalogueRow::keyLow, Long::compareUnsigned);

    private final Random random = new Random(1);

    /** Returns a row whose name differs from the others in its length or in one byte. */
    private CatalogueRow randomRow() {
        byte[] name = new byte[random.nextInt(18)];
        if (name.length > 0) {
            name[random.nextInt(name.length)] = LETTERS[random.nextInt(LETTERS.length)];
        }
        CatalogueRowKind[] kinds = CatalogueRowKind.values();
        CatalogueRowKind kind =
                random.nextBoolean()
                        ? CatalogueRowKind.STREAM
                        : kinds[random.nextInt(kinds.length)];
        return CatalogueRow.of(kind, name, random.nextLong());
    }

    @Test
    void keyWords_neverContradictTheOrderOfRows() {
        int decided = 0;
        for (int i = 0; i < 20_000; i++) {
            CatalogueRow one = randomRow();
            CatalogueRow other = randomRow();
            int order = Integer.signum(BY_WORDS.compare(one, other));
            if (order != 0) {
                assertThat(order).isEqualTo(Integer.signum(one.compareTo(other)));
                decided++;
            }
        }
        assertThat(decided).isGreaterThan(15_000);
    }
}
