package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TieredMergePolicyTest {
    private static final TieredMergePolicy PLAN = new TieredMergePolicy(4, Integer.MAX_VALUE);
    private static final TieredMergePolicy UP_TO_64 = new TieredMergePolicy(4, 64);

    @Test
    void fewerTablesThanFanOut_areNotMerged() {
        assertThat(PLAN.nextShort(List.of())).isEmpty();
        assertThat(PLAN.nextShort(tables(1, 1, 1))).isEmpty();
        assertThat(PLAN.nextLong(tables(16, 4, 4, 4, 1, 1, 1, 1))).isEmpty();
    }

    @Test
    void levels_areMergedIndependently() {
        List<SegmentRange> tables = tables(16, 4, 4, 4, 4, 4, 1, 1, 1, 1, 1);

        assertThat(PLAN.nextShort(tables)).contains(new SegmentRange(36, 39));
        assertThat(PLAN.nextLong(tables)).contains(new SegmentRange(16, 31));
    }

    @Test
    void largeTableFromIdleMerge_isExcludedFromRegularMerges() {
        assertThat(PLAN.nextShort(tables(1_000, 16, 4, 1, 1, 1, 1)))
                .contains(new SegmentRange(1_020, 1_023));
        assertThat(PLAN.nextLong(tables(1_000, 16, 4))).isEmpty();
    }

    @Test
    void tablesOfMixedSizes_areMergedIntoOneRun() {
        List<SegmentRange> tables = tables(1, 1, 1, 1, 4, 4, 4, 16, 16, 16);

        mergeAll(tables, t -> next(PLAN, t));

        assertThat(tables).containsExactly(new SegmentRange(0, 63));
    }

    @Test
    void growingBucket_keepsTableCountAndCopyingLogarithmic() {
        TieredMergePolicy plan = new TieredMergePolicy(8, Integer.MAX_VALUE);
        List<SegmentRange> tables = new ArrayList<>();
        long copied = 0;
        for (int segment = 0; segment < 4_096; segment++) {
            tables.add(new SegmentRange(segment, segment));
            copied += mergeAll(tables, t -> next(plan, t));
            assertThat(tables).hasSizeLessThanOrEqualTo(7 * 4); // 8^4 is 4,096
        }
        assertThat(tables).containsExactly(new SegmentRange(0, 4_095));
        assertThat(copied).isLessThanOrEqualTo(4L * 4_096);
    }

    @Test
    void nextWhenIdle_mergesNewestTablesOfComparableSize() {
        assertThat(PLAN.nextWhenIdle(tables(16, 1, 1, 1))).contains(new SegmentRange(16, 18));
        assertThat(PLAN.nextWhenIdle(tables(16, 1, 1, 1, 1))).contains(new SegmentRange(0, 19));
        assertThat(PLAN.nextWhenIdle(List.of())).isEmpty();
        assertThat(PLAN.nextWhenIdle(tables(100))).isEmpty();
    }

    @Test
    @ScaledTest
    void withIdleMerges_tableCountAndCopyingStayLogarithmic() {
        int levels = 6; // 4^6 is more than 3,000 segments
        for (int quietEvery = 1; quietEvery < 300; quietEvery += TestScale.choose(17, 1)) {
            List<SegmentRange> tables = new ArrayList<>();
            long copied = 0;
            for (int segment = 0; segment < 3_000; segment++) {
                tables.add(new SegmentRange(segment, segment));
                copied += mergeAll(tables, t -> next(PLAN, t));
                assertThat(tables).hasSizeLessThanOrEqualTo(3 * levels);
                if (segment % quietEvery == 0) {
                    mergeAll(tables, PLAN::nextWhenIdle);
                    assertThat(tables).hasSizeLessThanOrEqualTo(levels);
                }
            }
            assertThat(copied).isLessThanOrEqualTo(levels * 3_000L);
        }
    }

    @Test
    @SystemTest
    void mergedRuns_neverExceedMaxLength() {
        for (int quietEvery = 1; quietEvery < 100; quietEvery++) {
            List<SegmentRange> tables = new ArrayList<>();
            for (int segment = 0; segment < 1_280; segment++) {
                tables.add(new SegmentRange(segment, segment));
                mergeAll(tables, t -> next(UP_TO_64, t));
                if (segment % quietEvery == 0) mergeAll(tables, UP_TO_64::nextWhenIdle);
                assertThat(UP_TO_64.hasMoreLong(tables, 1)).isFalse();
                assertThat(UP_TO_64.hasMoreShort(tables, 1)).isFalse();
            }
            assertThat(tables).allMatch(table -> table.length() <= 64);
            assertThat(tables).hasSizeLessThanOrEqualTo(1_280 / 48 + 3 * 3);
        }
    }

    /** Older releases had no limit on the length of a run. */
    @Test
    void existingRunAboveMaxLength_isKept() {
        List<SegmentRange> tables = tables(1_024, 16, 16, 16, 16);

        mergeAll(tables, t -> next(UP_TO_64, t).or(() -> UP_TO_64.nextWhenIdle(t)));

        assertThat(tables).isEqualTo(tables(1_024, 64));
    }

    private static Optional<SegmentRange> next(TieredMergePolicy plan, List<SegmentRange> tables) {
        return plan.nextShort(tables).or(() -> plan.nextLong(tables));
    }

    /** Applies merges until none is due, and returns the total number of segments copied. */
    private static long mergeAll(
            List<SegmentRange> tables, Function<List<SegmentRange>, Optional<SegmentRange>> plan) {
        long copied = 0;
        for (var due = plan.apply(tables); due.isPresent(); due = plan.apply(tables)) {
            SegmentRange range = due.orElseThrow();
            tables.removeIf(range::contains);
            tables.add(range);
            tables.sort(Comparator.comparingInt(SegmentRange::first));
            copied += range.length();
        }
        return copied;
    }

    private static List<SegmentRange> tables(int... lengths) {
        List<SegmentRange> tables = new ArrayList<>();
        int first = 0;
        for (int length : lengths) {
            tables.add(new SegmentRange(first, first + length - 1));
            first += length;
        }
        return tables;
    }
}
