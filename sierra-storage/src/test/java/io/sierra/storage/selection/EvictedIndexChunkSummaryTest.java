package io.sierra.storage.selection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.segment.SequenceSet.Range;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EvictedIndexChunkSummaryTest {
    private static final int CHUNK = 10;

    private static SelectionIndexChunk chunk(int number) {
        return new SelectionIndexChunk(0, (long) number * CHUNK, CHUNK, 0, 0, 0, 0, 0, 0);
    }

    private static int termOf(String name) {
        return IndexTerms.ofName(name.getBytes(UTF_8));
    }

    private static IndexQuery named(String name) {
        return IndexQuery.of(List.of(name.getBytes(UTF_8)), List.of());
    }

    @Test
    void chunksWithoutATerm_formOneGap_whichGrowsAsTheTermExpires() {
        EvictedIndexChunkSummary outline = EvictedIndexChunkSummary.EMPTY;
        for (int i = 0; i < 1_000; i++) {
            outline = outline.with(chunk(i), Set.of(termOf(i < 900 ? "Trimmed" : "Placed")));
        }
        assertThat(outline.gapAt(55, named("Placed"))).isEqualTo(new Range(0, 9_000));
        assertThat(outline.gapAt(55, named("Trimmed"))).isNull();
        assertThat(outline.gapAt(55, named("Other"))).isEqualTo(new Range(0, 10_000));
        assertThat(outline.gapAt(10_000, named("Other"))).isNull();

        outline = outline.with(chunk(900), Set.of());
        assertThat(outline.gapAt(55, named("Placed"))).isEqualTo(new Range(0, 9_010));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 30, 1_000})
    void gap_neverHidesAChunkWithTheTerm_orAnUnknownChunk(int names) {
        SplittableRandom random = new SplittableRandom(names);
        Map<Integer, Set<Integer>> model = new HashMap<>();
        EvictedIndexChunkSummary outline = EvictedIndexChunkSummary.EMPTY;
        int gaps = 0;
        for (int step = 0; step < 2_000; step++) {
            int number = random.nextInt(200);
            Set<Integer> terms = new HashSet<>();
            for (int i = random.nextInt(3); i > 0; i--) {
                terms.add(termOf("Name" + random.nextInt(names)));
            }
            model.put(number, terms);
            outline = outline.with(chunk(number), terms);

            IndexQuery query = named("Name" + random.nextInt(names));
            Range gap = outline.gapAt(random.nextInt(200 * CHUNK), query);
            if (gap != null) {
                gaps++;
                for (long next = gap.first(); next < gap.end(); next += CHUNK) {
                    Set<Integer> listed = model.get((int) (next / CHUNK));
                    assertThat(listed).isNotNull();
                    assertThat(Collections.disjoint(listed, query.names())).isTrue();
                }
            }
        }
        assertThat(gaps).isPositive();
    }
}
