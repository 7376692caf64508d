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
        "SIERRADB_CLIENT_ADDRESS, did you mean SIERRA_NETWORK_CLIENT_ADDRESS?",
        "SIERRA_USERS_FILE, did you mean SIERRA_ACCESS_USERS_FILE?",
        "SIERRADB_DIR, did you mean SIERRA_DIR?",
        "SIERRA_DIRS, did you mean SIERRA_DIR?",
        "SIERRA_NETWROK_PEERS, did you mean SIERRA_NETWORK_PEERS?",
        "SIERRA_CLUSTER_FLAVOR_OF_THE_DAY, 'correct the name, or unset the variable'",
        "SIERRA_TLS_PORT, ''"
    })
    void misspelledSetting_isRejectedWithoutItsValue(String name, String advice) {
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
    @ValueSource(strings = {"PATH", "SIERRADB", "SIERRA_HEAP", "SIERRA_JAVA_OPTS"})
    void unrelatedAndLauncherVariables_getNoWarning(String name) throws Exception {
        host.environment.put(name, "x");

        assertThat(host.load().warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SIERRADB_URL",
                "SIERRADB_HOST",
                "SIERRADB_VERSION",
                "SIERRADB_ENABLED",
                "SIERRA_URI",
                "SIERRA_DB",
                "SIERRA_KEY",
                "SIERRA_PORT",
                "SIERRA_NODES",
                "SIERRA_NODES_0",
                "SIERRA_BYPASS",
                "SIERRA_BACKUP_DIR",
                "SIERRA_PROCESSORS_RETRYPAUSE",
                "sierra_timeout"
            })
    void applicationVariable_isNamedWithoutItsValue(String name) throws Exception {
        host.environment.put(name, "4711");

        assertThat(host.load().warnings())
                .singleElement()
                .asString()
                .endsWith("are ignored: " + name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SIERRA_PASSWORD",
                "SIERRADB_PASSWORD",
                "SIERRA_REQUIREPASS",
                "SIERRA_DB_PASS",
                "SIERRA_PASSWORD_OF_ROOT"
            })
    void password_isRejectedUnlessTheServerHasItsOwn(String name) throws Exception {
        host.environment.put(name, "hatter");
        assertThat(host.failure())
                .contains("the server does not read " + name + ": set SIERRA_ACCESS_PASSWORD")
                .doesNotContain("hatter");

        host.environment.put("SIERRA_ACCESS_PASSWORD", "hatter");
        assertThat(host.load().settings().access().password()).isEqualTo("hatter");
    }

    @Test
    void emptyPasswordOfAnApplication_isAccepted() throws Exception {
        host.environment.put("SIERRADB_PASSWORD", "");

        assertThat(host.load().settings().access().password()).isNull();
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
            assertThat(problems).as(file).isEmpty();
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
