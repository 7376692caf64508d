package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the dashboard, alerts and manual refer only to metrics that the server or a standby
 * exports.
 */
@ReadsManual
final class MetricNamesTest {
    private static final List<String> REFERENCING_FILES =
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
    @SystemTest
    void referencedMetrics_areExported() throws Exception {
        Set<String> exported =
                namesIn(
                        MetricCoverageFixture.scrape(directory)
                                + MetricCoverageFixture.ofStandby(directory));
        for (String reader : REFERENCING_FILES) {
            Set<String> referenced = namesIn(Files.readString(Path.of(reader)));
            // Names such as sierradb_0… are package file names, not metrics.
            referenced.removeIf(name -> name.startsWith("sierradb_0"));
            assertThat(exported).as(reader).containsAll(referenced);
            assertThat(referenced).as(reader).isNotEmpty();
        }
    }

    private static Set<String> namesIn(String text) {
        return NAME.matcher(text)
                .results()
                .map(found -> found.group())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
