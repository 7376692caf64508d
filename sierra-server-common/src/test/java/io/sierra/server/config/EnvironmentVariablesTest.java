package io.sierra.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class EnvironmentVariablesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern NAME = Pattern.compile("\\bSIERRA(DB)?_[A-Z0-9_]+");

    /** Build output, and the Java packages, whose constants and tests have similar names. */
    private static final Set<String> SKIPPED_DIRECTORIES =
            Set.of("target", "node_modules", "dist", "build", "site", "__pycache__", "io");

    private TestHost host;

    @BeforeEach
    void newHost(@TempDir Path root) throws IOException {
        host = new TestHost(root);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SIERRA_ACCESS_PASSWORD",
                "SIERRA_ACCESS_USERS_FILE",
                "SIERRA_TLS_CLIENT_AUTHORITIES",
                "SIERRA_CLUSTER_KEYS"
            })
    void emptySecuritySetting_isRejected(String name) {
        host.environment.put(name, "");

        assertThat(host.failure()).contains(name + " (environment): is empty");
    }

    @ParameterizedTest
    @CsvSource({
        "SIERRA_ACCES_PASSWORD, did you mean SIERRA_ACCESS_PASSWORD?",
        "SIERRA_ACCESS__PASSWORD, did you mean SIERRA_ACCESS_PASSWORD?",
        "sierra_acces_password, did you mean SIERRA_ACCESS_PASSWORD?",
        "SIERRADB_ACCESS_PASSWORD, did you mean SIERRA_ACCESS_PASSWORD?",
        "SIERRADB_PASSWORD, did you mean SIERRA_ACCESS_PASSWORD?",
        "SIERRADB_CLIENT_ADDRESS, did you mean SIERRA_NETWORK_CLIENT_ADDRESS?",
        "SIERRA_REQUIREPASS, 'correct the name, or unset the variable'",
        "SIERRA_DATA_DIR, ''",
        "SIERRA_TLS_PORT, ''",
        "SIERRADB_PORT, ''"
    })
    void unknownVariable_isRejectedWithoutItsValue(String name, String advice) {
        host.environment.put(name, "4711");

        assertThat(host.failure())
                .contains(name + " (environment): unknown setting; " + advice)
                .doesNotContain("4711");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"SIERRA", "SIERRADB", "SIERRADB_HEADLESS", "SIERRA_NETWORK", "SIERRA_2"})
    void kubernetesServiceVariables_areIgnored(String service) throws Exception {
        Map.of(
                        "_SERVICE_HOST", "192.0.2.1",
                        "_SERVICE_PORT", "9090",
                        "_SERVICE_PORT_CLIENT_TLS", "9443",
                        "_PORT", "tcp://192.0.2.1:9090",
                        "_PORT_9090_TCP", "tcp://192.0.2.1:9090",
                        "_PORT_9090_TCP_ADDR", "192.0.2.1",
                        "_PORT_9090_TCP_PORT", "9090",
                        "_PORT_7000_UDP_PROTO", "udp")
                .forEach((suffix, value) -> host.environment.put(service + suffix, value));

        assertThat(host.load().warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PATH",
                "SIERRADB",
                "SIERRA_NODES",
                "SIERRA_NODES_0",
                "SIERRA_PROCESSORS_RETRYPAUSE",
                "SIERRA_TEST_NODES"
            })
    void variablesOfOtherPrograms_areIgnored(String name) throws Exception {
        host.environment.put(name, "x");

        assertThat(host.load().warnings()).isEmpty();
    }

    @Test
    void clientPassword_isRejectedUnlessTheServerHasItsOwn() throws Exception {
        host.environment.put("SIERRA_PASSWORD", "hatter");
        assertThat(host.failure())
                .contains("only clients read SIERRA_PASSWORD: set SIERRA_ACCESS_PASSWORD")
                .doesNotContain("hatter");

        host.environment.put("SIERRA_ACCESS_PASSWORD", "hatter");
        assertThat(host.load().warnings()).isEmpty();
    }

    @Test
    void everyVariableInScriptsManifestsAndDocs_isAccepted() throws IOException {
        Map<String, String> filesByVariable = new HashMap<>();
        for (Path file : projectFiles()) {
            NAME.matcher(Files.readString(file, ISO_8859_1))
                    .results()
                    .forEach(name -> filesByVariable.put(name.group(), file.toString()));
        }

        assertThat(filesByVariable).containsKeys("SIERRA_HEAP", "SIERRA_PORT", "SIERRA_NODE_INDEX");
        filesByVariable.forEach((name, file) -> {
            List<String> problems = new ArrayList<>();
            EnvironmentVariables.read(Map.of(name, "1"), problems);
            assertThat(problems).as("%s: add the variable to EnvironmentVariables", file).isEmpty();
        });
    }

    /** Returns the files below the top level, whose changelog may name mistaken variables. */
    private static List<Path> projectFiles() throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(
                ROOT,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(
                            Path directory, BasicFileAttributes attributes) {
                        String name = String.valueOf(directory.getFileName());
                        boolean isHidden = name.startsWith(".") && !name.equals(".ci");
                        return !directory.equals(ROOT)
                                        && (isHidden || SKIPPED_DIRECTORIES.contains(name))
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        if (attributes.isRegularFile() && !ROOT.equals(file.getParent())) {
                            files.add(file);
                        }
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException failure) {
                        return FileVisitResult.CONTINUE; // a parallel build has deleted the file
                    }
                });
        return files;
    }
}
