package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.server.admin.MetricCoverageFixture;
import io.sierra.server.cli.CommandSpecs;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Tests that the INFO fields, metrics and flags of all releases still exist. {@code
 * ExampleConfigTest} does the same for the settings. The test also writes the current names to
 * {@code target/released}, from where a release copies them.
 */
@IntegrationTest
final class ReleasedNamesTest extends AbstractServerTest<TestServer> {
    private static final Path RELEASED = Path.of("src/test/resources/released");
    private static final Path CURRENT = Path.of("target/released");

    private static final Pattern FIELD = Pattern.compile("(?m)^(\\w+):(.*)");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(sierradb_\\w+)(.*)");
    private static final Pattern KEY = Pattern.compile("(?:^|[{,])([\\w.]+)=");

    /** Declares an INFO field that needs a state which the fake node lacks. */
    private static final Pattern CONDITIONAL_FIELD =
            Pattern.compile(
                    "field\\(\\s*\"(archive_\\w+|disk_(?:free|size)_bytes|db0|cluster_(?:duplicate_nodes|unconfirmed_replicas|warning))\"");

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @Test
    void infoFields_andTheirKeys_remain() throws IOException {
        client.call("PING");
        client.call("NO-SUCH-COMMAND");
        String standalone = client.call("INFO", "everything");
        ClusterStatusFixture cluster = new ClusterStatusFixture();
        cluster.conflicts = List.of(new Conflict(1, 2, 3));
        cluster.rejections = List.of("", "", "another cluster");
        cluster.clocksAhead = List.of(0L, 600_000L, 0L);
        cluster.voters = List.of(1, 2);
        cluster.entriesToCopy = 1;
        server.node.failPartition(0);
        server.node.join(cluster.status());
        String text = standalone + client.call("INFO", "everything");

        Set<String> names = namesIn(withPlaceholders(text), FIELD);
        for (String file : List.of("StoreInfoSections.java", "ClusterInfoSection.java")) {
            String source =
                    Files.readString(
                            Path.of(
                                    "../sierra-server-common/src/main/java/io/sierra/server/info",
                                    file));
            CONDITIONAL_FIELD.matcher(source).results().forEach(field -> names.add(field.group(1)));
        }
        assertIncludesReleased("info-fields.txt", names);
    }

    /** Replaces the parts of field names that depend on the data, the traffic or the JVM. */
    private static String withPlaceholders(String info) {
        return info.replaceAll("(?m)^(\\w+_)\\d+:", "$1N:")
                .replaceAll("(?m)^(cmdstat|errorstat|latency_percentiles_usec)_[^:]+:", "$1_NAME:")
                .replaceAll("(?m)^gc_(?!longest)\\w+_(collections|millis):", "gc_NAME_$1:");
    }

    @Test
    void metrics_andTheirLabels_remain(@TempDir Path directory) throws Exception {
        assertIncludesReleased(
                "metrics.txt", namesIn(MetricCoverageFixture.scrape(directory), SAMPLE));
    }

    @Test
    void subcommands_andTheirFlags_remain() throws IOException {
        Set<String> names = new TreeSet<>();
        addFlags("sierradb", CommandSpecs.root(), names);
        assertIncludesReleased("flags.txt", names);
    }

    private static void addFlags(String name, CommandSpec command, Set<String> names) {
        names.add(name);
        for (OptionSpec option : command.options()) {
            Stream.of(option.names()).forEach(flag -> names.add(name + " " + flag));
        }
        command.subcommands()
                .forEach((word, child) ->
                        addFlags(name + " " + word, child.getCommandSpec(), names));
    }

    /** Returns the name of each matching line, both alone and followed by each of its keys. */
    private static Set<String> namesIn(String text, Pattern lines) {
        Set<String> names = new TreeSet<>();
        lines.matcher(text)
                .results()
                .forEach(line -> {
                    names.add(line.group(1));
                    KEY.matcher(line.group(2))
                            .results()
                            .forEach(key -> names.add(line.group(1) + " " + key.group(1)));
                });
        return names;
    }

    private static void assertIncludesReleased(String file, Set<String> current)
            throws IOException {

        assertThat(Files.readAllLines(RELEASED.resolve(file)))
                .isNotEmpty()
                .filteredOn(name -> !current.contains(name))
                .as("released names in %s that no longer exist", file)
                .isEmpty();
        Files.write(Files.createDirectories(CURRENT).resolve(file), current);
    }
}
