package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the Docker and Kubernetes files use only existing, consistent settings. */
final class DeploymentFilesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern NAME = Pattern.compile("\\bSIERRA_[A-Z_]+\\b");

    /** Matches an environment variable and its value in a Compose or Kubernetes file. */
    private static final Pattern VALUE =
            Pattern.compile(
                    "(?m)(?:name: )?(SIERRA_[A-Z_]+)(?:,|: |\\n) *(?:value:"
                            + " )?\"?([^\"{}\\s]+)\"?}?$");

    @TempDir Path home;

    private static List<Path> files() throws IOException {
        try (Stream<Path> deploy = Files.walk(ROOT.resolve("deploy"));
                Stream<Path> docker = Files.list(ROOT.resolve("docker"))) {
            return Stream.concat(deploy, docker).filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void deploymentFiles_useOnlyKnownEnvironmentVariables() throws IOException {
        Set<String> known =
                new HashSet<>(Set.of("SIERRA_JAVA_OPTS", "SIERRA_HEAP", Host.INSTALLATION));
        ConfigOptions.ALL.values().forEach(option -> known.add(option.environmentName()));
        int count = 0;
        for (Path file : files()) {
            for (String name :
                    NAME.matcher(Files.readString(file)).results().map(r -> r.group()).toList()) {
                assertThat(known).as(ROOT.relativize(file).toString()).contains(name);
                count++;
            }
        }
        assertThat(count).isGreaterThan(20);
    }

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

        Host host = new Host(environment, home, home, "Linux", 2);
        SettingsLoader.Loaded loaded = SettingsLoader.load(host, null, Map.of());

        Settings.Cluster cluster = Objects.requireNonNull(loaded.settings().cluster());
        assertThat(cluster.nodeCount()).isEqualTo(3);
        assertThat(cluster.peers()).hasSize(peers);
        assertThat(loaded.warnings()).allMatch(warning -> warning.contains("insecure"));
    }
}
