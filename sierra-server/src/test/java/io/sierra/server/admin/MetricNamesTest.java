package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dashboard, alerts and manual name only metrics that a server has. */
@IntegrationTest
final class MetricNamesTest {
    private static final List<String> READERS =
            List.of(
                    "../deploy/grafana/sierradb.json",
                    "../deploy/prometheus/sierradb.rules.yml",
                    "../deploy/prometheus/sierradb.rules.test.yml",
                    "../docs/operate/monitoring.md",
                    "../docs/reference/metrics.md");

    private static final Pattern NAME =
            Pattern.compile("\\b(?:sierradb|jvm|process)_\\w+_\\w+|\\bsierradb_\\w+");

    @TempDir Path directory;

    @Test
    void namesThatAreAskedFor_areThere() throws Exception {
        Set<String> told = namesIn(AllMetrics.scrape(directory));
        for (String reader : READERS) {
            Set<String> asked = namesIn(Files.readString(Path.of(reader)));
            // Not a metric: the package, and what a counter is called in the manual.
            asked.removeIf(name -> name.startsWith("sierradb_0"));
            assertThat(told).as(reader).containsAll(asked);
            assertThat(asked).as(reader).isNotEmpty();
        }
    }

    private static Set<String> namesIn(String text) {
        return NAME.matcher(text)
                .results()
                .map(found -> found.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
