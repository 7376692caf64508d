package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the Docker and Kubernetes files use consistent settings. */
final class DeploymentFilesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /** Matches an environment variable and its value in a Compose or Kubernetes file. */
    private static final Pattern VALUE =
            Pattern.compile(
                    "(?m)(?:name: )?(SIERRA_[A-Z_]+)(?:,|: |\\n) *(?:value:"
                            + " )?\"?([^\"{}\\s]+)\"?}?$");

    @TempDir Path home;

    @Test
    void everyAlert_hasATest() throws IOException {
        String rules = Files.readString(ROOT.resolve("deploy/prometheus/sierradb.rules.yml"));
        String tests = Files.readString(ROOT.resolve("deploy/prometheus/sierradb.rules.test.yml"));

        assertThat(Pattern.compile("alert: (\\w+)").matcher(rules).results().map(r -> r.group(1)))
                .isNotEmpty()
                .allMatch(name -> tests.contains(name + "\n") || tests.contains(name + "\""));
    }

    @Test
    void everyAggregationAndJoin_keepsClustersApart() throws IOException {
        String rules = Files.readString(ROOT.resolve("deploy/prometheus/sierradb.rules.yml"));

        assertThat(Pattern.compile("\\b(?:by|on) \\(([^)]+)").matcher(rules).results())
                .isNotEmpty()
                .allSatisfy(labels ->
                        assertThat(labels.group(1)).startsWith("job, namespace, cluster"));
    }

    @Test
    void everyDashboardQuery_isLimitedToOurTargets() throws IOException {
        assertThat(Files.readAllLines(ROOT.resolve("deploy/grafana/sierradb.json")))
                .filteredOn(line -> line.contains("\"expr\""))
                .isNotEmpty()
                .allMatch(line -> line.contains("sierradb_"));
    }

    @ParameterizedTest
    @CsvSource({"docker/compose.cluster.yml, 3", "deploy/kubernetes/statefulset.yaml, 1"})
    void clusterDeploymentSettings_areValid(String file, int peers) throws Exception {
        String text = Files.readString(ROOT.resolve(file)).replace("$(POD_IP)", "10.0.0.1");
        Map<String, String> environment = new HashMap<>();
        VALUE.matcher(text)
                .results()
                .forEach(value -> environment.put(value.group(1), value.group(2)));
        environment.put("SIERRA_NODE_INDEX", "2"); // Kubernetes takes it from the pod
        environment.put("SIERRA_NODE_ZONE", ""); // the value for a pod without the label
        assertThat(environment).hasSizeGreaterThan(4);

        HostEnvironment host = new HostEnvironment(environment, home, home, "Linux", 2);
        ServerConfig loaded = SettingsLoader.load(host, null, Map.of());

        Settings.Cluster cluster = Objects.requireNonNull(loaded.settings().cluster());
        assertThat(cluster.nodeCount()).isEqualTo(3);
        assertThat(cluster.peers()).hasSize(peers);
        assertThat(loaded.warnings()).allMatch(warning -> warning.contains("insecure"));
    }
}
