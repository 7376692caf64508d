package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The whole year, or {@code -Dsierra.days}. It compares CPU times, so it must run alone: its name
 * keeps it out of all tiers, and {@code dev/soak} has a step for it.
 */
final class YearSoak {
    @Test
    void year_growsOnlyAsTheRuleAllows(@TempDir Path directory) throws Exception {
        Plan plan = Plan.ofDays(Integer.getInteger("sierra.days", 365));

        Comparison comparison = YearScenario.run(directory, plan);

        Files.writeString(Path.of("target", "year.md"), comparison + "\n");
        assertThat(comparison.rows()).noneMatch(Comparison.Row::isFault);
    }
}
