package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The short version of {@link YearSoak}: a small shop, and six months of four days. */
@SystemTest
@EnabledOnOs(OS.LINUX)
final class YearTest {
    private static final Plan PLAN =
            new Plan(
                    /* days= */ 24,
                    /* months= */ 6,
                    /* baselineMonth= */ 3,
                    /* orders= */ 60,
                    /* repetitions= */ 1);

    /** The other subjects depend on where segments end and on when background work runs. */
    private static final Set<Subject> REPEATABLE =
            Set.of(Subject.PROCESS, Subject.FIRST_PAGE, Subject.LISTINGS);

    private static final Set<Metric> COUNTS =
            Set.of(Metric.HEAP_BYTES, Metric.DESCRIPTORS, Metric.ALLOCATED_BYTES);

    @Test
    void shortYear_keepsTheLiveDataAndTheCounts(@TempDir Path directory) throws Exception {
        Comparison comparison = YearScenario.run(directory, PLAN);

        assertThat(comparison.rows())
                .filteredOn(row -> REPEATABLE.contains(row.subject()))
                .filteredOn(row -> COUNTS.contains(row.metric()))
                .noneMatch(Comparison.Row::isFault);
    }
}
