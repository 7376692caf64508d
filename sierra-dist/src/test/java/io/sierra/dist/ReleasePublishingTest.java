package io.sierra.dist;

import static io.sierra.dist.ScriptRunner.script;
import static io.sierra.dist.ScriptRunner.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.dist.ScriptRunner.Result;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the sequence of steps in {@code bin/release --publish}. The build tools, GnuPG and curl are
 * fake commands that record their steps, and the remote Git repository is a local directory.
 */
@EnabledOnOs(OS.LINUX)
@SystemTest
class ReleasePublishingTest {
    private static final List<String> PUBLIC_STEPS =
            List.of("push-image", "push-tag", "github-release", "central-publish");

    @TempDir Path folder;
    private Path checkout = Path.of("");

    @BeforeEach
    void createProject() throws Exception {
        assumeTrue(shell("command -v git", "").exitCode() == 0, "the publishing tests need git");
        checkout = folder.resolve("checkout");
        ScriptRunner.copy(checkout, "bin/release", "bin/find-jdk.sh", "sierra-dist/jreleaser.yml");
        ScriptRunner.copy(checkout, "sierra-dist/publisher.sh", "sierra-dist/central.sh");
        write(checkout.resolve(".gitignore"), "target/\n");
        write(checkout.resolve("CHANGELOG.md"), "## 1.0.0\nNotes.\n");
        write(
                checkout.resolve("pom.xml"),
                "  <groupId>io.sierra</groupId>\n  <version>1.0.0</version>\n");
        write(
                checkout.resolve("sierra-dist/publisher.properties"),
                """
                address=https://sierra.test
                source=https://git.test/owner/sierradb
                group=test.sierra
                image=registry.test/sierradb
                contact=contact@sierra.test
                """);
        createFakeBuild();
        createClients();
        createFakeServices();
        git("init -q --bare remote/sierradb.git");
        script(folder.resolve("remote/sierradb.git/hooks/pre-receive"), "step push-tag");
        git("config --global url.\"$HOME/remote/\".insteadOf https://git.test/owner/");
        git("config --global user.name Test && git config --global user.email test@sierra.test");
        git("-C checkout init -q && cd checkout && git add . && git commit -qm Initial");
    }

    private void createFakeBuild() throws IOException {
        script(checkout.resolve("dev/try-release"), "step trial");
        script(checkout.resolve("sierra-dist/link-java"), "");
        script(checkout.resolve("docker/build-image"), "");
        script(
                checkout.resolve("mvnw"),
                """
                case $* in
                  *dry.run=true) exec step github-dry-run ;;
                  *dry.run=false) exec step github-release ;;
                esac
                for argument; do case $argument in *file://*) maven=${argument#*file://} ;; esac; done
                mkdir -p "$maven/sierra" target/sierradb-1.0.0 sierra-server/target/unchecked
                touch "$maven/sierra/sierra.pom" "$maven/sierra/maven-metadata.xml" \\
                  target/sierradb_1.0.0_all.deb sierra-server/target/unchecked/bom.json
                mkdir -p sierra-kafka-connect/target/unchecked
                touch sierra-kafka-connect/target/unchecked/sierradb-kafka-connect-1.0.0.zip
                tar -C target -czf target/sierradb-1.0.0.tar.gz sierradb-1.0.0
                """);
    }

    private void createClients() throws IOException {
        ScriptRunner.copy(checkout, "sierra-dist/clients.sh", "LICENSE", "clients/go/go.mod");
        ScriptRunner.copy(
                checkout, "clients/python/pyproject.toml", "clients/typescript/package.json");
        script(folder.resolve("path/python3"), "");
        script(folder.resolve("path/npm"), "");
    }

    private void createFakeServices() throws IOException {
        // Fails the step that $FAIL names, and records any other.
        script(
                folder.resolve("path/step"),
                "[ \"$1\" != \"$FAIL\" ] && echo \"$1\" >>\"$HOME/steps\"");
        script(
                folder.resolve("path/gpg"),
                """
                case $* in
                  *--with-colons*) echo fpr:::::::::ABCD: ;;
                  *--armor*) for file; do :; done; touch "$file.asc" ;;
                  *--detach-sign) step sign ;;
                esac
                """);
        script(
                folder.resolve("path/docker"),
                """
                case $1 in
                  login) step registry-login ;;
                  push) step push-image ;;
                  save) touch "$HOME/manifest.json" && tar -C "$HOME" -cf "$3" manifest.json ;;
                esac
                """);
        script(
                folder.resolve("path/curl"),
                """
                state() { echo "{\\"deploymentState\\": \\"$1\\", \\"errors\\": {$2}}"; }
                case $* in
                  */pks/lookup*0xABCD) step key-server ;;
                  */repos/owner/sierradb) step github-token ;;
                  */published?namespace=test.sierra*)
                    step central-token || exit 22
                    if [ -e "$HOME/published" ]; then echo '{"published":true}'; else echo '{"published":false}'; fi ;;
                  */upload*publishingType=USER_MANAGED)
                    cp "$(echo "$*" | cut -d '"' -f 2)" "$HOME/bundle.zip" && step central-upload && echo 42 ;;
                  */status?id=42)
                    if [ -e "$HOME/published" ]; then state PUBLISHING
                    elif [ ! -e "$HOME/polled" ]; then touch "$HOME/polled" && state VALIDATING
                    elif step central-validation; then state VALIDATED
                    else state FAILED '"common": ["Namespace is not allowed"]'; fi ;;
                  *POST*/deployment/42) step central-publish && touch "$HOME/published" ;;
                  *DELETE*/deployment/42) step central-drop ;;
                  *) exit 99 ;;
                esac
                """);
        script(folder.resolve("path/sleep"), "");
    }

    @Test
    void publish_validatesFirst_andReleasesToMavenCentralLast() throws Exception {
        Result result = publish("");

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(String.join(" ", steps()))
                .isEqualTo(
                        "sign key-server central-token github-token registry-login github-dry-run"
                                + " trial central-upload central-validation"
                                + " push-image push-tag github-release central-publish");
        try (ZipFile bundle = new ZipFile(folder.resolve("bundle.zip").toFile())) {
            assertThat(bundle.stream().map(ZipEntry::getName))
                    .containsExactlyInAnyOrder("sierra/sierra.pom", "sierra/sierra.pom.asc");
        }

        Files.delete(folder.resolve("steps"));
        assertThat(publish("").exitCode()).isZero();
        assertThat(steps()).doesNotContain("central-upload", "push-tag", "central-publish");
    }

    @ParameterizedTest
    @CsvSource({
        "sign, cannot sign",
        "key-server, --send-keys ABCD",
        "central-token, MAVENCENTRAL_PASSWORD",
        "github-token, JRELEASER_GITHUB_TOKEN",
        "registry-login, docker login registry.test",
        "github-dry-run, dry run",
        "trial, trial",
        "central-upload, nothing was pushed",
        "central-validation, Namespace is not allowed"
    })
    void failedValidation_pushesNothing(String step, String message) throws Exception {
        Result result = publish(step);

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains(message);
        assertThat(steps()).doesNotContainAnyElementsOf(PUBLIC_STEPS);
        assertThat(git("-C checkout tag && git -C remote/sierradb.git tag")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"push-tag", "central-publish"})
    void failedPublication_canBeRetried(String step) throws Exception {
        assertThat(publish(step).exitCode()).isNotZero();
        assertThat(steps()).doesNotContain("central-publish").endsWith("central-drop");

        Result result = publish("");

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(steps()).containsOnlyOnce("push-tag").endsWith("central-publish");
    }

    @Test
    void publish_tagsClientsWithTheVersionAndThePublishersModulePath() throws Exception {
        assertThat(publish("").exitCode()).isZero();

        String show = "-C remote/sierradb.git show clients/go/v1.0.0:clients/";
        assertThat(git(show + "go/go.mod"))
                .startsWith("module git.test/owner/sierradb.git/clients/go\n");
        assertThat(git(show + "python/pyproject.toml")).contains("version = \"1.0.0\"");
        assertThat(git(show + "typescript/package.json")).contains("\"version\": \"1.0.0\",");
    }

    @ParameterizedTest
    @CsvSource({
        "go_module 1.0.0 https://github.com/a/b, github.com/a/b/clients/go",
        "go_module 2.0.0 https://git.test/a/b, git.test/a/b.git/clients/go/v2",
        "python_version 1.0.0-rc.1, 1.0.0-rc.1",
        "python_version 1.0.0-trial, 1.0.0.dev0+trial"
    })
    void clientCoordinates_followTheRulesOfTheirLanguage(String call, String expected)
            throws Exception {
        assertThat(shell("bash -c '. checkout/sierra-dist/clients.sh && " + call + "'", "").out())
                .isEqualToIgnoringNewLines(expected);
    }

    @Test
    void publish_remoteTagPointsToAnotherCommit_isRejected() throws Exception {
        git("-C checkout push -q ../remote/sierradb.git HEAD:refs/tags/v1.0.0");
        git("-C checkout commit -q --allow-empty -m Later");

        assertThat(publish("").err()).contains("points to another commit");
        assertThat(steps()).doesNotContain("central-upload", "push-image");
    }

    @Test
    void publish_versionAlreadyOnMavenCentralButUntagged_isRejected() throws Exception {
        write(folder.resolve("published"), "");

        assertThat(publish("").err()).contains("Maven Central already has version 1.0.0");
        assertThat(steps()).doesNotContainAnyElementsOf(PUBLIC_STEPS);
    }

    private List<String> steps() throws IOException {
        Path steps = folder.resolve("steps");
        return Files.exists(steps) ? Files.readAllLines(steps) : List.of();
    }

    private Result publish(String failingStep) throws Exception {
        return shell("checkout/bin/release 1.0.0 --quick --publish", failingStep);
    }

    private String git(String arguments) throws Exception {
        Result result = shell("git " + arguments, "");
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private Result shell(String command, String failingStep) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", command).directory(folder.toFile());
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("PATH", folder.resolve("path") + ":" + System.getenv("PATH"));
        environment.put("HOME", folder.toString());
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("GIT_ALLOW_PROTOCOL", "file");
        environment.put("FAIL", failingStep);
        environment.put("RELEASE_KEY", "key");
        environment.put("JRELEASER_GITHUB_TOKEN", "token");
        environment.put("MAVENCENTRAL_USERNAME", "user");
        environment.put("MAVENCENTRAL_PASSWORD", "password");
        return ScriptRunner.start(builder, folder).await();
    }
}
